using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Three nodes, N = 3, R = W = 2: how rounds that begin together read the records of their keys.</summary>
public sealed class OpeningTests
{
    private const int Count = 20;

    [Fact]
    public void Rounds_that_begin_together_ask_each_other_owner_in_one_message() =>
        Run(
            async (cluster, keys) =>
            {
                Assert.Equal(Enumerable.Repeat("1", Count), await CountsAsync(cluster, keys));
                var asked = cluster.Fabric.Sent.FindAll(static sent => sent.Request.Digests().Any());
                Assert.Equal(
                    [cluster.Nodes[1].Id, cluster.Nodes[2].Id],
                    asked.Select(static sent => sent.To).OrderBy(static id => id.Value)
                );
                Assert.All(asked, sent => Assert.Equal(keys.Order(), sent.Request.Digests().Order()));
            }
        );

    [Fact]
    public void A_key_that_the_other_owners_have_changed_is_read_again_and_no_other_one() =>
        Run(
            async (cluster, keys) =>
            {
                cluster.Link(1, 0).Rule = cluster.Link(2, 0).Rule = static _ => Passage.Refuse; // no hints either
                Assert.Equal("1", await cluster.AskAsync(1, $"sadd {keys[3]} b"));
                cluster.Fabric.Sent.Clear();
                Assert.Equal(keys.Select(key => key == keys[3] ? "2" : "1"), await CountsAsync(cluster, keys));
                var asked = cluster.Fabric.Sent.SelectMany(static sent => sent.Request.Digests());
                Assert.All(keys.Except([keys[3]]), key => Assert.Equal(2, asked.Count(each => each == key))); // once at each other owner
            }
        );

