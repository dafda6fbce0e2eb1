using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Quorum;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// N = 3, R = W = 2. A row has a letter for each other node: <c>u</c>p, <c>n</c>ot yet connected, <c>s</c>uspect, <c>r</c>efusing, or
/// <c>x</c> for one that ignores pings.
/// </summary>
public sealed class ReachTests
{
    private static readonly Key Key = (Key)"k";

    private static readonly Dictionary<string, PeerHealth> Peers = new()
    {
        ["up"] = In(PeerState.Up),
        ["not yet connected"] = In(PeerState.Unknown),
        ["never connected, ignores pings"] = In(PeerState.Unknown) with { IgnoresPings = true },
        ["suspect"] = In(PeerState.Suspect),
        ["silent"] = In(PeerState.Suspect) with { IsSilent = true },
        ["ignores pings"] = In(PeerState.Suspect) with { IgnoresPings = true },
        ["refusing"] = In(PeerState.Refusing),
        ["back from the dead"] = In(PeerState.Refusing) with { IsBack = true },
        ["lost its disk"] = In(PeerState.Up) with { HasLostDisk = true },
    };

    [Theory]
    [InlineData("up", "Connected Likely Unsuspected CountedOn Possible")]
    [InlineData("not yet connected", "Likely Unsuspected CountedOn Possible")]
    [InlineData("never connected, ignores pings", "Unsuspected")]
    [InlineData("suspect", "CountedOn Possible")]
    [InlineData("silent", "Possible")]
    [InlineData("back from the dead", "Possible")]
    [InlineData("ignores pings", "")]
    [InlineData("refusing", "")]
    [InlineData("lost its disk", "Connected Likely Unsuspected CountedOn")]
    public void The_link_to_a_peer_decides_in_which_senses_it_is_up(string peer, string meanings) =>
        Assert.Equal(meanings, string.Join(' ', Enum.GetValues<Up>().Where(meaning => Peers[peer].Is(meaning))));

    [Theory]
    [InlineData("uu", "")]
    [InlineData("ur", "")]
    [InlineData("ux", "")]
    [InlineData("nr", "")]
    [InlineData("ss", "")]
    [InlineData("sr", "")]
    [InlineData("sx", "")]
    [InlineData("rr", "refuses writes, falls back, reads stale")]
    [InlineData("rx", "refuses writes, falls back, reads stale")]
    public void The_other_owners_decide_what_an_owner_does_with_a_request(string others, string expected) =>
        TestCluster.Run(cluster =>
        {
            Believe(cluster, 0, [1, 2], others);
            var parts = cluster.Nodes[0].Engine.Coordination;
            var slot = Slot.Of(Key);
            var now = parts.Cluster.Now;
            (string Name, bool IsSo)[] decisions =
            [
                ("refuses writes", parts.Reach.TooFew(now, slot, OwnersNeeded.Of(now, slot), sloppy: true) is not null),
                ("falls back", parts.Reach.LacksWriters(now, slot)),
                ("reads stale", parts.Reach.MayFallBack(Key, new ReadOutcome.Unavailable(2, 1, "late") { IsTransient = true })),
            ];
            Assert.Equal(expected, string.Join(", ", decisions.Where(each => each.IsSo).Select(each => each.Name)));
            return Task.CompletedTask;
        });

    [Theory]
    [InlineData("uuu", false)]
    [InlineData("uur", false)]
    [InlineData("sss", false)]
    [InlineData("ssr", false)]
    [InlineData("urr", true)]
    [InlineData("sxx", true)]
    public void A_region_uses_its_own_owners_only_with_evidence_against_most_voters(string voters, bool usesRegion) =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(3, 3)), cluster =>
        {
            var node = cluster.NodesIn(RegionPlan.West)[0];
            Believe(cluster, node, cluster.NodesIn(RegionPlan.East), voters);
            var parts = cluster.Nodes[node].Engine.Coordination;
            var slot = Slot.Of(Key);
            Assert.Equal(usesRegion, parts.Reach.SkipsVoters(parts.Cluster.Now, slot));
            Assert.Equal(usesRegion, parts.Reach.GivesUpVoters(parts.Cluster.Now, slot));
            return Task.CompletedTask;
        });

    [Theory]
    [InlineData("uu", false)]
    [InlineData("ur", true)]
    public void A_lost_disk_is_evidence_against_this_node_for_readers_and_writers_alike(string others, bool areTooFew) =>
        TestCluster.Run(cluster =>
        {
            Believe(cluster, 0, [1, 2], others);
            var parts = cluster.Nodes[0].Engine.Coordination;
            var inDoubt = new ServingState(static () => true, parts.Clock);
            var reach = new Reach(parts.Cluster, parts.Peers, inDoubt, parts.Limits);
            var now = parts.Cluster.Now;
            var slot = Slot.Of(Key);
            Assert.Equal(areTooFew, reach.LacksReaders(now, slot, needed: 2));
            Assert.Equal(areTooFew, reach.LacksWriters(now, slot));
            return Task.CompletedTask;
        });

    private static PeerHealth In(PeerState state) => new(state, TimeSpan.Zero, 0, null);

    private static void Believe(TestCluster cluster, int node, int[] others, string letters)
    {
        foreach (var (other, letter) in others.Zip(letters))
        {
            cluster.Link(node, other).IsSilent = letter == 'x';
            cluster.Link(node, other).Believed = letter switch
            {
                'u' => PeerState.Up,
                'n' => PeerState.Unknown,
                'r' => PeerState.Refusing,
                _ => PeerState.Suspect,
            };
        }
    }
}
