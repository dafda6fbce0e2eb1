using Toystore.Commands;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Publishing;

/// <summary>
/// Publishes messages to the listeners at all members. A listener gets each message at most once, and one publisher's messages in order.
/// Nothing is stored: a member that cannot be reached misses what is published meanwhile.
/// </summary>
/// <param name="here">Those who listen at this node.</param>
/// <param name="askOthers">Sends a request to all other members, if there are any (<see cref="OtherMembers.Ask"/>).</param>
internal sealed class Publisher(Listeners here, Func<PeerRequest, MemberReplies> askOthers)
{
    private static readonly PeerReply.Failed TooSlow = new("the pattern takes too long to match");
    private static readonly byte[] WithPatterns = [(byte)'*'];

    /// <summary>
    /// Publishes a message, in memory that does not change. Returns the number of listeners of all members that have answered in time.
    /// Other regions are waited for and counted only if this one has no listener (regions.md, rule 15).
    /// </summary>
    public async ValueTask<long> PublishAsync(ChannelKind kind, ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message)
    {
        var asked = askOthers(new PeerRequest.Publish(kind, channel, message));
        var receivers = here.Deliver(kind, channel, message);
        foreach (var answer in asked.Near)
        {
            receivers += ReceiversOf(await answer);
        }

        if (receivers == 0)
        {
            foreach (var answer in asked.Far)
            {
                receivers += ReceiversOf(await answer);
            }
        }

        return receivers;
    }

    /// <summary>Publishes the message of an operation, without waiting for any member.</summary>
    public void Send(Change.Message message) => _ = PublishAsync(KindOf(message.IsSharded), message.Channel, message.Text).AsTask();

    /// <summary>
    /// Returns what <see cref="PublishAsync"/> would for each of these channels, and sends no message. <paramref name="waitAsync"/> waits
    /// for the answers of other members, and may give up.
    /// </summary>
    public async Task<Dictionary<ChannelName, long>> CountReceiversAsync(IReadOnlyList<ChannelName> channels, Func<Task, Task> waitAsync)
    {
        var counts = channels.ToDictionary(static channel => channel, static _ => 0L);
        foreach (var alike in channels.GroupBy(static channel => channel.IsSharded))
        {
            var request = new PeerRequest.AskChannels(KindOf(alike.Key), WithPatterns, [.. alike.Select(static channel => channel.Bytes)]);
            var asked = askOthers(request);
            await AddAsync([Task.FromResult(Answer(request)), .. asked.Near], [.. alike]);
            if (alike.Where(channel => counts[channel] == 0).ToHashSet() is { Count: > 0 } unheard)
            {
                await AddAsync(asked.Far, unheard);
            }

            async Task AddAsync(IReadOnlyList<Task<PeerReply>> answers, HashSet<ChannelName> counted)
            {
                await waitAsync(Task.WhenAll(answers));
                var arrived = await Task.WhenAll(answers.Where(static answer => answer.IsCompleted));
                foreach (var (name, listeners) in arrived.OfType<PeerReply.Channels>().SelectMany(static answer => answer.Each))
                {
                    var channel = new ChannelName(alike.Key, Listeners.TextOf(name.Span));
                    if (counted.Contains(channel))
                    {
                        counts[channel] += listeners;
                    }
                }
            }
        }

        return counts;
    }

    /// <summary>
    /// Returns the number of listeners at all members for each of these channels; without <paramref name="names"/>, for each that matches
    /// the pattern and has any.
    /// </summary>
    /// <exception cref="CommandException">A member has given up, because the pattern takes too long to match.</exception>
    public async ValueTask<IReadOnlyList<ChannelCount>> CountAsync(
        ChannelKind kind,
        ReadOnlyMemory<byte> pattern,
        IReadOnlyList<ReadOnlyMemory<byte>> names
    )
    {
        var request = new PeerRequest.AskChannels(kind, pattern, [.. names.DistinctBy(static name => Listeners.TextOf(name.Span))]);
        var asked = askOthers(request);
        var counts = new Dictionary<string, ChannelCount>();
        PeerReply[] answers = [Answer(request), .. await Task.WhenAll(asked.All)];
        foreach (var (name, listeners) in answers.OfType<PeerReply.Channels>().SelectMany(static channels => channels.Each))
        {
            var text = Listeners.TextOf(name.Span);
            counts[text] = new ChannelCount(name, counts.GetValueOrDefault(text).Listeners + listeners);
        }

        return answers.Contains(TooSlow)
            ? throw new CommandException("ERR The pattern takes too long to match the channels. Use one with less text after the first *.")
            : [.. counts.Values];
    }

    /// <summary>Answers another member that publishes a message.</summary>
    public PeerReply.Published Answer(PeerRequest.Publish message) => new(here.Deliver(message.Kind, message.Channel, message.Message));

    /// <summary>Answers another member that asks who listens here.</summary>
    public PeerReply Answer(PeerRequest.AskChannels asked)
    {
        var found =
            asked.Names.Count > 0
                ? here.Count(asked.Kind, asked.Names, withPatterns: !asked.Pattern.IsEmpty)
                : here.Find(asked.Kind, asked.Pattern);
        return found is null ? TooSlow : new PeerReply.Channels(found);
    }

    private static ChannelKind KindOf(bool isSharded) => isSharded ? ChannelKind.Shard : ChannelKind.Channel;

    private static long ReceiversOf(PeerReply reply) => reply is PeerReply.Published(var count) ? count : 0;
}
