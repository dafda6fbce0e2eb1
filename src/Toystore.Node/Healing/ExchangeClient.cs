using System.Buffers;
using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Asks other members the questions that <see cref="RepairService"/> answers, and carries out the <em>exchanges</em> that this node begins:
/// anti-entropy sessions, in which two owners compare slots and repair the differences. A slot is <em>settled</em> once it has been
/// compared and repaired to the end.
/// </summary>
/// <remarks>
/// An <see cref="Exchange"/> has one page in flight, so a long link would limit it to 64 records a round trip. There the differing slots
/// are divided among several <em>conversations</em>, which share the exchange's number. The other node keeps no state between steps, and
/// need not know. While some pages are on the wire, others wait for the pace, so the two delays do not add up.
/// </remarks>
internal sealed class ExchangeClient(
    Func<ClusterSnapshot> cluster,
    IPeers links,
    IStore store,
    SlotReader reader,
    RepairService repair,
    ExchangeResults results,
    HealingPace pace,
    HealingTiming timing,
    NodeRandom random,
    TimeProvider time
)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongLinkMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan OverloadPause = TimeSpan.FromMilliseconds(100);
    private static readonly ExchangeLimits Limits = new();
    private static readonly ExchangeLimits RowsOnly = new(SlotsMax: 0);
    private static readonly ExchangeLimits RefillLimits = new(ContainerBytes: 16 << 20);

    // Larger messages, for when no client would wait behind them.
    private static readonly ExchangeLimits RefillLimitsAlone = new(ContainerBytes: 256 << 20, MessageBytes: 1 << 20, MessageItems: 512);

    /// <summary>
    /// The number of exchanges at a time with one owner for slots that this node does not know: while one merges, others fetch.
    /// </summary>
    public const int AtOnce = 4;

    /// <summary>
    /// The cost of a listed leaf, or of a merged record, besides its bytes: it needs a read of the disk on either side, which is as much
    /// work as to send this many bytes.
    /// </summary>
    private const int BytesEach = 1024;

    private const int SlotsLeast = 16; // in each of several exchanges at a time
    private const int SlotsMost = 256;

    private const int ConversationsMax = 16;
    private const int RetriesMax = 4 * ConversationsMax;
    private const int SlotsOfConversationMin = 8;

    private readonly ConcurrentDictionary<NodeId, TimeSpan> _roundTrips = new(); // the shortest, which a busy or slow disk does not raise
    private readonly Dictionary<NodeId, int> _calls = []; // also the lock for itself
    private readonly PhantomSlots _phantoms = new(store.Trees);

    /// <summary>Returns the number of questions to a member that wait for an answer.</summary>
    public int CallsTo(NodeId other)
    {
        lock (_calls)
        {
            return _calls.GetValueOrDefault(other);
        }
    }

    /// <summary>Asks a member; null if there was no valid answer.</summary>
    public Task<RoundsAnswer?> AskAsync(NodeId to, RoundsRequest request, CancellationToken cancellationToken) =>
        AskAsync(to, request, retries: 0, cancellationToken);

    /// <summary>
    /// Gives another owner the data that this node still has of slots that it no longer owns. Returns the slots of which the other owner
    /// has everything, durably.
    /// </summary>
    public async Task<SlotSet> GiveAsync(NodeId other, SlotSet slots, CancellationToken cancellationToken)
    {
        var mine = repair.TermsFor(slots) with { Processes = ProcessSet.None, Tickets = new SlotReadings(), Knowing = new SlotSet() };
        if (
            await AskAsync(other, new RoundsRequest.Begin(mine) { IsGift = true }, cancellationToken) is not RoundsAnswer.Begun begun
            || begun.Terms.Process.Node != other
        )
        {
            return new SlotSet();
        }

        var taken = begun.Terms.Slots;
        taken.IntersectWith(slots);
        taken = repair.Unchanged(taken, mine, begun.Terms);
        var settled = (await ExchangeAsync(other, begun.Number, taken, ExchangeManner.Gives, cancellationToken)).Settled;
        if (settled.Count == 0)
        {
            return new SlotSet();
        }

        var end = new RoundsRequest.End(begun.Number, new OwnerRow(ProcessSet.None, settled, new SlotReadings()), new SlotSet());
        var answer = await AskAsync(other, end, cancellationToken);
        return answer is RoundsAnswer.Ended ended ? repair.Unchanged(ended.Row.Slots, mine, begun.Terms) : new SlotSet();
    }

    /// <summary>
    /// Merges another owner's data of some slots, and needs no write to that owner's disk. Returns the slots of which this node has
    /// everything now. That proves nothing about floors.
    /// </summary>
    public async Task<SlotSet> TakeAsync(NodeId other, SlotSet slots, CancellationToken cancellationToken)
    {
        var mine = repair.TermsFor(slots) with { Processes = ProcessSet.None, Tickets = new SlotReadings() };
        if (
            mine.Slots.Count == 0
            || await AskAsync(other, new RoundsRequest.Begin(mine), cancellationToken) is not RoundsAnswer.Begun begun
            || begun.Terms.Process.Node != other
        )
        {
            return new SlotSet();
        }

        var offered = repair.Unchanged(begun.Terms.Slots, mine, begun.Terms);
        offered.IntersectWith(mine.Slots);
        var result = await ExchangeAsync(other, begun.Number, offered, ExchangeManner.Takes, cancellationToken);
        return repair.Unchanged(result.Settled, mine, begun.Terms);
    }

    /// <summary>Carries out one exchange with another owner about slots that both own; null if it did not begin.</summary>
    public async Task<ExchangeResult?> RunAsync(NodeId other, SlotSet slots, CancellationToken cancellationToken)
    {
        var mine = repair.TermsFor(slots);
        if (
            mine.Slots.Count == 0
            || await AskAsync(other, new RoundsRequest.Begin(mine), cancellationToken) is not RoundsAnswer.Begun begun
            || begun.Terms.Process.Node != other
            || !await repair.ReadyAsync(mine, begun.Terms)
        )
        {
            results.Count(null);
            return null;
        }

        var theirs = begun.Terms;
        var compared = theirs.Slots;
        compared.IntersectWith(mine.Slots);
        compared = repair.Unchanged(compared, mine, theirs);
        compared.ExceptWith(FetchedBy(other, mine.Knowing));
        var result = await ExchangeAsync(
            other,
            begun.Number,
            compared,
            compared.Slots().Any(mine.Knowing.Contains) ? ExchangeManner.Compares : ExchangeManner.Refills,
            cancellationToken
        );
        _phantoms.Look(other, result);
        var settled = repair.Unchanged(result.Settled, mine, theirs);
        var stood = repair.StoodSince(mine, settled);
        if (
            settled.Count > 0
            && await repair.CloseAsync(mine, theirs, settled) is { } row
            && await AskAsync(other, new RoundsRequest.End(begun.Number, row, stood), cancellationToken) is RoundsAnswer.Ended ended
        )
        {
            await repair.AgreeAsync(mine, theirs, settled, ended.Row, ended.Stood);
        }

        return result;
    }

    /// <summary>
    /// Fetches slots that this node does not know yet, in several exchanges at a time, each for some of the slots, so that some are known
    /// soon and others can begin to move. Uses only one exchange while clients need the machine, too, and over a long link. Returns the
    /// results of the exchanges that began.
    /// </summary>
    public async Task<IReadOnlyList<ExchangeResult>> RefillAsync(NodeId other, SlotSet slots, CancellationToken cancellationToken)
    {
        if (!pace.Foreground.IsAlone || IsFar(other))
        {
            return await RunAsync(other, slots, cancellationToken) is { } one ? [one] : [];
        }

        var results = new ConcurrentQueue<ExchangeResult>();
        var parts = new ConcurrentQueue<Slot[]>(slots.ToArray().Chunk(Math.Clamp(slots.Count / (4 * AtOnce), SlotsLeast, SlotsMost)));
        await Task.WhenAll(Enumerable.Range(0, AtOnce).Select(_ => TakePartsAsync()));
        return [.. results];

        async Task TakePartsAsync()
        {
            while (
                pace.Foreground.IsAlone
                && parts.TryDequeue(out var part)
                && await RunAsync(other, new SlotSet(part), cancellationToken) is { } result
            )
            {
                results.Enqueue(result);
            }
        }
    }

    private async Task<RoundsAnswer?> AskAsync(NodeId to, RoundsRequest request, int retries, CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>();
        RoundsCodec.Write(request, buffer);
        var call = new PeerRequest.Rounds(buffer.WrittenMemory);
        var deadline = Deadline.After(request is RoundsRequest.Hello ? HelloTimeout : CallTimeout, time);
        var sentAt = time.GetTimestamp();
        Count(to, 1);
        var reply = await links.CallAsync(to, cluster().Epoch, call, deadline, cancellationToken);
        Count(to, -1);

        // Retries a step that a long link refused as overloaded. A link without capacity for all conversations would otherwise refuse the
        // same ones in every exchange, and their slots would never be repaired.
        if (reply is PeerReply.Overloaded && request is RoundsRequest.Step && IsFar(to) && retries < RetriesMax)
        {
            pace.Slow();
            await Task.Delay(OverloadPause, time, cancellationToken);
            return await AskAsync(to, request, retries + 1, cancellationToken);
        }

        if (reply is not PeerReply.Rounds(var message))
        {
            pace.Slow();
            return null;
        }

        var took = time.GetElapsedTime(sentAt);
        _roundTrips.AddOrUpdate(to, took, (_, shortest) => took < shortest ? took : shortest);

        // A greeting is not paced, because requests of clients may be waiting for it.
        if (request is not RoundsRequest.Hello)
        {
            await pace.SpendAsync(buffer.WrittenCount + message.Length, cancellationToken);
        }

        return RoundsCodec.ReadAnswer(message);
    }

    // Slots that this node knows and the other node is just gaining: that node fetches them itself, so an exchange would bring them twice.
    private SlotSet FetchedBy(NodeId other, SlotSet known) => DiskCheck.CopiedBy(cluster().Ring, other).Intersect(known);

    private void Count(NodeId to, int change)
    {
        lock (_calls)
        {
            _calls[to] = _calls.GetValueOrDefault(to) + change;
        }
    }

    private bool IsFar(NodeId other) => _roundTrips.GetValueOrDefault(other) >= LongLinkMin;

    private Instant Now => new(time.GetElapsedTime(0, time.GetTimestamp()).Ticks);

    private async Task<ExchangeResult> ExchangeAsync(
        NodeId other,
        ulong number,
        SlotSet slots,
        ExchangeManner manner,
        CancellationToken cancellationToken
    )
    {
        var limits =
            manner != ExchangeManner.Refills ? Limits
            : pace.Foreground.IsAlone ? RefillLimitsAlone
            : RefillLimits;
        var isFar = IsFar(other);
        var result = await ConverseAsync(other, number, slots, manner, isFar ? RowsOnly : limits, cancellationToken);
        if (isFar && result.Problem is null)
        {
            var differing = result.Unfinished.ToArray();
            var parts = differing.Chunk(Math.Max(SlotsOfConversationMin, (differing.Length + ConversationsMax - 1) / ConversationsMax));
            result = result.ContinuedBy(
                await Task.WhenAll(parts.Select(part => ConverseAsync(other, number, new SlotSet(part), manner, limits, cancellationToken)))
            );
        }

        results.Count(result);
        return result;
    }

    private async Task<ExchangeResult> ConverseAsync(
        NodeId other,
        ulong number,
        SlotSet slots,
        ExchangeManner manner,
        ExchangeLimits limits,
        CancellationToken cancellationToken
    )
    {
        var exchange = new Exchange(store.Trees, slots, default, limits, new Random((int)random.Next()), manner);
        var step = exchange.Begin(Now);
        while (true)
        {
            switch (step)
            {
                case ExchangeStep.Ask ask:
                    if (
                        await AskAsync(other, new RoundsRequest.Step(number, ask.Request), cancellationToken)
                        is not RoundsAnswer.Stepped stepped
                    )
                    {
                        return exchange.Stop("the other node did not answer, or has started over");
                    }

                    step = exchange.Answered(stepped.Answer, Now);
                    break;
                case ExchangeStep.Pause:
                    await Task.Delay(timing.Pause, time, cancellationToken);
                    step = exchange.Paused(Now);
                    break;
                case ExchangeStep.List list:
                    await pace.SpendAsync(2 * BytesEach * list.Leaves.Count, cancellationToken);
                    step = exchange.Listed(await reader.ListAsync(list.Leaves, static _ => true, cancellationToken), Now);
                    break;
                case ExchangeStep.Fetch fetch:
                    await pace.SpendAsync(BytesEach * fetch.Wanted.Count, cancellationToken);
                    step = exchange.Fetched(await reader.FetchAsync(fetch.Wanted, int.MaxValue, static _ => true, cancellationToken), Now);
                    break;
                case ExchangeStep.Merge merge:
                    await pace.SpendAsync(BytesEach * merge.Records.Count, cancellationToken);
                    step = exchange.Merged(await reader.MergeAsync(merge.Records, slots.Contains), Now);
                    break;
                case ExchangeStep.Done done:
                    return done.Result;
                default:
                    throw new InvariantException($"an unknown step: {step}");
            }
        }
    }
}
