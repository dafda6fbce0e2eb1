using Toystore.Node.Copies;
using Toystore.Node.Voting;

namespace Toystore.Node;

/// <summary>
/// The parts that ballots and votes work with. A ballot is a leader's right to run a slot's jobs. A vote is an owner's synced record of a
/// result that the leader has proposed.
/// </summary>
internal sealed class VotingParts
{
    public VotingParts(NodeBasis basis, CopyParts copies, RequestParts requests)
    {
        Coordination = requests.Coordination;

        Log = copies.Votes;
        Known = copies.Known;
        Ahead = basis.Seams.BallotsAhead;
        Events = new LeaderEvents(basis.Seams.Log, Time);
        Voter = new Voter(
            Coordination.Cluster,
            Coordination.Store,
            Coordination.Replica,
            Coordination.Check,
            Coordination.Leaders,
            Coordination.Serving,
            Coordination.Time,
            copies.Votes,
            copies.Known,
            copies.Marks,
            copies.Floors.Loaded
        );
        FinishedVotes = new FinishedVotes(
            Coordination.Cluster,
            Coordination.Peers,
            Coordination.Serving,
            Coordination.Limits,
            Coordination.Time
        );
        VoteRefusals = new VoteRefusals(Coordination.Reach);
    }

    public TimeProvider Time => Coordination.Time;

    public HeldKeys Holds => Coordination.Replica.Holds;

    public CoordinationParts Coordination { get; }

    public VoteLog Log { get; }

    public KnownSlots Known { get; }

    public BallotsAheadOptions Ahead { get; }

    public LeaderEvents Events { get; }

    public Voter Voter { get; }

    public FinishedVotes FinishedVotes { get; }

    public VoteRefusals VoteRefusals { get; }

    public VotingMetrics Metrics { get; } = new();

    public ElectionServices ElectionServices =>
        field ??= new(
            Coordination.Random,
            Coordination.Leaders,
            Coordination.Fitness,
            Coordination.Reach,
            Log,
            Events,
            Voter,
            VoteRefusals,
            Metrics,
            SlotCallsServices,
            Coordination.Limits,
            Coordination.Time
        );

    public ProposerServices ProposerServices =>
        field ??= new(
            Coordination.Peers,
            Coordination.Leaders,
            Coordination.Followers,
            Coordination.StoreRefusals,
            Coordination.Spreader,
            Log,
            FinishedVotes,
            VoteRefusals,
            SlotCallsServices,
            Coordination.Time
        );

    public SlotCallsServices SlotCallsServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Peers,
            Coordination.Replica,
            Coordination.Check,
            Coordination.Leaders,
            Coordination.Fitness,
            Coordination.ExtraOwner,
            Log,
            Voter,
            FinishedVotes,
            Coordination.Wheel,
            Coordination.Time
        );
}
