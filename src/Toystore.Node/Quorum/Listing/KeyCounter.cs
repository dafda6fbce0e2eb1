using System.Buffers;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Counts the keys of the cluster without listing them. Owners report the number of keys of each slot and the root of its Merkle tree. If R
/// owners have the same root, they hold the same keys, and the count is exact. If not, writes are on their way: these slots are asked for
/// again, and if that does not help, the count is wrong by no more than these writes. A tree does not tell local keys from global ones, so
/// with local keys the voters and this node's region have to agree in the same way (regions.md, rule 15).
/// </summary>
internal sealed class KeyCounter(CurrentCluster current, IStore store, IPeers peers, TimeProvider time, KnownSlots known)
{
    /// <summary>The time to wait for members that do not answer, if the others are enough.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);

    private const int PollsMax = 5;
    private static readonly TimeSpan BetweenPolls = TimeSpan.FromMilliseconds(5);

    /// <summary>Counts this node's keys in some slots, as the answer to another node.</summary>
    public RoundsAnswer.Counted Count(RoundsRequest.CountKeys request)
    {
        var cluster = current.Now.Whole;
        var now = UnixTime.From(time.GetUtcNow());
        var counted = new SlotSet();
        var holding = new SlotSet();
        var counts = new List<SlotCount>();
        foreach (var slot in request.Slots.Slots())
        {
            if (cluster.PositionToRead(slot) >= 0 && known.Knows(slot) && store.Trees.TryCount(slot, now, out var keys, out var root))
            {
                counted.Add(slot);
                if (root != 0)
                {
                    holding.Add(slot);
                    var databases = request.ByDatabase ? store.Trees.CountDatabases(slot, now) : null;
                    counts.Add(new SlotCount((uint)root, keys) { Databases = databases });
                }
            }
        }

        return new RoundsAnswer.Counted(counted, holding, counts);
    }

    /// <summary>
    /// Returns the numbers of keys that show a value under last-write-wins, by database; null if too few owners can tell. Silent members
    /// are waited for once, not in every round.
    /// </summary>
    public async ValueTask<KeyCounts?> CountAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        var total = new DatabaseCount[Databases.Count];
        var open = SlotSet.All();
        var timeout = Deadline.After(WaitTimeout, time);
        if (timeout.Timestamp < deadline.Timestamp)
        {
            deadline = timeout;
        }

        for (var poll = 1; ; poll++)
        {
            var cluster = current.Now;
            var views = cluster.ViewsOf(prefix: default);
            var began = time.GetTimestamp();
            var answers = await AskAsync(
                cluster,
                cluster.MembersOf(views),
                new RoundsRequest.CountKeys(open) { ByDatabase = true },
                deadline,
                cancellationToken
            );

            // Polling another region takes so long that the deadline could cut off the next poll.
            var isShortOfTime = cluster.Region is not null && deadline.Remaining(time) < 2 * time.GetElapsedTime(began);
            var isLast = poll == PollsMax || deadline.HasPassed(time) || isShortOfTime;
            var left = new SlotSet();
            foreach (var slot in open.Slots())
            {
                var (keys, isAgreed, isAnswered) = Judge(views, answers, slot);
                if (!isAgreed && !isLast)
                {
                    left.Add(slot);
                }
                else if (!isAnswered)
                {
                    return null;
                }
                else
                {
                    Add(total, keys);
                }
            }

            if (left.Count == 0)
            {
                return new KeyCounts(total, HasExpiries: true);
            }

            open = left;
            await Task.Delay(BetweenPolls * poll, time, cancellationToken);
        }
    }

    // If the groups differ, the higher count wins, as it does within a group.
    private static (SlotCount Keys, bool IsAgreed, bool IsAnswered) Judge(
        ClusterSnapshot[] views,
        Dictionary<NodeId, Answer> answers,
        Slot slot
    )
    {
        SlotCount? highest = null;
        var isAgreed = true;
        var isAnswered = true;
        foreach (var view in views)
        {
            var needed = view.Ring.QuorumsOf(slot).Reads;
            var (keys, agreeing, answering) = MostAgreed(view.Ring.Owners(slot), answers, slot);
            isAgreed &= agreeing >= needed && (highest is null || highest.Value.Root == keys.Root);
            isAnswered &= answering >= needed;
            if (highest is null || highest.Value.Keys < keys.Keys)
            {
                highest = keys;
            }
        }

        return (highest.GetValueOrDefault(), isAgreed, isAnswered);
    }

    private static void Add(DatabaseCount[] total, SlotCount slot)
    {
        var counts = slot.Databases ?? (slot.Keys == 0 ? [] : [new DatabaseCount(0, slot.Keys, 0, 0)]);
        foreach (var count in counts)
        {
            total[count.Database] = total[count.Database].Plus(count);
        }
    }

    private async Task<Dictionary<NodeId, Answer>> AskAsync(
        ClusterSnapshot cluster,
        List<NodeId> members,
        RoundsRequest.CountKeys request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var buffer = new ArrayBufferWriter<byte>();
        RoundsCodec.Write(request, buffer);
        var question = new PeerRequest.Rounds(buffer.WrittenMemory);
        var asked = members
            .Where(member => member != cluster.Self)
            .Select(member => (member, Reply: peers.CallAsync(member, cluster.Epoch, question, deadline, cancellationToken).AsTask()))
            .ToList();
        var answers = new Dictionary<NodeId, Answer> { [cluster.Self] = new(Count(request)) };
        foreach (var (member, reply) in asked)
        {
            if (await reply is PeerReply.Rounds(var message) && RoundsCodec.ReadAnswer(message) is RoundsAnswer.Counted counted)
            {
                answers.Add(member, new Answer(counted));
            }
        }

        return answers;
    }

    // Returns the count that most owners agree on, the number of these owners, and the number of owners that answered. In a tie the highest
    // count wins.
    private static (SlotCount Keys, int Agreeing, int Answering) MostAgreed(
        ReadOnlySpan<NodeId> owners,
        Dictionary<NodeId, Answer> answers,
        Slot slot
    )
    {
        var reported = new SlotCount[owners.Length];
        var heard = 0;
        foreach (var owner in owners)
        {
            heard += answers.TryGetValue(owner, out var answer) && answer.TryGet(slot, out reported[heard]) ? 1 : 0;
        }

        var best = (Keys: default(SlotCount), Agreeing: 0);
        foreach (var one in reported.AsSpan(0, heard))
        {
            var same = 0;
            foreach (var other in reported.AsSpan(0, heard))
            {
                same += other.Root == one.Root ? 1 : 0;
            }

            if (same > best.Agreeing || (same == best.Agreeing && one.Keys > best.Keys.Keys))
            {
                best = (one, same);
            }
        }

        return (best.Keys, best.Agreeing, heard);
    }

    // The answer of one owner, by slot.
    private sealed class Answer
    {
        private readonly int[] _places = new int[Slot.Count]; // 1 + the index of a slot's count; 0 if it holds nothing
        private readonly IReadOnlyList<SlotCount> _counts;
        private readonly SlotSet _slots;

        public Answer(RoundsAnswer.Counted reported)
        {
            _slots = reported.Slots;
            _counts = reported.Counts;
            var next = 0;
            foreach (var slot in reported.Holding.Slots())
            {
                _places[slot.Index] = ++next;
            }
        }

        public bool TryGet(Slot slot, out SlotCount count)
        {
            count = _places[slot.Index] is > 0 and var place ? _counts[place - 1] : default;
            return _slots.Contains(slot);
        }
    }
}
