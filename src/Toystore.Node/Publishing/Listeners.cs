using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Publishing;

/// <summary>
/// The listeners to channels at this node. All listeners of a channel get its messages in the same order, and none after it has been
/// removed. Safe to use from any thread.
/// </summary>
internal sealed class Listeners
{
    /// <summary>The limit on the steps of matching that one message may cost (<see cref="GlobPattern.StepsBound"/>).</summary>
    public const long StepsMax = 64 << 20;

    private const int StepsOfVisit = 64; // the cost of getting to a pattern at all
    private const int StepsOfNameByte = 16; // a search may take these on top, so that a plain pattern gets through any number of names

    private readonly Lock _gate = new(); // guards the groups and their sums
    private readonly Dictionary<string, Group>[] _groups =
    [
        [],
        [],
        [],
    ]; // by kind, then by name
    private long _patternSteps;
    private int _keyChannelCount;
    private int _wildcardCount;

    /// <summary>The beginning of the channels of keyspace notifications.</summary>
    public static ReadOnlySpan<byte> KeyChannels => "__key"u8;

    /// <summary>True if anybody listens to a channel or a pattern that begins with <see cref="KeyChannels"/>.</summary>
    public bool AnyOfKeys => Volatile.Read(ref _keyChannelCount) > 0;

    /// <summary>True if anybody listens to a pattern that begins with a star.</summary>
    public bool AnyWildcards => Volatile.Read(ref _wildcardCount) > 0;

    /// <summary>Returns how many names of a kind somebody listens to.</summary>
    public int CountOf(ChannelKind kind)
    {
        lock (_gate)
        {
            return _groups[(int)kind].Count;
        }
    }

    /// <summary>
    /// True if these patterns can be added, and matching all patterns with the longest name of a channel stays within
    /// <see cref="StepsMax"/>. A pattern that somebody listens to already costs nothing more.
    /// </summary>
    public bool HasCapacityFor(IEnumerable<ReadOnlyMemory<byte>> patterns)
    {
        var distinct = patterns.DistinctBy(static pattern => TextOf(pattern.Span)).ToList();
        lock (_gate)
        {
            var known = _groups[(int)ChannelKind.Pattern];
            var added = distinct.Sum(pattern => known.ContainsKey(TextOf(pattern.Span)) ? 0 : StepsOf(ChannelKind.Pattern, pattern));
            return added == 0 || _patternSteps + added <= StepsMax;
        }
    }

    /// <summary>Adds a listener to a channel or a pattern. Does nothing if it is there already.</summary>
    /// <remarks><paramref name="added"/> runs before the listener gets a message, and it misses none from then on.</remarks>
    public void Add(ChannelKind kind, ReadOnlyMemory<byte> name, IListener listener, Action? added = null)
    {
        lock (_gate)
        {
            var groups = _groups[(int)kind];
            var text = TextOf(name.Span);
            if (!groups.TryGetValue(text, out var group))
            {
                groups[text] = group = new Group(name.ToArray(), []);
                UpdateTotals(kind, name, 1);
            }

            group.Listeners.Add(listener);
            added?.Invoke();
        }
    }

    /// <summary>Removes a listener from a channel or a pattern.</summary>
    public void Remove(ChannelKind kind, ReadOnlyMemory<byte> name, IListener listener)
    {
        lock (_gate)
        {
            var groups = _groups[(int)kind];
            var text = TextOf(name.Span);
            if (groups.TryGetValue(text, out var group) && group.Listeners.Remove(listener) && group.Listeners.Count == 0)
            {
                groups.Remove(text);
                UpdateTotals(kind, name, -1);
            }
        }
    }

