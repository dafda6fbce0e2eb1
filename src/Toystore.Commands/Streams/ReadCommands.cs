using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands.Streams;

/// <summary>The commands <c>XREAD</c> and <c>XREADGROUP</c>, which read several streams and may wait for entries.</summary>
internal static class ReadCommands
{
    // The command "toy.lastid key [group [min-idle-time]]" of nodes returns what $ stands for, or the error that reading the key would
    // give. The last argument asks for an array, which also has the time for ReadyIn.
    private const string LastId = "toy.lastid";
    private const long ReadyInMsMax = 86_400_000; // within the range of any timer; a reader that wakes early asks again

    public static IEnumerable<StoreCommand> All =>
        [
            OfSeveral(Reads("xread", -4, Read)) with
            {
                BeforeWaitingAsync = WithFixedIdsAsync,
            },
            OfSeveral(Atomic("xreadgroup", -7, Read)).Announces(EventRule.CreatesConsumer),
            Reads(LastId, -2, LastIdOf) with
            {
                Users = CommandUsers.Nodes,
                IsAtomic = static request => request.Count > 2,
            },
        ];

    /// <summary>
    /// Reads streams of several slots one after the other, until the reply exceeds a limit. All streams of a group are checked before the
    /// first delivers. If one fails all the same, the reply is what the others have delivered.
    /// </summary>
    public static async ValueTask<Reply> InTurnAsync(ICommandRunner runner, Words request, ReplyLimit limit)
    {
        var options = ReadOptions.Of(request);
        foreach (var key in options.Group > 0 ? options.Keys : [])
        {
            if (await runner.RunAsync(request.Derive(LastId, request[key], request[options.Group])) is Reply.Error problem)
            {
                return problem;
            }

            options.IdOf(request, key);
        }

        var found = new List<Reply>();
        var beginning = request.Kept().All.Take(options.FirstKey).ToList();
        foreach (var run in SlotRuns.Of(request, options.Keys))
        {
            var ids = run.Select(key => request[key + options.Streams]);
            var one = new WordList([.. beginning, .. run.Select(key => request[key]), .. ids]) { Database = request.Database };
            switch (limit.IsExceeded ? limit.Refusal : limit.Count(await runner.RunAsync(one)))
            {
                case Reply.Either(_, Reply.Map(var keyAndEntries)):
                    found.AddRange(keyAndEntries);
                    break;
                case Reply.Error problem:
                    return options.Group > 0 && found.Count > 0 ? ReplyOf(found) : problem;
                default:
                    break; // nothing is new in these streams
            }
        }

        return ReplyOf(found);
    }

    /// <summary>Returns the read that tells when a stream of an <c>XREADGROUP</c> gives it a reply without being written.</summary>
    public static Words ToAskReadiness(Words request, ReadOptions options, Key stream) =>
        Words.Of(LastId, stream, request[options.Group], options.ClaimsAfterMs ?? -1);

    /// <summary>
    /// Returns the time after which the stream expires, or a pending entry can be claimed, from the reply to <see cref="ToAskReadiness"/>.
    /// Null for never, and for an error.
    /// </summary>
    public static TimeSpan? ReadyIn(Reply reply) => reply is Reply.Array([_, Reply.Integer(var ms)]) ? TimeSpan.FromMilliseconds(ms) : null;

    private static StoreCommand OfSeveral(StoreCommand command) =>
        command.FindsKeys(Tolerant(static request => ReadOptions.Of(request).Keys, ifInvalid: Enumerable.Empty<int>())) with
        {
            WaitsFor = static request => ReadOptions.Of(request).Wait,
            FindAwaited = Tolerant(AwaitedBy, ifInvalid: new Awaited([])),
            AcrossSlotsAsync = static (runner, request) => InTurnAsync(runner, request, new ReplyLimit()),
        };

