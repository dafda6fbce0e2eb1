using System.Text;
using Toystore.Core.Bytes;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Publishing;

/// <summary>
/// The listeners to channels at this node. All listeners of a channel get its messages in the same order, and none after it has been
/// removed. Safe to use from any thread.
/// </summary>
internal sealed class Listeners
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Group>[] _groups =
    [
        [],
        [],
        [],
    ]; // by kind, then by name

    /// <summary>Returns how many names of a kind somebody listens to.</summary>
    public int CountOf(ChannelKind kind)
    {
        lock (_gate)
        {
            return _groups[(int)kind].Count;
        }
    }

    /// <summary>Adds a listener to a channel or a pattern. Does nothing if it is there already.</summary>
    /// <remarks><paramref name="added"/> runs before the listener gets a message, and it misses none from then on.</remarks>
    public void Add(ChannelKind kind, ReadOnlyMemory<byte> name, IListener listener, Action? added = null)
    {
        lock (_gate)
        {
            var (groups, text) = (_groups[(int)kind], TextOf(name.Span));
            if (!groups.TryGetValue(text, out var group))
            {
                groups[text] = group = new Group(name.ToArray(), []);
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
            var (groups, text) = (_groups[(int)kind], TextOf(name.Span));
            if (groups.TryGetValue(text, out var group) && group.Listeners.Remove(listener) && group.Listeners.Count == 0)
            {
                groups.Remove(text);
            }
        }
    }

    /// <summary>
    /// Gives a message to all who listen to its channel, and returns their number. A listener counts once for the channel and once for each
    /// pattern.
    /// </summary>
    public long Deliver(ChannelKind kind, ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message)
    {
        var receivers = 0L;
        lock (_gate)
        {
            if (_groups[(int)kind].TryGetValue(TextOf(channel.Span), out var group))
            {
                receivers += group.Deliver(kind, default, channel, message);
            }

            if (kind == ChannelKind.Channel)
            {
                foreach (var matching in _groups[(int)ChannelKind.Pattern].Values)
                {
                    receivers += GlobPattern.Matches(matching.Name.Span, channel.Span)
                        ? matching.Deliver(ChannelKind.Pattern, matching.Name, channel, message)
                        : 0;
                }
            }
        }

        return receivers;
    }

    /// <summary>
    /// Returns the names of a kind that match a pattern, with the number of their listeners.
    /// </summary>
    public List<ChannelCount> Find(ChannelKind kind, ReadOnlyMemory<byte> pattern)
    {
        lock (_gate)
        {
            return
            [
                .. _groups[(int)kind]
                    .Values.Where(group => GlobPattern.Matches(pattern.Span, group.Name.Span))
                    .Select(group => new ChannelCount(group.Name, group.Listeners.Count)),
            ];
        }
    }

    /// <summary>Returns the number of listeners of each of these names.</summary>
    public List<ChannelCount> Count(ChannelKind kind, IReadOnlyList<ReadOnlyMemory<byte>> names)
    {
        lock (_gate)
        {
            return
            [
                .. names.Select(name => new ChannelCount(
                    name,
                    _groups[(int)kind].TryGetValue(TextOf(name.Span), out var group) ? group.Listeners.Count : 0
                )),
            ];
        }
    }

    /// <summary>Returns a name as text, with a character for each byte.</summary>
    public static string TextOf(ReadOnlySpan<byte> name) => Encoding.Latin1.GetString(name);

    private sealed record Group(ReadOnlyMemory<byte> Name, HashSet<IListener> Listeners)
    {
        public int Deliver(ChannelKind kind, ReadOnlyMemory<byte> pattern, ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message)
        {
            foreach (var listener in Listeners)
            {
                listener.Take(kind, pattern, channel, message, Listeners.Count);
            }

            return Listeners.Count;
        }
    }
}
