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
    [InlineData("duuuu", "1", "1")]
    [InlineData("dduuu", "2", "2")]
    [InlineData("suuuu", "1", "1")]
    [InlineData("dsuuu", "2", "2")]
    [InlineData("nuuuu", "1", "1")]
    [InlineData("nduuu", "2", "2")]
    [InlineData("fuuuu", "1", "1")]
    [InlineData("ruuuu", "1", "1")]
    [InlineData("ffuuu", "2", "2")]
    [InlineData("dffuu", "1 as last resort", "1 as last resort")]
    [InlineData("fdduu", "3 as fallback", "nobody")]
    [InlineData("dddsu", "4 as fallback", "nobody")]
    [InlineData("sssds", "nobody", "0")]
    public void The_states_of_the_members_decide_who_runs_an_operation(string states, string merging, string atomic) =>
        TestCluster.Run(new ClusterShape(Members: 5), cluster =>
        {
            var snapshot = cluster.Nodes[0].Engine.Snapshot;
            var slot = Slot.Of((Key)"k");
            List<NodeId> members = [.. snapshot.Ring.Owners(slot), .. snapshot.Ring.PreferenceList(slot).StandIns];
            Assert.Equal([merging, atomic], Enum.GetValues<OperationKind>().Select(Choose));
            return Task.CompletedTask;

            string Choose(OperationKind kind)
            {
                var choice = Leadership.Choose(snapshot, slot, kind, node => States[states[members.IndexOf(node)]]);
                var role =
                    choice.IsLastResort ? " as last resort"
                    : choice.IsFallback ? " as fallback"
                    : "";
                return choice.Node is { } node ? $"{members.IndexOf(node)}{role}" : "nobody";
            }
        });
}
