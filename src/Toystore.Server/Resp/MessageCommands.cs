using Toystore.Commands;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;

namespace Toystore.Server.Resp;

/// <summary>
/// Commands that publish messages, and that listen to channels. Messages reach listeners at all members of the cluster.
/// </summary>
/// <param name="listeners">Those who listen at this node.</param>
/// <param name="notifications">The keyspace notifications, which a subscription turns on.</param>
/// <param name="publisher">Returns what publishes to all members; null while the node takes no requests.</param>
/// <param name="gone">Returns the error of a node that has left the cluster, or was removed; null for any other.</param>
/// <param name="whyNotReady">Returns the reason why the node takes no requests.</param>
internal sealed class MessageCommands(
    Listeners listeners,
    Notifications notifications,
    Func<Publisher?> publisher,
    Func<Reply?> gone,
    Func<string?> whyNotReady
)
{
    private static readonly byte[] Every = "*"u8.ToArray();

    private static readonly Reply TooManyPatterns = new Reply.Error(
        "ERR Matching this node's patterns with each message would take too long; nothing was subscribed. Use SUBSCRIBE, fewer patterns, or patterns with less text after the first *."
    );

    public IEnumerable<Command> All =>
        [
            Publish("publish", ChannelKind.Channel),
            Publish("spublish", ChannelKind.Shard),
            ForListeners(Listen("subscribe", ChannelKind.Channel)),
            ForListeners(Listen("psubscribe", ChannelKind.Pattern)),
            ForListeners(Listen("ssubscribe", ChannelKind.Shard)),
            ForListeners(Leave("unsubscribe", ChannelKind.Channel)),
            ForListeners(Leave("punsubscribe", ChannelKind.Pattern)),
            ForListeners(Leave("sunsubscribe", ChannelKind.Shard)),
            new("pubsub", -2, LookAsync)
            {
                Subcommands =
                [
                    ("CHANNELS [<pattern>]", "Return the channels that have subscribers, in the whole cluster."),
                    ("NUMPAT", "Return the number of subscribed patterns."),
                    ("NUMSUB [<channel> ...]", "Return the number of subscribers of each channel, without pattern subscribers."),
                    ("SHARDCHANNELS [<pattern>]", "Return the shard channels that have subscribers."),
                    ("SHARDNUMSUB [<channel> ...]", "Return the number of subscribers of each shard channel."),
                ],
            },
        ];

    /// <summary>Returns how many channels or patterns of a kind clients of this node listen to.</summary>
    public int CountOf(ChannelKind kind) => listeners.CountOf(kind);

    // Whoever gets a message may look at once for what the sender wrote before it.
    private Command Publish(string name, ChannelKind kind) => new(name, 3, async (_, request) => IsTooLong(request, 1, 2)
                ? Errors.LongChannel
            : publisher() is { } ready ? new Reply.Integer(await ready.PublishAsync(kind, request[1].ToArray(), request.Take(2)))
            : NotReady()) { FollowsWrites = true };

    private Reply.Error NotReady() => Errors.Of(ErrorCause.Transient, whyNotReady() ?? "The node is starting.");

    private Command ForListeners(Command command) =>
        command with
        {
            IsAlone = true,
            IgnoresPauses = true,
            IsForListeners = true,
            RunAtExecAsync = (session, request) =>
                session.EnsureSubscriptions(listeners).ChangeAtExecAsync(() => command.RunAsync(session, request)),
        };

    private Command Listen(string name, ChannelKind kind) => new(name, -2, async (session, request) =>
        {
            if ((IsTooLong(request, 1, request.Count) ? Errors.LongChannel : gone()) is { } problem)
            {
                return problem;
            }

            if (kind == ChannelKind.Pattern && !listeners.HasCapacityFor(Enumerable.Range(1, request.Count - 1).Select(at => request[at])))
            {
                return TooManyPatterns;
            }

            var subscriptions = session.EnsureSubscriptions(listeners);
            for (var index = 1; index < request.Count; index++)
            {
                var channel = request[index];
                if (notifications.Concerns(kind, channel.Span))
                {
                    await notifications.WithFeedAsync(() => subscriptions.Add(kind, channel));
                }
                else
                {
                    subscriptions.Add(kind, channel);
                }
            }

            // The node may have left since the check above.
            if (gone() is not null)
            {
                session.Close();
            }

            // The users may have changed since the request was checked.
            if (!ReferenceEquals(session.Caller.Permit, session.CheckedUnder))
            {
                session.CloseIfForbidden();
            }

            return Reply.Silence.Instance;
        });

    private Command Leave(string name, ChannelKind kind) => new(name, -1, (session, request) =>
        {
            var subscriptions = session.EnsureSubscriptions(listeners);
            if (request.Count == 1)
            {
                subscriptions.RemoveAll(kind);
            }

            for (var index = 1; index < request.Count; index++)
            {
                subscriptions.Remove(kind, request[index]);
            }

            return new ValueTask<Reply>(Reply.Silence.Instance);
        });

    private async ValueTask<Reply> LookAsync(RespSession session, RespRequest request)
    {
        if (IsTooLong(request, 2, request.Count))
        {
            return Errors.LongChannel;
        }

        if (publisher() is not { } ready)
        {
            return NotReady();
        }

        return (request.Text(1).ToUpperInvariant(), request.Count) switch
        {
            ("CHANNELS", <= 3) => await FindAsync(ready, ChannelKind.Channel, request),
            ("SHARDCHANNELS", <= 3) => await FindAsync(ready, ChannelKind.Shard, request),
            ("NUMPAT", 2) => new Reply.Integer((await ready.CountAsync(ChannelKind.Pattern, Every, [])).Count),
            ("NUMSUB", _) => await CountAsync(ready, ChannelKind.Channel, request),
            ("SHARDNUMSUB", _) => await CountAsync(ready, ChannelKind.Shard, request),
            _ => Errors.Subcommand("PUBSUB", request.Text(1)),
        };
    }

    private static async ValueTask<Reply> FindAsync(Publisher publisher, ChannelKind kind, RespRequest request)
    {
        var pattern = request.Count == 3 ? request[2].ToArray() : Every;
        return Reply.Of((await publisher.CountAsync(kind, pattern, [])).Select(channel => new Reply.Bulk(channel.Name)));
    }

    private static async ValueTask<Reply> CountAsync(Publisher publisher, ChannelKind kind, RespRequest request)
    {
        var names = Enumerable.Range(2, request.Count - 2).Select(index => (ReadOnlyMemory<byte>)request[index].ToArray()).ToList();
        if (names.Count == 0)
        {
            return Reply.Array.Empty;
        }

        var counts = (await publisher.CountAsync(kind, default, names)).ToDictionary(channel => Listeners.TextOf(channel.Name.Span));
        return Reply.Of(
            names.SelectMany(name => (Reply[])[new Reply.Bulk(name), new Reply.Integer(counts[Listeners.TextOf(name.Span)].Listeners)])
        );
    }

    // True if one of these words is too long for a name.
    private static bool IsTooLong(RespRequest request, int first, int end)
    {
        for (var index = first; index < end; index++)
        {
            if (request[index].Length > NodeCommands.ChannelBytesMax)
            {
                return true;
            }
        }

        return false;
    }
}