    /// <summary>
    /// Gives a message to all who listen to its channel, and returns their number. A listener counts once for the channel and once for each
    /// pattern. <paramref name="about"/>: the key of a keyspace notification, which is delivered only to listeners that may know that key.
    /// </summary>
    public long Deliver(ChannelKind kind, ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message, Key? about = null)
    {
        var receivers = 0L;
        lock (_gate)
        {
            if (_groups[(int)kind].TryGetValue(TextOf(channel.Span), out var group))
            {
                receivers += group.Deliver(kind, default, channel, message, about);
            }

            if (kind == ChannelKind.Channel)
            {
                foreach (var matching in _groups[(int)ChannelKind.Pattern].Values)
                {
                    receivers += GlobPattern.Matches(matching.Name.Span, channel.Span)
                        ? matching.Deliver(ChannelKind.Pattern, matching.Name, channel, message, about)
                        : 0;
                }
            }
        }

        return receivers;
    }

    /// <summary>
    /// Returns the names of a kind that match a pattern, with the number of their listeners; null if matching takes too many steps.
    /// </summary>
    public List<ChannelCount>? Find(ChannelKind kind, ReadOnlyMemory<byte> pattern)
    {
        var found = new List<ChannelCount>();
        var stepsLeft = StepsMax;
        lock (_gate)
        {
            foreach (var group in _groups[(int)kind].Values)
            {
                stepsLeft += StepsOfNameByte * group.Name.Length;
                if (GlobPattern.Matches(pattern.Span, group.Name.Span, ref stepsLeft) is not { } matches)
                {
                    return null;
                }

                if (matches)
                {
                    found.Add(new ChannelCount(group.Name, group.Listeners.Count));
                }
            }
        }

        return found;
    }

    /// <summary>
    /// Returns the number of listeners of each of these names. <paramref name="withPatterns"/>: true to count as
    /// <see cref="Deliver"/> does.
    /// </summary>
    public List<ChannelCount> Count(ChannelKind kind, IReadOnlyList<ReadOnlyMemory<byte>> names, bool withPatterns) =>
        [.. names.Select(name => new ChannelCount(name, Count(kind, name, withPatterns)))];

    /// <summary>Returns a name as text, with a character for each byte.</summary>
    public static string TextOf(ReadOnlySpan<byte> name) => Encoding.Latin1.GetString(name);

    private static long StepsOf(ChannelKind kind, ReadOnlyMemory<byte> name) =>
        kind == ChannelKind.Pattern ? StepsOfVisit + GlobPattern.StepsBound(name.Span, NodeCommands.ChannelBytesMax) : 0;

    private int Count(ChannelKind kind, ReadOnlyMemory<byte> name, bool withPatterns)
    {
        lock (_gate)
        {
            var listeners = _groups[(int)kind].GetValueOrDefault(TextOf(name.Span))?.Listeners.Count ?? 0;
            if (withPatterns && kind == ChannelKind.Channel)
            {
                var matching = _groups[(int)ChannelKind.Pattern].Values.Where(group => GlobPattern.Matches(group.Name.Span, name.Span));
                listeners += matching.Sum(static group => group.Listeners.Count);
            }

            return listeners;
        }
    }

    private void UpdateTotals(ChannelKind kind, ReadOnlyMemory<byte> name, int sign)
    {
        _patternSteps += sign * StepsOf(kind, name);
        _keyChannelCount += kind != ChannelKind.Shard && name.Span.StartsWith(KeyChannels) ? sign : 0;
        _wildcardCount += kind == ChannelKind.Pattern && name.Span.StartsWith("*"u8) ? sign : 0;
    }

    private sealed record Group(ReadOnlyMemory<byte> Name, HashSet<IListener> Listeners)
    {
        public int Deliver(
            ChannelKind kind,
            ReadOnlyMemory<byte> pattern,
            ReadOnlyMemory<byte> channel,
            ReadOnlyMemory<byte> message,
            Key? about
        )
        {
            foreach (var listener in Listeners)
            {
                if (about is not { } key || listener.MayKnow(key))
                {
                    listener.Take(kind, pattern, channel, message, Listeners.Count);
                }
            }

            return Listeners.Count;
        }
    }
}