    // A consumer that asks for its pending entries, or gives a wrong ID, has its reply at once.
    private static Awaited AwaitedBy(Words request)
    {
        var options = ReadOptions.Of(request);
        return options.Group == 0 ? new Awaited(options.Keys)
            : options.Keys.All(key => options.IdOf(request, key) is null)
                ? new Awaited(options.Keys, request.Text(options.Group), options.ClaimsAfterMs)
            : new Awaited([]);
    }

    private static Reply Read(Keyspace keys, Words request)
    {
        var options = ReadOptions.Of(request);
        var found = new List<Reply>();
        foreach (var key in options.Keys)
        {
            var stream = StoredStream.Find(keys, request.Key(key));
            var group = options.Group > 0 ? GroupOf(stream, request, key, options.Group) : null;
            var entries = (group, options.IdOf(request, key)) switch
            {
                (null, { } after) => stream is null ? null : OrNone(stream, stream.After(after, options.Count)),
                (null, null) when stream is not null && request.Is(key + options.Streams, "+"u8) => OrNone(
                    stream,
                    stream.Page(StreamId.Min, StreamId.Max, 1, isReversed: true)
                ),
                (null, null) => null,
                (_, { } after) => Repeat(keys, group, request[options.Group + 1], after, options.Count),
                (_, null) when options.ClaimsAfterMs is not null => ClaimAndDeliver(keys, group, request[options.Group + 1], options),
                (_, null) => OrNone(group.Stream, Deliver(keys, group, request[options.Group + 1], options, options.Count)),
            };
            if (entries is not null)
            {
                found.AddRange(new Reply.Bulk(request[key]), entries);
            }
        }

        return ReplyOf(found);
    }

    private static Reply? OrNone(StoredStream stream, List<Element> entries) =>
        entries.Count > 0 ? Reply.Of(entries.Select(stream.ReplyOf)) : null;

    private static Reply ReplyOf(List<Reply> keysAndEntries) =>
        keysAndEntries.Count == 0
            ? Reply.NullArray.Instance
            : new Reply.Either(Reply.Of(keysAndEntries.Chunk(2).Select(Reply.Of)), new Reply.Map(keysAndEntries));

    private static ConsumerGroup GroupOf(StoredStream? stream, Words request, int key, int group) =>
        ConsumerGroup.Find(stream, request[group])
        ?? throw new CommandException($"{GroupErrors.NoKeyOrGroup(request, key, group)} in XREADGROUP with GROUP option");

    private static List<Element> Deliver(Keyspace keys, ConsumerGroup group, ReadOnlyMemory<byte> consumer, ReadOptions options, long count)
    {
        var entries = group.Stream.After(
            group.LastDeliveredId,
            options.IsAcknowledged ? count : Math.Min(count, keys.DeliveriesMax(group.Stream.Elements))
        );
        if (entries.Count > 0)
        {
            var ids = entries.ConvertAll(StoredStream.IdOf);
            var nowMs = keys.Now.ToUnixTimeMilliseconds();
            group.MoveTo(ids[^1], new ReadCounts(group.Stream).After(group, ids));
            group.NoteActive(consumer, nowMs);
            foreach (var id in options.IsAcknowledged ? [] : ids)
            {
                group.Put(new PendingEntry(id, consumer, nowMs, Deliveries: 1));
            }
        }
        else
        {
            group.NoteSeen(keys, consumer);
        }

        return entries;
    }