    // Where three owners have to hold a key, a proposal cannot replace the read.
    [Theory]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.Overload)]
    [InlineData(Passage.BreakAfter)]
    public void Keys_are_read_one_by_one_if_their_message_gets_no_answer(Passage passage) =>
        Run(new ClusterShape(Members: 5, N: 5, R: 3, W: 3), async (cluster, keys) =>
        {
            for (var owner = 1; owner < 5; owner++)
            {
                cluster.Link(0, owner).Rule = request => request is PeerRequest.Many ? passage : Passage.Deliver;
            }

            var began = cluster.Time.GetTimestamp();
            Assert.Equal(Enumerable.Repeat("1", Count), await Task.WhenAll(keys.Select(key => cluster.AskAsync(0, $"sadd {key} b"))));
            var alone = cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.HoldKey>();
            Assert.Equal(keys.Order(), alone.Select(static hold => hold.Key).Distinct().Order());
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 100);
        });

    // A record that is lost has the digest of one that was never written.
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void An_owner_with_a_corrupt_record_does_not_confirm_that_the_key_is_absent(int loser) =>
        Run(
            async (cluster, _) =>
            {
                var key = cluster.KeyWhere(static owners => owners[0] == 0, "missed");
                var absent = 1 - loser;
                cluster.Part(absent);
                Assert.Equal("1", await cluster.AskAsync(2, $"sadd {key} a"));
                await cluster.Nodes[loser].Store.CorruptAsync(key);
                cluster.Heal();
                cluster.Part(2);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, $"spop {key}"));
            }
        );

    [Fact]
    public void Two_owners_do_not_decide_where_three_are_a_quorum() =>
        TestCluster.Run(new ClusterShape(Members: 5, N: 5, R: 3, W: 3), async cluster =>
        {
            var owners = cluster.OwnersOf("s");
            await cluster.AskAsync(owners[0], "sadd s a");
            await cluster.PassAsync(10);
            cluster.Fabric.Sent.Clear();
            Assert.Equal("1", await cluster.AskAsync(owners[0], "scard s"));
            Assert.Equal(2, cluster.Fabric.Sent.Sum(static sent => sent.Request.Digests().Count()));
        });

    [Fact]
    public void A_round_that_reads_a_key_in_a_moving_slot_writes_it_back_before_it_answers() =>
        TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners is [< 3, >= 3, >= 3]);
            var stays = cluster.OwnersOf(key)[0];
            Assert.Equal("1", await cluster.AskAsync(stays, $"incr {key}"));
            await cluster.PassAsync(10);
            cluster.FollowAll(cluster.Leaving(3, 4));
            cluster.Fabric.Sent.Clear();
            Assert.Equal("[1]", await cluster.ExecAsync(stays, $"get {key}"));
            Assert.Contains(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.Store store && store.Key == key);
        });

    // The node may have dropped its copy since then, and the other owner may not have heard of the change. With R = 3 each key
    // is read when the script asks for it, and not checked by the proposal.
    [Fact]
    public void A_round_does_not_use_a_key_that_it_reads_after_its_slot_has_changed() =>
        TestCluster.Run(new ClusterShape(Members: 4, R: 3), async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0 && owners.Contains(3));
            var unnamed = (Key)$"{{{key}}}unnamed";
            var leaving = cluster.Leaving(3);
            await cluster.PassAsync(1000);
            cluster.Fabric.Sent.Clear();
            cluster.Link(0, 1).Rule =
                cluster.Link(0, 2).Rule =
                cluster.Link(0, 3).Rule =
                    request =>
                    {
                        if (Reads(request, key) && cluster.Nodes[0].Engine.Snapshot.Epoch != leaving.Epoch)
                        {
                            cluster.Follow(leaving, [0]);
                        }

                        return Passage.Deliver;
                    };
            var script = Words.Of("eval", $"return redis.call('exists', '{unnamed}')", 1, key);
            Assert.Equal(Reply.Of(0), await cluster.Nodes[0].Engine.Commands.RunAsync(script));
            var later = cluster.Fabric.Sent.SkipWhile(sent => !Reads(sent.Request, unnamed)).ToList();
            Assert.Equal(leaving.Epoch, later.Last(sent => Reads(sent.Request, unnamed)).Epoch);
            Assert.All(later.Where(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Propose }), sent =>
                Assert.Equal(leaving.Epoch, sent.Epoch)
            );
        });

    [Fact]
    public void A_caller_whose_context_never_runs_again_holds_up_no_other_slot() =>
        Run(
            async (cluster, keys) =>
            {
                var own = SynchronizationContext.Current;
                SynchronizationContext.SetSynchronizationContext(new DeadContext());
                var stuck = cluster.AskAsync(0, $"scard {keys[0]}");
                SynchronizationContext.SetSynchronizationContext(own);
                var others = CountsAsync(cluster, keys[1..]);
                await cluster.PassAsync(100);
                Assert.Equal((false, true), (stuck.IsCompleted, others.IsCompleted));
            }
        );

    private static bool Reads(PeerRequest request, Key key) =>
        request.Digests().Contains(key)
        || ((request as PeerRequest.Many)?.Each ?? [request]).Any(each => each is PeerRequest.HoldKey hold && hold.Key == key);

    private static Task<string[]> CountsAsync(TestCluster cluster, Key[] keys) =>
        Task.WhenAll(Array.ConvertAll(keys, key => cluster.AskAsync(0, $"scard {key}")));

    // The keys hold sets of one member, and node 0 is their leader.
    private static void Run(Func<TestCluster, Key[], Task> scenario) => Run(new ClusterShape(), scenario);

    private static void Run(ClusterShape shape, Func<TestCluster, Key[], Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            var keys = Enumerable
                .Range(0, Count)
                .Select(index => cluster.KeyWhere(static owners => owners[0] == 0, $"s{index}-"))
                .ToArray();
            foreach (var key in keys)
            {
                Assert.Equal("1", await cluster.AskAsync(0, $"sadd {key} a"));
            }

            await cluster.PassAsync(10);
            cluster.Fabric.Sent.Clear();
            await scenario(cluster, keys);
        });

    private sealed class DeadContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) { }
    }
}
