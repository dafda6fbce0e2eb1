using CsCheck;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Tests.Node.Peers;

/// <summary>Any message at all.</summary>
internal static class PeerGen
{
    private static readonly Gen<string> Text = Gen.String[Gen.Char['\u0001', '\u04ff'], 0, 40];
    private static readonly Gen<byte[]> Bytes = Gen.Byte.Array[0, 60];
    private static readonly Gen<ReadOnlyMemory<byte>[]> Names = Bytes.Select(bytes => (ReadOnlyMemory<byte>)bytes).Array[0, 5];
    private static readonly Gen<Key> Key = Gen.Byte.Array[1, 50].Select(bytes => Toystore.Core.Key.From(bytes));
    private static readonly Gen<ContextToken> Token = Text.Select(text => new ContextToken(text));
    private static readonly Gen<TimeSpan> Span = Gen.Long.Select(TimeSpan.FromTicks);
    private static readonly Gen<DateTimeOffset> Moment = Gen.Long[0, 4_000_000_000_000].Select(DateTimeOffset.FromUnixTimeMilliseconds);
    private static readonly Gen<Epoch> Epochs = Gen.Select(Gen.ULong, Gen.ULong, (lineage, number) => new Epoch(lineage, number));
    private static readonly Gen<Slot> Slots = Gen.UShort[0, Slot.Count - 1].Select(index => new Slot(index));

    private static readonly Gen<Value> Values = Gen.Select(
        Bytes,
        Maybe(Text),
        MaybeValue(Moment),
        Maybe(Text),
        (bytes, type, expiry, encoding) => new Value(bytes, type, expiry) { ContentEncoding = encoding }
    );

    private static readonly Gen<Sibling> Siblings = Gen.Select(
        Gen.ULong[1, 5],
        Gen.ULong[1, 3],
        Gen.ULong[1, 1 << 20],
        Bytes,
        Maybe(Text),
        MaybeValue(Moment),
        MaybeValue(Gen.Guid),
        Gen.Bool,
        (node, generation, reading, bytes, type, expiry, request, isTombstone) =>
            new Sibling(
                new Dot(new ActorId(new NodeId(node), generation), new HybridTime(reading)),
                isTombstone ? [] : bytes,
                isTombstone ? null : type,
                !isTombstone && expiry is { } at ? UnixTime.From(at) : null,
                request,
                isTombstone ? ValueKind.Tombstone : ValueKind.Bytes
            )
    );

    public static readonly Gen<Container> Containers = Gen.Select(Siblings.Array[0, 4], Gen.Bool, (siblings, isDeleted) =>
    {
        var container = Container.Empty;
        foreach (var sibling in siblings.Where(sibling => !container.Context.Covers(sibling.Dot)).OrderBy(sibling => sibling.Dot.Time))
        {
            if (!container.Context.Covers(sibling.Dot))
            {
                container = container.Put(sibling, default);
            }
        }

        return isDeleted && Container.TryCreate([], container.Context, out var bare) ? bare : container;
    });

    private static readonly Gen<ReadOptions> ReadOptions = Gen.Select(
        MaybeValue(Gen.Int),
        MaybeValue(Gen.Enum<ConflictPolicy>().Where(policy => policy != ConflictPolicy.Counters)),
        MaybeValue(Span),
        MaybeValue(Gen.Bool),
        (r, policy, timeout, sloppy) =>
            new ReadOptions
            {
                R = r,
                Policy = policy,
                Timeout = timeout,
                Sloppy = sloppy,
            }
    );

    private static readonly Gen<Precondition> Preconditions = Gen.OneOf(
        Gen.Const<Precondition>(new Precondition.Absent()),
        Gen.Const<Precondition>(new Precondition.Present()),
        Token.Select(token => (Precondition)new Precondition.Unchanged(token))
    );

