using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The answering side of an exchange. Stateless: each request carries all that its answer needs. <c>mine</c> always names the slots that
/// this node owns, or is gaining, and is willing to compare.
/// </summary>
internal static class ExchangeResponder
{
    /// <summary>Returns the rows that differ. <paramref name="ticket"/>: this node's own mark, fixed before it compared anything.</summary>
    public static ExchangeAnswer.Rows Answer(ExchangeRequest.Rows request, SlotTrees trees, SlotSet mine, HybridTime ticket)
    {
        var differing = UInt128.Zero;
        foreach (var item in request.Items)
        {
            var isEqual = (item.Slots & ~mine[item.Row]) == 0 && trees.TryReadRow(item.Row, item.Slots, out var hash) && hash == item.Hash;
            differing |= isEqual ? 0 : UInt128.One << item.Row;
        }

        return new ExchangeAnswer.Rows(ticket < request.Ticket ? ticket : request.Ticket, differing);
    }

    /// <summary>Returns the slots that differ.</summary>
    public static ExchangeAnswer.Slots Answer(ExchangeRequest.Slots request, SlotTrees trees, SlotSet mine) =>
        new(request.Items.Select(row => Compare(row, request.Salt, trees, mine)).ToArray());

    /// <summary>Returns the leaves that differ.</summary>
    public static ExchangeAnswer.Leaves Answer(ExchangeRequest.Leaves request, SlotTrees trees, SlotSet mine)
    {
        var leaves = new ulong[1 << TreeShape.DepthMax];
        return new ExchangeAnswer.Leaves(request.Items.Select(slot => Compare(slot, request.Salt, trees, mine, leaves)).ToArray());
    }

    /// <summary>Returns the leaves whose records are needed for the answer, in this order.</summary>
    public static IReadOnlyList<LeafRange> RangesOf(ExchangeRequest.Lists request) =>
        [.. request.Items.SelectMany(slot => slot.Leaves.Select(leaf => new LeafRange(slot.Slot, slot.Depth, leaf.Leaf)))];

    /// <summary>
    /// Returns the records that differ. <paramref name="held"/>: the records of each leaf of <see cref="RangesOf"/>; null for a leaf that
    /// could not be read, or that this node must not compare.
    /// </summary>
    public static ExchangeAnswer.Lists Answer(ExchangeRequest.Lists request, IReadOnlyList<IReadOnlyList<ListedRecord>?> held)
    {
        var answers = new SlotListsAnswer[request.Items.Count];
        var at = 0;
        for (var i = 0; i < answers.Length; i++)
        {
            var lists = request.Items[i].Leaves;
            var leaves = new LeafAnswer[lists.Count];
            var sum = 0UL;
            var isReadable = true;
            for (var l = 0; l < lists.Count; l++)
            {
                var mine = held[at++];
                isReadable &= mine is not null;
                leaves[l] = ListComparison.Compare(lists[l].Records, mine ?? [], request.Salt, ref sum);
            }

            answers[i] = isReadable ? new SlotListsAnswer(leaves, sum) : default;
        }

        return new ExchangeAnswer.Lists(answers);
    }

    /// <summary>
    /// Returns the outcome for each record. <paramref name="merged"/>: the container that each pushed key now durably has; null where it
    /// could not be stored. <paramref name="wanted"/>: the records that were asked for; null where they could not be read. Both are in the
    /// request's order; the second may end early, once there are enough for a message.
    /// </summary>
    public static ExchangeAnswer.Records Answer(
        ExchangeRequest.Records request,
        IReadOnlyList<Container?> merged,
        IReadOnlyList<IReadOnlyList<HeldRecord>?> wanted
    )
    {
        var answers = new PushAnswer[request.Pushed.Count];
        for (var i = 0; i < answers.Length; i++)
        {
            answers[i] =
                merged[i] is not { } held ? new PushAnswer(PushOutcome.NotStored, null)
                : VersionsHash.AreSame(held, request.Pushed[i].Container) ? new PushAnswer(PushOutcome.Same, null)
                : new PushAnswer(PushOutcome.Other, held);
        }

        return new ExchangeAnswer.Records(answers, [.. wanted.Select(records => new WantedAnswer(records))]);
    }

    private static RowRootsAnswer Compare(RowRoots row, ulong salt, SlotTrees trees, SlotSet mine)
    {
        UInt128 differing = 0,
            unavailable = 0;
        var sum = 0UL;
        var depths = new List<byte>();
        var at = 0;
        foreach (var slot in SlotSet.SlotsOf(row.Row, row.Slots))
        {
            var theirs = row.Roots[at++];
            var bit = UInt128.One << (slot.Index % SlotSet.RowLength);
            if (!mine.Contains(slot) || !trees.TryReadRoot(slot, out var root))
            {
                unavailable |= bit;
            }
            else if (Scramble.Shorten(root, salt, Scramble.WideBits) != theirs)
            {
                differing |= bit;
                depths.Add((byte)trees.DepthOf(slot));
            }
            else
            {
                sum ^= Scramble.OfSlot(slot.Index, root);
            }
        }

        return new RowRootsAnswer(differing, unavailable, sum, depths);
    }

    private static SlotLeavesAnswer Compare(SlotLeaves theirs, ulong salt, SlotTrees trees, SlotSet mine, ulong[] leaves)
    {
        if (!mine.Contains(theirs.Slot) || !trees.TryReadLeaves(theirs.Slot, theirs.Depth, leaves))
        {
            return default;
        }

        var differing = new byte[(theirs.Hashes.Count + 7) / 8];
        var sum = 0UL;
        for (var i = 0; i < theirs.Hashes.Count; i++)
        {
            var leaf = theirs.Selected?[i] ?? i;
            if (Scramble.Shorten(leaves[leaf], salt, Scramble.NarrowBits) != theirs.Hashes[i])
            {
                differing[i / 8] |= (byte)(1 << (i % 8));
            }
            else
            {
                sum ^= Scramble.OfLeaf(leaf, leaves[leaf]);
            }
        }

        return new SlotLeavesAnswer(differing, sum);
    }
}
