using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Client;

/// <summary>The owners of a slot, in order of preference.</summary>
/// <param name="Up">The owners that are up, as seen by the node that has reported the ring.</param>
/// <param name="Down">The other owners with an address, which may only be on the other side of a partition.</param>
/// <param name="Count">The number of all owners, with or without an address.</param>
internal sealed record SlotOwners(NodeLink[] Up, NodeLink[] Down, int Count)
{
    /// <summary>The owners while the ring is not known.</summary>
    public static readonly SlotOwners Unknown = new([], [], 0);

    /// <summary>The node that runs the slot's commands; null unless it is known, and up.</summary>
    public NodeLink? Leader { get; init; }
}

/// <summary>The nodes that a client knows: the listed ones, and the members that it has discovered. Safe to use from any thread.</summary>
internal sealed class KnownNodes : IDisposable
{
    private readonly Func<Uri, NodeLink> _createLink;
    private readonly Lock _lock = new(); // guards the replacing of the two arrays, and _isDisposed
    private volatile NodeLink[] _discovered = [];
    private volatile SlotOwners[]? _owners;
    private volatile byte[][] _localPrefixes = [];
    private bool _isDisposed;

    /// <summary>Begins with the listed nodes.</summary>
    public KnownNodes(IEnumerable<Uri> listed, Func<Uri, NodeLink> createLink)
    {
        _createLink = createLink;
        Listed = [.. listed.Distinct().Select(createLink)];
    }

    /// <summary>The nodes of the options.</summary>
    public NodeLink[] Listed { get; }

    /// <summary>The members that are not listed.</summary>
    public NodeLink[] Discovered => _discovered;

    /// <summary>All nodes, the listed ones first.</summary>
    public List<NodeLink> All => [.. Listed, .. _discovered];

    /// <summary>Returns the owners of a slot.</summary>
    public SlotOwners OwnersOf(Slot slot) => _owners?[slot.Index] ?? SlotOwners.Unknown;

    /// <summary>True for a local key, which no leader serves.</summary>
    public bool IsLocal(Key key)
    {
        foreach (var prefix in _localPrefixes)
        {
            if (key.Span.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Replaces the prefixes of local keys.</summary>
    public void UseLocal(IEnumerable<string> prefixes) => _localPrefixes = [.. prefixes.Select(Encoding.UTF8.GetBytes)];

    /// <summary>Replaces the members and the owners. Calls that are under way at a former member go on.</summary>
    /// <param name="ring">The ring, as a node has reported it.</param>
    /// <param name="addresses">The addresses of the members that can be used, by id.</param>
    public void Use(RingStatus ring, IReadOnlyDictionary<string, Uri> addresses)
    {
        NodeLink[] former;
        lock (_lock)
        {
            if (_isDisposed)
            {
                return;
            }

            var known = All.ToDictionary(static node => node.Address);
            var members = addresses
                .Values.Distinct()
                .ToDictionary(static each => each, each => known.GetValueOrDefault(each) ?? _createLink(each));
            former = [.. _discovered.Except(members.Values)];
            _discovered = [.. members.Values.Except(Listed)];
            _owners = OwnersOf(ring, addresses.ToDictionary(static each => each.Key, each => members[each.Value]));
        }

        Array.ForEach(former, static node => node.Dispose());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        All.ForEach(static node => node.Dispose());
    }

    private static SlotOwners[] OwnersOf(RingStatus ring, Dictionary<string, NodeLink> members)
    {
        var up = ring.Members.Where(static member => member.Up).Select(static member => member.Id).ToHashSet();
        var owners = new SlotOwners[Slot.Count];
        Array.Fill(owners, SlotOwners.Unknown);
        foreach (var range in ring.Ranges.Where(range => range.First >= 0 && range.First <= range.Last && range.Last < Slot.Count))
        {
            var byIsUp = range.Owners.Where(members.ContainsKey).ToLookup(up.Contains, id => members[id]);
            Array.Fill(
                owners,
                new SlotOwners([.. byIsUp[true]], [.. byIsUp[false]], range.Owners.Count)
                {
                    Leader = range.Leader is { } leader && up.Contains(leader) ? members.GetValueOrDefault(leader) : null,
                },
                range.First,
                range.Last - range.First + 1
            );
        }

        return owners;
    }
}