    private static readonly Gen<WriteOptions> WriteOptions = Gen.Select(
        MaybeValue(Token),
        MaybeValue(Gen.Int),
        MaybeValue(Gen.Enum<ConflictPolicy>().Where(policy => policy != ConflictPolicy.Counters)),
        Maybe(Preconditions),
        MaybeValue(Gen.Guid),
        MaybeValue(Gen.Enum<WriteDurability>()),
        Gen.Select(MaybeValue(Span), MaybeValue(Gen.Bool)),
        (context, w, policy, precondition, request, durability, last) =>
            new WriteOptions
            {
                Context = context,
                W = w,
                Policy = policy,
                Precondition = precondition,
                RequestId = request,
                Durability = durability,
                Timeout = last.Item1,
                Sloppy = last.Item2,
            }
    );

    private static readonly Gen<ReadOutcome> ReadOutcomes = Gen.OneOf(
        Gen.Select(Values.Array[0, 4], Token, Gen.Int[0, 16], (values, context, standIns) =>
            (ReadOutcome)new ReadOutcome.Found(values, context) { StandIns = standIns }
        ),
        Gen.Select(MaybeValue(Token), Gen.Int[0, 16], (context, standIns) =>
            (ReadOutcome)new ReadOutcome.NotFound(context) { StandIns = standIns }
        ),
        Gen.Select(Gen.Int, Gen.Int, Text, Gen.Bool, (needed, got, detail, isTransient) =>
            (ReadOutcome)new ReadOutcome.Unavailable(needed, got, detail) { IsTransient = isTransient }
        ),
        Gen.Const<ReadOutcome>(new ReadOutcome.Invalid(RequestRules.HoldsCollection)),
        Span.Select(after => (ReadOutcome)new ReadOutcome.Overloaded(after)),
        Text.Select(problem => (ReadOutcome)new ReadOutcome.Invalid(problem))
    );

    private static readonly Gen<Update> Updates = Gen.OneOf(
        Gen.Long.Select(amount => (Update)new Update.Add(amount)),
        Gen.Decimal.Select(amount => (Update)new Update.AddFraction(amount)),
        Bytes.Select(bytes => (Update)new Update.Append(bytes)),
        Gen.Select(Gen.Int[0, int.MaxValue], Bytes, (offset, bytes) => (Update)new Update.Overwrite(offset, bytes)),
        Gen.Select(MaybeValue(Values), Gen.Bool, (by, keeps) => (Update)new Update.Swap(by) { KeepsExpiry = keeps }),
        Gen.Select(MaybeValue(Gen.Long[0, 1L << 40].Select(DateTimeOffset.FromUnixTimeMilliseconds)), Gen.Enum<ExpireRule>(), (at, rule) =>
            (Update)new Update.Expire(at) { Rule = rule }
        )
    );

    private static readonly Gen<UpdateResult> UpdateResults = Gen.Select(
        Gen.Bool,
        MaybeValue(Values),
        Gen.Int,
        (isChanged, value, length) => new UpdateResult(isChanged, value, length)
    );

    private static readonly Gen<WriteOutcome> WriteOutcomes = Gen.OneOf(
        Gen.Select(Token, Gen.Int, Gen.Enum<WriteDurability>(), Gen.Int[0, 16], (context, copies, durability, standIns) =>
            (WriteOutcome)new WriteOutcome.Done(context, copies, durability) { StandIns = standIns }
        ),
        Gen.Select(Token, UpdateResults, (context, result) =>
            (WriteOutcome)new WriteOutcome.Done(context, 2, WriteDurability.Os) { Update = result }
        ),
        MaybeValue(Token).Select(context => (WriteOutcome)new WriteOutcome.PreconditionFailed(context)),
        Gen.Select(Gen.Enum<NotDoneReason>(), Text, Gen.Enum<RefusalCode>(), Gen.Bool, (reason, detail, code, isTransient) =>
            (WriteOutcome)new WriteOutcome.NotDone(reason, detail) { Code = code, IsTransient = isTransient }
        ),
        Gen.Const<WriteOutcome>(new WriteOutcome.Invalid(RequestRules.HoldsCollection)),
        Gen.Select(Gen.Int, Gen.Int, Text, (needed, got, detail) => (WriteOutcome)new WriteOutcome.Unknown(needed, got, detail)),
        Text.Select(problem => (WriteOutcome)new WriteOutcome.Invalid(problem))
    );

