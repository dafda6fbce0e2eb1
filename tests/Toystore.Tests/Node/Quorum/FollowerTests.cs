using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>The owners outside a request's group (regions.md, rule 2). East votes, and is 40 ms from west.</summary>
public sealed class FollowerTests
{
    private const int Promptly = 40 + 50;
    private const int WrittenBehind = 100 + (2 * Promptly);
    private static readonly RegionPlan Two = new();

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void A_plain_write_reaches_each_owner_in_the_other_region_promptly_and_once(int inWest) =>
        Distant.Run(new RegionPlan(3, inWest), async cluster =>
        {
            await cluster.PutAsync(3, "local/a", "1");
            await cluster.PutAsync(3, "local/b", "2"); // reuses the buffers of the first
            await cluster.PassAsync(Promptly);
            Assert.Equal("1 1 1", await cluster.CopiesInAsync("east", "local/a"));
            Assert.Equal("2 2 2", await cluster.CopiesInAsync("east", "local/b"));
            await cluster.PassAsync(5000);
            Assert.Equal([2, 2, 2], Batches(cluster).Select(batch => batch.Each.Length));
        });

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void The_records_of_a_transaction_in_one_slot_reach_a_follower_together(int inEast) =>
        Distant.Run(new RegionPlan(inEast, 3), async cluster =>
        {
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, "incr {k}a", "incr {k}b"));
            await cluster.PassAsync(WrittenBehind);
            Assert.Equal("1 1 1", await cluster.CopiesInAsync("west", "{k}b"));
            Assert.Single(cluster.Nodes[inEast].Store.Asked, write =>
                write.Batch.Changes.ToArray().Any(change => change.Key.Area == StoreArea.Data)
            );
        });

    [Fact]
    public void A_write_that_is_not_committed_reaches_no_follower() => Distant.Run(Two, async cluster =>
        {
            var leader = cluster.Leader();
            Assert.Equal("1", await cluster.AskAsync(leader, "incr k"));
            await cluster.PassAsync(WrittenBehind);
            cluster.Delay(leader, static request => request is PeerRequest.ToVoter, 1000, cluster.NodesIn("east").Except([leader]));
            _ = cluster.AskAsync(leader, "incr k");
            await cluster.PassAsync(400);
            Assert.Equal("1 1 1", await cluster.CopiesInAsync("west", "k"));
        });

    [Fact]
    public void A_transaction_across_slots_reaches_all_owners_of_two_voting_regions() =>
        Distant.Run(Two with { Voting = ["east", "west"] }, async cluster =>
        {
            var one = cluster.KeyWhere(voters => !voters.Contains(0));
            var other = cluster.KeyWhere(voters => voters[0] == 0);
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, $"incr {one}", $"incr {other}"));
            await cluster.PassAsync(WrittenBehind);
            Assert.Equal("1 1 1", await cluster.CopiesInAsync("east", one));
            Assert.Equal("1 1 1", await cluster.CopiesInAsync("west", one));
        });

    [Fact]
    public void A_write_with_an_unknown_outcome_reaches_the_followers() => Distant.Run(Two, async cluster =>
        {
            cluster.LinksBetween("west", "west").Set(Passage.LoseReply);
            Assert.IsType<WriteOutcome.Unknown>(await cluster[3].PutAsync("local/k", TestCluster.Value("v")));
            await cluster.PassAsync(Promptly);
            Assert.Equal("v v v", await cluster.CopiesInAsync("east", "local/k"));
        });

    [Fact]
    public void A_write_that_all_disks_of_its_group_refuse_reaches_no_follower() => Distant.Run(Two, async cluster =>
        {
            cluster.Nodes[3..].ForEach(node => node.Store.Rule = _ => StoreWrite.Full);
            cluster.Nodes[3].Store.HoldWrites(); // so that the write is sent before it is refused
            var writing = cluster[3].PutAsync("local/k", TestCluster.Value("v"));
            await cluster.PassAsync(20);
            cluster.Nodes[3].Store.ReleaseWrites();
            Assert.IsType<WriteOutcome.NotDone>(await writing);
            await cluster.PassAsync(1000);
            Assert.Empty(Batches(cluster));
        });

    [Fact]
    public void The_write_of_a_stand_in_reaches_the_followers() => Distant.Run(new RegionPlan(3, 5), async cluster =>
        {
            var owners = cluster.OwnersIn("west", "local/k");
            Array.ForEach(owners, cluster.Crash);
            await cluster.PutAsync(cluster.NodesIn("west").Except(owners).First(), "local/k", "v");
            await cluster.PassAsync(Promptly);
            Assert.Equal("v v v", await cluster.CopiesInAsync("east", "local/k"));
        });

    [Theory]
    [InlineData(Passage.Refuse)]
    [InlineData(Passage.Overload)]
    [InlineData(Passage.LoseRequest)]
    public void A_bad_link_delays_no_write_and_leaves_hints_at_the_sender(Passage passage) =>
        Distant.Run(new RegionPlan(3, 5), async cluster =>
        {
            var sender = cluster.OwnersIn("west", "local/k")[0];
            var began = cluster.Time.GetTimestamp();
            cluster.LinksBetween("west", "east").Set(passage);
            await cluster.PutAsync(sender, "local/k", "v");
            Assert.Equal(TimeSpan.Zero, cluster.Time.GetElapsedTime(began));
            await cluster.PassAsync(3000);
            Assert.Equal(3, cluster.CountHints(sender));

            cluster.LinksBetween("west", "east").Set(Passage.Deliver);
            await cluster.PassAsync(15_000);
            Assert.Equal(("v v v", 0), (await cluster.CopiesInAsync("east", "local/k"), cluster.CountHints(sender)));
        });

    [Fact]
    public void Writes_beyond_the_capacity_of_a_silent_link_become_hints_at_once() => Distant.Run(Two, async cluster =>
        {
            cluster.Link(0, 3).Hold();
            for (var i = 0; i < 14; i++)
            {
                await cluster.PutAsync(0, $"k{i}", new string('v', 1 << 20));
                await cluster.PassAsync(20);
            }

            var hints = Assert.Single(cluster.Nodes[0].Engine.Hints.Tallies());
            Assert.Equal((cluster.Nodes[3].Id, 3), (hints.Target, hints.Count)); // a sixth of 64 MiB is in flight
        });

    [Fact]
    public void A_link_that_is_half_a_timeout_behind_gets_no_more_batches() => Distant.Run(Two, async cluster =>
        {
            cluster.Link(0, 3).Hold();
            await cluster.PutAsync(0, "a", "v");
            await cluster.PassAsync(new ToystoreOptions().Timeout.TotalMilliseconds * 0.6);
            await cluster.PutAsync(0, "b", "v");
            await cluster.PassAsync(Promptly);
            Assert.Equal((3 + 2, 1), (Batches(cluster).Count(), cluster.CountHints(0)));
        });

    [Fact]
    public void A_follower_with_a_newer_topology_gets_the_write_after_the_sender_has_learned_it() => Distant.Run(Two, async cluster =>
        {
            cluster.Follow(cluster.WithAllSlotsChanged(), 3, 4, 5);
            await cluster.PutAsync(0, "k", "v");
            await cluster.PassAsync(Promptly);
            Assert.Equal("- - -", await cluster.CopiesInAsync("west", "k"));
            await cluster.PassAsync(5000);
            Assert.Equal("v v v", await cluster.CopiesInAsync("west", "k"));
        });

    [Fact]
    public void A_follower_whose_mark_has_passed_a_write_gets_it_from_a_hint_with_its_stamp() => Distant.Run(Two, async cluster =>
        {
            await cluster.Nodes[3].Engine.Marks.RaiseAsync(HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow().AddSeconds(1))));
            await cluster.PutAsync(0, "k", "v");
            await cluster.PassAsync(Promptly);
            Assert.Equal("- v v", await cluster.CopiesInAsync("west", "k"));
            await cluster.PassAsync(5000);
            Assert.Equal("v v v", await cluster.CopiesInAsync("west", "k"));
        });

    [Fact]
    public void A_node_that_stops_sends_its_queued_writes_or_keeps_hints() => Distant.Run(Two, async cluster =>
        {
            cluster.Link(0, 3).Rule = request => request is PeerRequest.Many ? Passage.LoseRequest : Passage.Refuse;
            await cluster.PutAsync(0, "local/k", "v");
            await cluster.StopAsync(0);
            await cluster.StartAsync(0);
            Assert.Equal(("- v v", 1), (await cluster.CopiesInAsync("west", "local/k"), cluster.CountHints(0)));
        });

    private static IEnumerable<PeerRequest.Many> Batches(TestCluster cluster) =>
        cluster.Fabric.Sent.Select(sent => sent.Request).OfType<PeerRequest.Many>().Where(many => many.IsBackground);
}
