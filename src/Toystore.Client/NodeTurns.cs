using System.Collections.Concurrent;

namespace Toystore.Client;

/// <summary>
/// The order in which calls try the nodes. Each call begins at the owners of its key, if they are known, and continues with the other nodes
/// in turn. Nodes that accepted no connection a moment ago come last, and so do those that have hung, until they answer a probe.
/// </summary>
internal sealed class NodeTurns(IReadOnlyList<Uri> nodes, TimeSpan avoidFor, TimeProvider time)
{
    private readonly ConcurrentDictionary<Uri, long> _avoidUntil = new();
    private readonly long _epoch = time.GetTimestamp();
    private readonly ConcurrentDictionary<Uri, bool> _hung = new(); // true while a probe is under way
    private uint _turn = uint.MaxValue;
    private uint _turnOfFirst = uint.MaxValue;

    /// <summary>Asks a node for any answer, and returns true if one comes in time. Never throws.</summary>
    public Func<Uri, Task<bool>> Probe { get; init; } = static _ => Task.FromResult(true);

    /// <summary>
    /// Returns every node once, in the order to try them. <paramref name="owners"/> come first; with <paramref name="inTurn"/>, each call
    /// begins at another one of them.
    /// </summary>
    public List<Uri> Next(IReadOnlyList<Uri> owners, bool inTurn)
    {
        var first = Interlocked.Increment(ref _turn);
        var (order, avoided) = (new List<Uri>(owners.Count + nodes.Count), default(List<Uri>));
        Add(owners, inTurn ? first : 0);
        Add(nodes, first);
        order.AddRange(avoided ?? []);
        return order;

        void Add(IReadOnlyList<Uri> some, uint from)
        {
            for (var i = 0; i < some.Count; i++)
            {
                var node = some[(int)((from + (uint)i) % (uint)some.Count)];
                var list = IsAvoided(node) ? avoided ??= [] : order;
                if (!list.Contains(node))
                {
                    list.Add(node);
                }
            }
        }
    }

    /// <summary>Returns the node with which <see cref="Next"/> could begin.</summary>
    public Uri First(IReadOnlyList<Uri> owners, bool inTurn)
    {
        var turn = Interlocked.Increment(ref _turnOfFirst);
        return Find(owners, inTurn ? turn : 0) ?? Find(nodes, turn) ?? nodes[(int)(turn % (uint)nodes.Count)];

        Uri? Find(IReadOnlyList<Uri> some, uint from)
        {
            for (var i = 0; i < some.Count; i++)
            {
                var node = some[(int)((from + (uint)i) % (uint)some.Count)];
                if (!IsAvoided(node))
                {
                    return node;
                }
            }

            return null;
        }
    }

    /// <summary>
    /// Moves a node to the end of the order for a while: it accepted no connection, broke one, or asks its clients to go elsewhere.
    /// </summary>
    public void Avoid(Uri node) => _avoidUntil[node] = Now() + avoidFor.Ticks;

    /// <summary>
    /// Moves a node to the end of the order until it answers a probe. Finding out with a call would cost that call's timeout.
    /// </summary>
    public void NoteHung(Uri node)
    {
        Avoid(node);
        _hung.TryAdd(node, false);
    }

    /// <summary>Moves a node back to its usual place, since it answered.</summary>
    public void Answered(Uri node)
    {
        if (!_avoidUntil.IsEmpty)
        {
            _avoidUntil.TryRemove(node, out _);
            _hung.TryRemove(node, out _);
        }
    }

    /// <summary>True if a node is at the end of the order. Probes one that has hung, when that is due.</summary>
    public bool IsAvoided(Uri node)
    {
        if (!_avoidUntil.TryGetValue(node, out var until))
        {
            return false;
        }

        if (until <= Now() && _hung.TryUpdate(node, true, comparisonValue: false))
        {
            _ = ProbeAsync(node);
        }

        return until > Now() || _hung.ContainsKey(node);
    }

    private async Task ProbeAsync(Uri node)
    {
        if (await Probe(node))
        {
            Answered(node);
            return;
        }

        Avoid(node);
        _hung.TryUpdate(node, false, comparisonValue: true);
    }

    private long Now() => time.GetElapsedTime(_epoch).Ticks + 1;
}