    private static readonly Gen<NodeStatus> Statuses = Gen.Select(
        Text,
        Gen.Int,
        Gen.Double[0, 1e9],
        Gen.Long,
        Maybe(Text),
        (text, number, seconds, big, problem) =>
            new NodeStatus(text, number, seconds, seconds / 3, big, big, big, big, big, big, big, big, big, big, text, problem)
    );

    private static readonly Gen<NodeRepair> Repairs = Gen.Select(
        Text,
        Gen.Int,
        Gen.Double[0, 1e9],
        Gen.Select(Text, Gen.Bool, Gen.Long, Maybe(Text)).Array[0, 3],
        (text, number, seconds, peers) =>
            new NodeRepair(
                text,
                number,
                number,
                number,
                number,
                seconds,
                seconds,
                0.5,
                seconds,
                seconds,
                number,
                number,
                number,
                number,
                new ScrubProgress(0.5, number, number, number),
                [
                    .. peers.Select(peer => new PeerRepair(
                        peer.Item1,
                        peer.Item2,
                        !peer.Item2,
                        seconds,
                        seconds,
                        number,
                        number,
                        peer.Item3,
                        peer.Item3,
                        peer.Item3,
                        peer.Item3,
                        peer.Item4,
                        peer.Item4
                    )),
                ]
            )
    );

    private static readonly Gen<NodeHistory> Histories = Gen.Select(
        Text,
        Gen.Double[0, 1e9],
        Gen.Select(Gen.DateTimeOffset, Gen.Double[0, 1e9], Gen.Long).Array[0, 3],
        Gen.Select(Gen.DateTimeOffset, Text, Gen.Int).Array[0, 3],
        (text, seconds, samples, events) =>
            new NodeHistory(
                text,
                seconds,
                [
                    .. samples.Select(sample => new NodeSample(
                        sample.Item1,
                        sample.Item2,
                        sample.Item2,
                        sample.Item2,
                        sample.Item2,
                        sample.Item2,
                        sample.Item2,
                        sample.Item3,
                        sample.Item3,
                        sample.Item3
                    )),
                ],
                [.. events.Select(said => new NodeEvent(said.Item1, said.Item2, said.Item2, said.Item3, said.Item2))]
            )
    );

    private static readonly Gen<Endpoint> Endpoints = Gen.Select(
        Gen.Int[0, 2]
            .Select(which =>
                which == 0 ? "10.0.0.7"
                : which == 1 ? "::1"
                : "rack-3.example"
            ),
        Gen.Int[1, 65535],
        (host, port) => new Endpoint(host, port)
    );

    private static readonly Gen<Member> Members = Gen.Select(
        Gen.ULong[1, ulong.MaxValue],
        Endpoints,
        MaybeValue(Endpoints),
        MaybeValue(Endpoints),
        Gen.Int[1, Member.WeightMax],
        Text,
        (id, peer, http, redis, weight, zone) =>
            new Member(new NodeId(id), peer)
            {
                HttpEndpoint = http,
                RedisEndpoint = redis,
                Weight = weight,
                Zone = zone,
                Region = weight % 2 == 0 ? null : "east",
            }
    );

    // What may travel together.
    private static readonly Gen<PeerRequest> Parts = Gen.Select(Key, Containers, Gen.Enum<Durability>(), (key, container, durability) =>
        (PeerRequest)new PeerRequest.Store(key, container, durability, TellHigher: false, Completes: false)
    );

    private static readonly Gen<PeerReply> PartialReplies = Gen.OneOf(
        Gen.Select(Gen.ULong, Gen.Bool, (digest, unknowing) => (PeerReply)new PeerReply.HeldDigest(digest, unknowing)),
        Gen.ULong.Select(higher => (PeerReply)new PeerReply.Stored(new HybridTime(higher))),
        Gen.Const<PeerReply>(PeerReply.Overloaded.Instance),
        Gen.Select(Text, Gen.Enum<RefusalCode>(), (detail, code) => (PeerReply)new PeerReply.Failed(detail) { Code = code })
    );

