using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>
/// Five members, N = 3. A row has a letter for each member, in the order of the slot's preference list: three owners, two stand-ins.
/// </summary>
public sealed class LeadershipTests
{
    private static readonly Dictionary<char, CandidateState> States = new()
    {
        ['u'] = CandidateState.Up,
        ['s'] = CandidateState.Silent,
        ['n'] = CandidateState.Declining,
        ['d'] = CandidateState.Down,
        ['r'] = CandidateState.Unwritable,
        ['f'] = CandidateState.Full,
    };

    [Theory]
    [InlineData("uuuuu", "0", "0")]
    [InlineData("udddd", "0", "0")]
    [InlineData("duuuu", "1, past 0 Down", "1, past 0 Down")]
    [InlineData("dduuu", "2, past 1 Down", "2, past 1 Down")]
    [InlineData("suuuu", "1, past 0 Silent", "1, past 0 Silent")]
    [InlineData("dsuuu", "2, past 1 Silent", "2, past 1 Silent")]
    [InlineData("nuuuu", "1, past 0 Declining", "1, past 0 Declining")]
    [InlineData("nduuu", "2, past 1 Down", "2, past 1 Down")]
    [InlineData("fuuuu", "1, past 0 Full", "1, past 0 Full")]
    [InlineData("ruuuu", "1, past 0 Unwritable", "1, past 0 Unwritable")]
    [InlineData("ffuuu", "2, past 1 Full", "2, past 1 Full")]
    [InlineData("dffuu", "1 as last resort, past 2 Full", "1 as last resort, past 2 Full")]
    [InlineData("fdduu", "3 as fallback, past 2 Down", "nobody, past 2 Down")]
    [InlineData("dddsu", "4 as fallback, past 2 Down", "nobody, past 2 Down")]
    [InlineData("sssds", "nobody, past 2 Silent", "0, past 2 Silent")]
    public void The_states_of_the_members_decide_who_runs_an_operation(string states, string merging, string atomic) =>
        AssertChoices(ClusterLevel.Newest, states, merging, atomic, conditional: atomic);

    [Theory]
    [InlineData("uuuuu", "0", "0", "0")]
    [InlineData("udddd", "0", "0", "0")]
    [InlineData("duuuu", "1, past 0 Down", "1, past 0 Down", "1, past 0 Down")]
    [InlineData("dduuu", "2, past 1 Down", "2, past 1 Down", "2, past 1 Down")]
    [InlineData("suuuu", "1 as fallback, past 0 Silent", "0", "0")]
    [InlineData("dsuuu", "2 as fallback, past 1 Silent", "1, past 0 Down", "1, past 0 Down")]
    [InlineData("nuuuu", "1 as fallback, past 0 Declining", "nobody, past 0 Declining", "nobody, past 0 Declining")]
    [InlineData("nduuu", "2 as fallback, past 1 Down", "nobody, past 0 Declining", "nobody, past 0 Declining")]
    [InlineData("fuuuu", "1, past 0 Full", "1, past 0 Full", "nobody, past 0 Full")]
    [InlineData("ruuuu", "1, past 0 Unwritable", "1, past 0 Unwritable", "nobody, past 0 Unwritable")]
    [InlineData("ffuuu", "2, past 1 Full", "2, past 1 Full", "nobody, past 0 Full")]
    [InlineData("dffuu", "1 as last resort, past 2 Full", "1 as last resort, past 2 Full", "nobody, past 1 Full")]
    [InlineData("fdduu", "3 as fallback, past 2 Down", "nobody, past 2 Down", "nobody, past 0 Full")]
    [InlineData("dddsu", "4 as fallback, past 2 Down", "nobody, past 2 Down", "nobody, past 2 Down")]
    [InlineData("sssds", "nobody, past 2 Silent", "0", "0")]
    public void Without_ballots_an_owner_that_may_still_lead_is_not_replaced(
        string states,
        string merging,
        string atomic,
        string conditional
    ) => AssertChoices(ClusterLevel.OfBallots - 1, states, merging, atomic, conditional);

    private static void AssertChoices(int level, string states, string merging, string atomic, string conditional) =>
        TestCluster.Run(new ClusterShape(Members: 5) { Level = level }, cluster =>
        {
            var (snapshot, slot) = (cluster.Nodes[0].Engine.Snapshot, Slot.Of((Key)"k"));
            List<NodeId> members = [.. snapshot.Ring.Owners(slot), .. snapshot.Ring.PreferenceList(slot).StandIns];
            Assert.Equal([merging, atomic, conditional], Enum.GetValues<OperationKind>().Select(Choose));
            return Task.CompletedTask;

            string Choose(OperationKind kind)
            {
                var choice = Leadership.Choose(snapshot, slot, kind, node => States[states[members.IndexOf(node)]]);
                var role =
                    choice.IsLastResort ? " as last resort"
                    : choice.IsFallback ? " as fallback"
                    : "";
                return (choice.Node is { } node ? $"{members.IndexOf(node)}{role}" : "nobody")
                    + (choice.PassedOver is { } passed ? $", past {members.IndexOf(passed)} {choice.Why}" : "");
            }
        });
}