    // Idle entries come first, the oldest delivery first. Each entry has its idle time and its deliveries so far behind it.
    private static Reply.Array? ClaimAndDeliver(Keyspace keys, ConsumerGroup group, ReadOnlyMemory<byte> consumer, ReadOptions options)
    {
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        var idle = PendingOf(keys, group)
            .Where(pending => pending.IdleMs(nowMs) >= options.ClaimsAfterMs && HasEntry(group, pending))
            .OrderBy(static pending => pending.DeliveredAtMs)
            .Take(int.CreateSaturating(options.Count))
            .ToList();
        var replies = new List<Reply>();
        foreach (var pending in idle)
        {
            replies.AddRange(
                group
                    .Stream.Between(pending.Id, pending.Id)
                    .Take()
                    .Select(entry => Described(entry, pending.IdleMs(nowMs), pending.Deliveries))
            );
            group.Put(new PendingEntry(pending.Id, consumer, nowMs, PendingEntry.OneMore(pending.Deliveries)));
        }

        if (idle.Count > 0)
        {
            group.NoteActive(consumer, nowMs);
        }

        replies.AddRange(Deliver(keys, group, consumer, options, options.Count - idle.Count).Select(entry => Described(entry, 0, 0)));
        return replies.Count > 0 ? new Reply.Array(replies) : null;

        Reply Described(Element entry, long idleMs, long deliveries) =>
            Reply.Of([.. ((Reply.Array)group.Stream.ReplyOf(entry)).Items, Reply.Of(idleMs), Reply.Of(deliveries)]);
    }

    private static IEnumerable<PendingEntry> PendingOf(Keyspace keys, ConsumerGroup group) =>
        keys.Spending(group.Pending.Take(), looksEach: 1).Select(PendingEntry.Of);

    private static bool HasEntry(ConsumerGroup group, PendingEntry pending) => group.Stream.Between(pending.Id, pending.Id).Count > 0;

    // Delivers a consumer's pending entries again. One that was deleted is its ID with a null.
    private static Reply.Array Repeat(Keyspace keys, ConsumerGroup group, ReadOnlyMemory<byte> consumer, StreamId after, long count)
    {
        group.NoteSeen(keys, consumer);
        var replies = new List<Reply>();
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        foreach (var pending in group.PendingOf(consumer, after.Next, StreamId.Max).Take(count).Select(PendingEntry.Of))
        {
            if (group.Stream.Between(pending.Id, pending.Id).Take() is { Count: > 0 } entries)
            {
                replies.AddRange(entries.Select(group.Stream.ReplyOf));
                group.Put(pending with { DeliveredAtMs = nowMs, Deliveries = PendingEntry.OneMore(pending.Deliveries) });
            }
            else
            {
                replies.Add(keys.ReplyLimit.Admit(Reply.Of([pending.Id.ToReply(), Reply.NullArray.Instance])));
            }
        }

        return new Reply.Array(replies);
    }

    private static Reply LastIdOf(Keyspace keys, Words request)
    {
        var stream = StoredStream.Find(keys, request.Key(1));
        var group = request.Count > 2 ? GroupOf(stream, request, 1, 2) : null;
        var lastId = (stream?.LastId ?? StreamId.Min).ToReply();
        return request.Count > 3 ? Reply.Of([lastId, ReadinessOf(keys, request.Key(1), group!, request.Integer(3))]) : lastId;
    }

    // Returns the milliseconds for ReadyIn, or a null. `claimsAfterMs` is negative for a read that does not claim.
    private static Reply ReadinessOf(Keyspace keys, Key key, ConsumerGroup group, long claimsAfterMs)
    {
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        var waits = (claimsAfterMs < 0 ? [] : PendingOf(keys, group))
            .Where(pending => HasEntry(group, pending))
            .Select(pending => (long?)(claimsAfterMs - pending.IdleMs(nowMs)))
            .Append(keys[key].Content.ExpiresAt?.ToUnixTimeMilliseconds() - nowMs);
        return waits.Min() is { } ms ? Reply.Of(Math.Clamp(ms, 0, ReadyInMsMax)) : Reply.Null.Instance;
    }

    // A request that waits is run again and again, but $ has to stay the ID that was the last when it came.
    private static async ValueTask<Words> WithFixedIdsAsync(ICommandRunner runner, Words request)
    {
        var options = ReadOptions.Of(request);
        var words = request.Kept().All.ToArray();
        foreach (var key in options.Keys.Where(key => request.Is(key + options.Streams, "$"u8)))
        {
            var reply = await runner.RunAsync(request.Derive(LastId, words[key]));
            words[key + options.Streams] = reply is Reply.Bulk(var id) ? id : throw new CommandException(reply);
        }

        return new WordList(words) { Database = request.Database };
    }
}