    public static readonly Gen<PeerRequest> Requests = Gen.OneOf(
        Parts.Array[1, 5].Select(each => (PeerRequest)new PeerRequest.Many(each)),
        Gen.Select(Key, Containers, (key, container) =>
                new PeerRequest.Store(key, container, Durability.Os, TellHigher: false, Completes: false)
            )
            .Array[1, 4]
            .Select(each => (PeerRequest)new PeerRequest.StoreTogether(each)),
        Gen.Select(Slots, Bytes, Gen.Bool, Gen.Bool, (slot, operation, isInRegion, acceptsStale) =>
            (PeerRequest)new PeerRequest.Merge(slot, operation, isInRegion, acceptsStale)
        ),
        Key.Select(key => (PeerRequest)new PeerRequest.ReadContainer(key)),
        Gen.Select(Gen.Enum<ChannelKind>(), Bytes, Bytes, (kind, channel, message) =>
            (PeerRequest)new PeerRequest.Publish(kind, channel, message)
        ),
        Gen.Select(Gen.Enum<ChannelKind>(), Bytes, Names, (kind, pattern, names) =>
            (PeerRequest)new PeerRequest.AskChannels(kind, pattern, names)
        ),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.ToVoter(bytes)),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.RunBatch(bytes)),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.ToOwner(bytes)),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.Watch(bytes)),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.Caches(bytes)),
        Bytes.Select(bytes => (PeerRequest)new PeerRequest.Insight(bytes)),
        Gen.Select(Gen.Enum<ScriptAction>(), Bytes, (action, source) => (PeerRequest)new PeerRequest.Scripts(action, source)),
        Key.Select(key => (PeerRequest)new PeerRequest.ReadDigest(key)),
        Gen.Select(Key, Containers, Gen.Enum<Durability>(), Gen.Bool, Gen.Bool, (key, container, durability, tell, completes) =>
            (PeerRequest)new PeerRequest.Store(key, container, durability, tell, completes)
        ),
        Gen.Select(Key, ReadOptions, (key, options) => (PeerRequest)new PeerRequest.CoordinateRead(key, options)),
        Gen.Select(Key, MaybeValue(Values), WriteOptions, (key, value, options) =>
            (PeerRequest)new PeerRequest.CoordinateWrite(key, value, options)
        ),
        Gen.Select(Key, Updates, WriteOptions, (key, update, options) =>
            (PeerRequest)new PeerRequest.CoordinateWrite(key, null, options with { Update = update })
        ),
        Gen.Select(Bytes, Slots, MaybeValue(Key), Gen.Int, Gen.ULong, (prefix, first, after, limit, from) =>
            (PeerRequest)new PeerRequest.ScanKeys(prefix, first, after, limit) { From = new Toystore.Core.Healing.KeyHash(from) }
        ),
        Gen.Select(Bytes, Bytes, Bytes, Gen.Int, (prefix, from, delimiter, limit) =>
            (PeerRequest)new PeerRequest.ScanNames(prefix, from, delimiter, limit)
        ),
        Gen.Select(
            Gen.Int[0, 127],
            Gen.Select(Gen.ULong, Gen.ULong, (high, low) => new UInt128(high, low)),
            MaybeValue(Key),
            Bytes,
            Gen.Enum<SlotDetail>(),
            Gen.Bool,
            Gen.Int,
            (row, wanted, after, prefix, detail, ofHints, bytesMax) =>
                (PeerRequest)
                    new PeerRequest.ScanSlots(row, wanted, after, prefix, detail, ofHints, bytesMax)
                    {
                        Cut = (long)(ulong)wanted,
                        Collection = ofHints ? after : null,
                    }
        ),
        Gen.Select(Gen.Long, Gen.Enum<CutStep>(), Bytes, (id, step, positions) => (PeerRequest)new PeerRequest.OfCut(id, step, positions)),
        Gen.Const<PeerRequest>(PeerRequest.HowAreYou.Instance),
        Gen.Const<PeerRequest>(PeerRequest.Probe.Instance),
        Bytes.Select(table => (PeerRequest)new PeerRequest.ExchangeMembers(table)),
        Bytes.Select(letter => (PeerRequest)new PeerRequest.KeyLetter(letter)),
        Gen.Select(Key, Containers, Gen.ULong[1, ulong.MaxValue], Gen.Bool, (key, container, target, counts) =>
            (PeerRequest)
                new PeerRequest.Store(key, container, Durability.Fsync, TellHigher: false, Completes: false)
                {
                    For = new NodeId(target),
                    Counts = counts,
                }
        ),
        Gen.Select(Key, Containers, Gen.ULong[1, 5], Gen.ULong, Gen.ULong, (key, container, node, reading, stamp) => (PeerRequest)
                new PeerRequest.Store(key, container, Durability.Os, TellHigher: false, Completes: false)
                {
                    Newest = new Dot(new ActorId(new NodeId(node), 3), new HybridTime(reading)),
                    Stamp = stamp,
                    IsOffer = stamp % 2 == 1,
                }),
        Bytes.Select(message => (PeerRequest)new PeerRequest.Rounds(message)),
        Bytes.Select(message => (PeerRequest)new PeerRequest.Register(message)),
        Epochs.Select(epoch => (PeerRequest)new PeerRequest.AskTopology(epoch)),
        Members.Select(member => (PeerRequest)new PeerRequest.Enter(member)),
        Gen.Select(Gen.Bool, MaybeValue(Slots), (begins, slot) => (PeerRequest)new PeerRequest.Repair(begins, slot)),
        Gen.Long.Select(ticks => (PeerRequest)new PeerRequest.AskHistory(TimeSpan.FromTicks(ticks))),
        Gen.Byte.Select(number => (PeerRequest)new PeerRequest.SentinelClient($"::ffff:10.0.0.{number}", $"n{number:x}")),
        Gen.Select(Gen.UShort, Span, Text, (entries, last, user) => (PeerRequest)new PeerRequest.AskAccess(entries, last, user)),
        Key.Select(key => (PeerRequest)new PeerRequest.ReadKept(key)),
        Gen.Select(Key, WriteOptions, Gen.Bool, (key, options, fallsBack) =>
            (PeerRequest)new PeerRequest.CoordinateWrite(key, null, options) { FallsBack = fallsBack }
        ),
        Gen.Select(Gen.Int, Gen.Long, Gen.Byte, (hints, bytes, share) => (PeerRequest)new PeerRequest.AskRoom(hints, bytes, share))
    );

    public static readonly Gen<PeerReply> Replies = Gen.OneOf(
        PartialReplies.Array[1, 5].Select(each => (PeerReply)new PeerReply.Many(each)),
        Gen.Long.Select(receivers => (PeerReply)new PeerReply.Published(receivers)),
        Gen.Select(Names, Gen.Long, (names, listeners) =>
            (PeerReply)new PeerReply.Channels([.. names.Select(name => new ChannelCount(name, listeners))])
        ),
        Bytes.Select(bytes => (PeerReply)new PeerReply.OfLog(bytes)),
        Bytes.Select(bytes => (PeerReply)new PeerReply.Merged(bytes)),
        Bytes.Select(bytes => (PeerReply)new PeerReply.Watch(bytes)),
        Bytes.Select(bytes => (PeerReply)new PeerReply.Caches(bytes)),
        Bytes.Select(bytes => (PeerReply)new PeerReply.Insight(bytes)),
        Names.Select(sources => (PeerReply)new PeerReply.Scripts(sources)),
        Gen.Select(Containers, Gen.Bool, (container, unknowing) => (PeerReply)new PeerReply.Held(container, unknowing)),
        Gen.Select(Gen.ULong, Gen.Bool, (digest, unknowing) => (PeerReply)new PeerReply.HeldDigest(digest, unknowing)),
        Gen.ULong.Select(higher => (PeerReply)new PeerReply.Stored(new HybridTime(higher))),
        Gen.Select(Gen.Enum<StoreWrite>(), Text, Gen.Enum<RefusalCode>(), (reason, detail, code) =>
            (PeerReply)new PeerReply.Refused(reason, detail) { Code = code }
        ),
        ReadOutcomes.Select(outcome => (PeerReply)new PeerReply.Read(outcome)),
        WriteOutcomes.Select(outcome => (PeerReply)new PeerReply.Written(outcome)),
        Gen.Select(
            Gen.Select(Key, Containers, Gen.Bool, (key, container, unknowing) => new HeldKey(key, container, unknowing)).Array[0, 5],
            MaybeValue(Gen.Select(Slots, Key, (slot, key) => new ScanPosition(slot, key))),
            (page, covered) => (PeerReply)new PeerReply.Keys(page, covered)
        ),
        Gen.Select(
            Gen.Select(Slots, Gen.ULong, MaybeValue(Gen.ULong), (slot, floor, root) =>
                new KnownSlot(slot, new HybridTime(floor), root) { IsBehind = floor % 2 == 0 }
            ).Array[0, 5],
            Gen.Select(Key, Containers, Gen.Bool, (key, container, unknowing) => new HeldKey(key, container, unknowing)).Array[0, 5],
            MaybeValue(Gen.Select(Slots, Key, (slot, key) => new ScanPosition(slot, key))),
            (known, page, covered) => (PeerReply)new PeerReply.Slots(known, new PeerReply.Keys(page, covered))
        ),
        Statuses.Select(status => (PeerReply)new PeerReply.Status(status)),
        Epochs.Select(epoch => (PeerReply)new PeerReply.StaleEpoch(epoch)),
        Gen.Const<PeerReply>(PeerReply.Overloaded.Instance),
        Gen.Const<PeerReply>(PeerReply.Here.Instance),
        Bytes.Select(table => (PeerReply)new PeerReply.Members(table)),
        Bytes.Select(letter => (PeerReply)new PeerReply.KeyLetter(letter)),
        Bytes.Select(message => (PeerReply)new PeerReply.Rounds(message)),
        Bytes.Select(message => (PeerReply)new PeerReply.Register(message)),
        Gen.Select(Epochs, Gen.ULong, Gen.ULong, (epoch, disk, options) =>
            (PeerReply)new PeerReply.Topology(epoch, new Toystore.Core.Agreement.DiskId(disk), options)
        ),
        Gen.Select(Maybe(Text.Where(text => text.Length > 0)), Gen.Bool, (problem, isRefused) =>
            (PeerReply)new PeerReply.Entered(problem, isRefused)
        ),
        Gen.ULong.Select(mark => (PeerReply)new PeerReply.TooLow(new HybridTime(mark))),
        Gen.ULong.Select(stamp => (PeerReply)new PeerReply.Stale(stamp)),
        Repairs.Select(repair => (PeerReply)new PeerReply.Repair(repair)),
        Gen.Select(Gen.ULong, Gen.Bool, Text.Array[0, 3], (number, flag, texts) =>
            (PeerReply)
                new PeerReply.Access(
                    new AccessStanding(~number, number, flag, !flag, flag)
                    {
                        Entries = [.. texts.Select(text => new AuditEntry("u", "a", "d", "c", "o") { Key = text, Detail = text })],
                    }
                )
        ),
        Histories.Select(history => (PeerReply)new PeerReply.History(history)),
        Gen.Select(Gen.Bool, Span, (granted, wait) => (PeerReply)new PeerReply.Room(granted, wait)),
        Gen.Select(Text, Gen.Enum<RefusalCode>(), (detail, code) => (PeerReply)new PeerReply.Failed(detail) { Code = code })
    );

    private static Gen<T?> Maybe<T>(Gen<T> gen)
        where T : class => Gen.Select(Gen.Bool, gen, (has, value) => has ? value : null);

    private static Gen<T?> MaybeValue<T>(Gen<T> gen)
        where T : struct => Gen.Select(Gen.Bool, gen, (has, value) => has ? value : default(T?));
}
