using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;

namespace Toystore.Node.Peers.Messages;

/// <summary>The things that a <see cref="PeerRequest.Votes"/> asks for.</summary>
internal enum VoteKind : byte
{
    /// <summary>Promise the ballot, and show the latest vote.</summary>
    Promise,

    /// <summary>Vote for the proposal. Without one, only say whether the ballot stands and the digests match.</summary>
    Propose,

    /// <summary>Store the records of a chosen proposal: those in the question, or else those of the open vote.</summary>
    Store,

    /// <summary>Stop leading the slot, once its round has ended.</summary>
    Yield,

    /// <summary>Lend the hub, which runs operations on several slots, a ballot that is higher than the one in the question.</summary>
    Lend,

    /// <summary>Show the latest vote to an owner that is being refilled.</summary>
    Copy,

    /// <summary>End the holds of rounds that can never be chosen.</summary>
    Release,
}

/// <summary>The options of a <see cref="SlotQuestion"/>.</summary>
[Flags]
internal enum VoteOptions : byte
{
    /// <summary>None.</summary>
    None = 0,

    /// <summary>The proposal is being recovered, so marks do not refuse it.</summary>
    IsRecovered = 1,

    /// <summary>The vote may use the reserve of the disk.</summary>
    UsesReserve = 2,

    /// <summary>An owner whose disk is full is to say so.</summary>
    NeedsRoom = 4,

    /// <summary>The slot is wanted for the hub.</summary>
    IsForHub = 8,

    /// <summary>The node that wants the slot has a disk that takes no writes.</summary>
    IsUnwritable = 16,

    /// <summary>All options.</summary>
    All = 31,
}

/// <summary>One slot's row in the table of a <see cref="PeerRequest.Votes"/>. Its records and digests stay encoded.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Vote">The ballot, with the number and the proposal where they matter.</param>
/// <param name="Options">The options.</param>
internal readonly record struct SlotQuestion(Slot Slot, SlotVote Vote, VoteOptions Options = VoteOptions.None)
{
    /// <summary>The records as the leader has read them from its own copies. Another owner whose records differ does not agree.</summary>
    public Entries<KeyDigest> Digests { get; init; }

    /// <summary>The details that it shares with the other rows of its proposal.</summary>
    public QuestionTerms Terms { get; init; } = QuestionTerms.None;

    /// <summary>An upper bound for its length in a message, in bytes.</summary>
    public long SizeBound => 20 + (20 * Terms.Holds.Length) + VoteCodec.ShareBound(Vote) + Digests.Bytes.Length;
}

/// <summary>The details that many <see cref="SlotQuestion"/>s share.</summary>
internal sealed record QuestionTerms
{
    /// <summary>The terms without any detail.</summary>
    public static readonly QuestionTerms None = new();

    /// <summary>The last leader, if it has given the slot up; <c>default</c> otherwise.</summary>
    public NodeId Released { get; init; }

    /// <summary>
    /// The rounds whose holds a store or a release ends (<see cref="HoldName.Round"/>). With digests, the first one holds their keys.
    /// </summary>
    public ulong[] Holds { get; init; } = [];

    /// <summary>The earliest expiry that the leader has found ahead. Digests differ from then on. Sent only with holds.</summary>
    public UnixTime? HoldBy { get; init; }

    /// <summary>See <see cref="Copies.Replica.ApplyTogetherAsync"/>. Only for the leader's own copies, and never sent.</summary>
    public Predicate<Key>? IsKnown { get; init; }
}

/// <summary>The digest of a key's record.</summary>
internal readonly record struct KeyDigest(Key Key, ulong Digest) : IEntry<KeyDigest>
{
    /// <inheritdoc/>
    public static KeyDigest Read(ref ByteReader from) => new(from.Key(), from.U64());
}

/// <summary>A proposal whose records a quorum has stored.</summary>
internal readonly record struct FinishedProposal(Slot Slot, SlotBallot Ballot, ulong Number) : IEntry<FinishedProposal>
{
    /// <inheritdoc/>
    public static FinishedProposal Read(ref ByteReader from) => new(from.VotedSlot(), from.Ballot(), from.Number());
}

/// <summary>The answer to a <see cref="SlotQuestion"/>.</summary>
internal sealed record SlotAnswer(VoteVerdict Verdict)
{
    private static readonly SlotAnswer[] Bare = [.. Enum.GetValues<VoteVerdict>().Select(static verdict => new SlotAnswer(verdict))];

    /// <summary>The owner's latest vote; if a ballot is lent to the hub, the vote that is still to be recovered.</summary>
    public SlotVote Vote { get; init; }

    /// <summary>The node that leads the slot, if that is the verdict.</summary>
    public NodeId Leader { get; init; }

    /// <summary>The ballot that is lent.</summary>
    public SlotBallot Lent { get; init; }

    /// <summary>The number of the last proposal under that ballot; 0 if the slot is not recovered yet.</summary>
    public ulong Proposals { get; init; }

    /// <summary>True if the answer is only its verdict.</summary>
    public bool IsBare => Vote.Ballot == default && Leader == default && Lent == default;

    /// <summary>Returns the answer that is only a verdict.</summary>
    public static SlotAnswer Of(VoteVerdict verdict) => Bare[(int)verdict];
}

/// <summary>The roles in which a node is asked to run operations.</summary>
internal enum LeaderRole : byte
{
    /// <summary>As an owner of the slot, or a stand-in.</summary>
    Owner,

    /// <summary>As the hub, if it has borrowed the slot.</summary>
    Hub,

    /// <summary>As the hub, which borrows whatever slots the operations use.</summary>
    Borrower,

    /// <summary>Only in <see cref="Redirect.ToFallback"/>. The fallback itself is asked as an owner.</summary>
    Fallback,
}

/// <summary>The node to ask in the place of one that does not lead a slot.</summary>
/// <param name="Role">The role in which to ask it.</param>
/// <param name="Leader">The node; <c>default</c> if the sender has to choose one for that role.</param>
/// <param name="Via">A node that can reach it.</param>
internal sealed record Redirect(LeaderRole Role, NodeId Leader = default, NodeId Via = default)
{
    /// <summary>The redirect of a hub that has not borrowed the slot.</summary>
    public static readonly Redirect ToOwners = new(LeaderRole.Owner);

    /// <summary>The redirect of a leader that has found the vote of a proposal for several slots.</summary>
    public static readonly Redirect ToHub = new(LeaderRole.Borrower);

    /// <summary>The redirect of a node that reaches no majority, for a job that can do without one.</summary>
    public static readonly Redirect ToFallback = new(LeaderRole.Fallback);

    /// <summary>Returns the redirect of a node that has missed its majority, although the owners may only be slow.</summary>
    public static Redirect ToOtherOwners(NodeId self) => new(LeaderRole.Fallback, self);
}
