using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Voting.HoldWorld;

namespace Toystore.Tests.Node.Voting;

/// <summary>
/// Races between plain requests and rounds that chance seldom finds (docs/protocols/holds.md). Node 0 leads. Its clock is ahead, so its
/// records would beat any plain write that it has missed.
/// </summary>
public sealed class PlainRaceTests
{
    [Fact]
    public void An_EXPIRE_does_not_undo_a_SET() => Run(Three, async (cluster, key) =>
        {
            cluster.Delay(0, IsStoreOfRound, 50, 1, 2);
            var expiring = cluster.CallAsync(0, $"expire {key} 1000");
            await cluster.PassAsync(5);
            Assert.Equal(["OK", "1"], await Task.WhenAll(cluster.CallAsync(1, $"set {key} 100"), expiring));
            Assert.Equal(["100", "-1"], await Task.WhenAll(cluster.CallAsync(2, $"get {key}"), cluster.CallAsync(2, $"ttl {key}")));
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_PERSIST_does_not_revive_a_key_that_has_expired_before_it_was_held(int n) =>
        TestCluster.Run(Three with { Members = n, N = n, R = (n / 2) + 1, W = (n / 2) + 1 }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0);
            await cluster.CallAsync(0, $"set {key} 1 nx px 5");
            cluster.Delay(0, static _ => true, 10, Enumerable.Range(1, n - 1));
            Assert.Equal("0", await cluster.CallAsync(0, $"persist {key}"));
        });

    [Fact]
    public void Only_one_of_two_clients_deletes_a_token() =>
        Run(Three, async (cluster, key) =>
            Assert.Equal(["0", "1"], (await Task.WhenAll(cluster.CallAsync(1, $"del {key}"), cluster.CallAsync(2, $"del {key}"))).Order())
        );

    [Fact]
    public void A_leader_that_has_restarted_lets_no_SET_pass_its_open_proposal() => Run(Three, async (cluster, key) =>
        {
            await CrashWithOneVoteAsync(cluster, key);
            cluster.Isolate(2);
            await cluster.StartAsync(0);
            await cluster.PassAsync(100);
            Assert.Equal("OK", await cluster.CallAsync(1, $"set {key} 100"));
            cluster.Crash(0);
            cluster.Heal();
            await cluster.PassAsync(3000);
            Assert.Equal("101", await cluster.CallAsync(1, $"incr {key}"));
        });

    [Fact]
    public void A_SET_between_an_election_and_its_recovery_is_not_undone() => Run(Three, async (cluster, key) =>
        {
            await CrashWithOneVoteAsync(cluster, key);
            cluster.Fabric.Sent.Clear();
            cluster.Delay(1, IsProposal, 100, 2);
            var electing = cluster.CallAsync(1, $"incr {{{key}}}other");
            while (!cluster.Fabric.Sent.Exists(static sent => IsProposal(sent.Request)))
            {
                await cluster.PassAsync(10);
            }

            Assert.Equal(["OK", "1"], await Task.WhenAll(cluster.CallAsync(1, $"set {key} 100"), electing));
            Assert.Equal("100", await cluster.CallAsync(2, $"get {key}"));
        });

    [Fact]
    public void GETs_never_show_half_a_transaction() => Run(VotingWorld.Five, async (cluster, x) =>
        {
            var y = cluster.KeyOf(2, 3, 4);
            await cluster.ExecAsync(0, $"get {x}", $"incr {y}");
            cluster.Delay(0, IsStoreOfRound, 100, 3, 4);
            cluster.Cut(3, 2);
            var running = cluster.ExecAsync(0, $"incr {x}", $"incr {y}");
            await cluster.PassAsync(5);
            Assert.Equal("2", await cluster.CallAsync(1, $"get {x}"));
            Assert.False(running.IsCompleted);
            Assert.Equal("2", await cluster.CallAsync(3, $"get {y}"));
        });

    // The SET has notices at nodes 1 and 2, and only node 1 holds the key. Nodes 0 and 2 agree on the old value.
    [Fact]
    public void A_round_reads_only_at_the_owners_that_have_waited_for_a_SET() => Run(Three, async (cluster, key) =>
        {
            cluster.Link(1, 0).Rule = static _ => Passage.Refuse;
            cluster.Delay(1, IsPlainStore, 150, 2);
            cluster.Delay(0, static request => request is PeerRequest.ReadDigest or PeerRequest.ReadContainer, 100, 1);
            var setting = cluster.CallAsync(1, $"set {key} 100");
            await cluster.PassAsync(5);
            Assert.Equal(["101", "OK"], await Task.WhenAll(cluster.CallAsync(0, $"incr {key}"), setting));
        });

    [Fact]
    public void A_round_reads_at_all_owners_if_a_SET_asks_only_one() => Run(Three with { R = 1, W = 3 }, async (cluster, key) =>
        {
            cluster.Delay(1, IsPlainStore, 100, 0, 2);
            var setting = cluster.CallAsync(1, $"set {key} 100");
            await cluster.PassAsync(5);
            Assert.Equal(["101", "OK"], await Task.WhenAll(cluster.CallAsync(0, $"incr {key}"), setting));
        });

    [Fact]
    public void A_round_keeps_the_notices_of_a_SET_that_waits_for_slow_disks() => Run(Three, async (cluster, key) =>
        {
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var setting = cluster.CallAsync(0, $"set {key} 100");
            await cluster.PassAsync(5);
            var adding = cluster.CallAsync(0, $"incr {key}");
            await cluster.PassAsync(450);
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            Assert.Equal(["OK", "101"], await Task.WhenAll(setting, adding));
        });

    [Fact]
    public void An_MGET_does_not_show_a_later_SET_without_an_earlier_one() => Run(VotingWorld.Five, async (cluster, x) =>
        {
            var y = (Key)$"{{{x}}}y";
            await cluster.CallAsync(0, $"set {y} 1");
            cluster.Delay(4, request => request is PeerRequest.OfKey read && read.Key == y, 20, 0, 1, 2);
            var reading = cluster.CallAsync(4, $"mget {x} {y}");
            await cluster.PassAsync(5);
            await cluster.CallAsync(0, $"set {x} 2");
            await cluster.CallAsync(0, $"set {y} 2");
            Assert.Matches(@"^\[(1 1|2 1|2 2)\]$", await reading);
        });

    private static bool IsPlainStore(PeerRequest request) => request is PeerRequest.Store or PeerRequest.StorePlain;

    // Only node 2 votes for an increment.
    private static async Task CrashWithOneVoteAsync(TestCluster cluster, Key key)
    {
        cluster.Lose(0, VoteKind.Propose, 1);
        cluster.Link(0, 2).Rule = static _ => Passage.LoseReply;
        _ = cluster.CallAsync(0, $"incr {key}");
        await cluster.PassAsync(5);
        Assert.Equal([0, 2], cluster.Holders(key));
        cluster.Crash(0);
        cluster.Heal();
        cluster.Nodes[0].Clock.Ahead = TimeSpan.Zero;
    }

    // The key's value is 1.
    private static void Run(ClusterShape shape, Func<TestCluster, Key, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.CallAsync(0, $"incr {key}");
            await cluster.PassAsync(1000);
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(2);
            await scenario(cluster, key);
        });
}
