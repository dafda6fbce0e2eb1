using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>
/// Jobs merge only without a majority (docs/protocols/fallback.md, rule 3). Nodes 1, 2 and 3 own the first key, and 4, 0 and 1 the second.
/// </summary>
public sealed class FallbackTests
{
    [Theory]
    [InlineData(1)] // with the leader
    [InlineData(3)] // with another owner
    [InlineData(4)] // without an owner
    public void The_smaller_side_writes_at_once_and_counts_its_fallbacks(int neighbour) =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(0, $"sadd {key} a");
                await cluster.CallAsync(0, $"set {{{key}}}gone v");
                await cluster.PassAsync(10);
                Assert.Equal(0, FallbacksOf(cluster));
                cluster.Part(0, neighbour);
                var began = cluster.Time.GetTimestamp();
                string[] requests =
                [
                    $"sadd {key} b",
                    $"hset {{{key}}}h f v",
                    $"del {{{key}}}gone",
                    $"mset {{{key}}}x 1 {{{key}}}y 2",
                    $"incr {{{key}}}n",
                ];
                var found = neighbour == 4 ? "0" : "1"; // only an owner has the key that is deleted
                Assert.Equal(["1", "1", found, "OK", "CLUSTERDOWN"], await Task.WhenAll(requests.Select(cluster.SessionAt(0).CallAsync)));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 50);
                Assert.Equal(4, FallbacksOf(cluster));

                Assert.Equal("1", await cluster.CallAsync(2, $"sadd {key} c"));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("[[a b c] [nil 1]]", await cluster.ExecAsync(2, $"smembers {key}", $"mget {{{key}}}gone {{{key}}}x"));
            }
        );

    [Fact]
    public void Commands_across_slots_run_in_steps_if_one_slot_has_no_majority() =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(0, $"mset {key} 0 {other} 0");
                await cluster.PassAsync(1000);
                cluster.Part(1, 4);
                Assert.Equal("OK", await cluster.CallAsync(4, $"mset {key} 1 {other} 2"));
                Assert.Equal("1", await cluster.CallAsync(4, $"copy {other} {key} replace"));
                Assert.Equal("[2 2]", await cluster.CallAsync(4, $"mget {key} {other}"));
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(4, $"rename {key} {other}"));
                Assert.Equal("2", await cluster.CallAsync(4, $"del {key} {other}"));
                Assert.Equal("1", await cluster.CallAsync(4, $"rpush {other} a"));
                Assert.Equal($"[{other} [a]]", await cluster.CallAsync(4, $"lmpop 2 {other} {key} left"));
            }
        );

    [Fact]
    public void A_leader_that_is_cut_off_from_the_other_owners_causes_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a");
                await cluster.PassAsync(1000);
                cluster.Cut(1, 2);
                cluster.Cut(1, 3);
                Assert.Equal(("1", 0L), (await cluster.CallAsync(4, $"srem {key} a"), FallbacksOf(cluster)));
            }
        );

    [Fact]
    public void An_atomic_operation_goes_on_to_an_owner_that_reaches_a_majority() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Cut(1, 2);
                cluster.Cut(1, 3);
                Assert.Equal("1", await cluster.CallAsync(4, $"incr {key}"));
            }
        );

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_hub_that_is_cut_off_from_some_owners_splits_no_command(int leader) =>
        Run(
            async (cluster, _, other) =>
            {
                var key = cluster.KeyOf(leader, 2, 3);
                cluster.Cut(0, 2);
                cluster.Cut(0, 3);
                foreach (var link in (Link[])[cluster.Link(0, 2), cluster.Link(0, 3)])
                {
                    link.Rule = _ =>
                    {
                        link.HasRefused = true; // as a real link, whichever request was refused
                        return Passage.Refuse;
                    };
                }

                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(4, $"mset {key} 1 {other} 1"));
                cluster.Heal();
                Assert.Equal("[nil nil]", await cluster.CallAsync(4, $"mget {key} {other}"));
            }
        );

    [Fact]
    public void A_leader_that_is_slow_to_yield_causes_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Isolate(1);
                await cluster.CallAsync(4, $"sadd {key} a");
                cluster.Heal();
                cluster.Link(1, 2).Delay = cluster.Link(1, 3).Delay = static () => TimeSpan.FromMilliseconds(5);
                cluster.Lose(1, VoteKind.Yield, 2, 3);
                Assert.Equal(("1", 0L), (await cluster.CallAsync(1, $"srem {key} a"), FallbacksOf(cluster)));
            }
        );

    [Theory]
    [InlineData(false, 2050)]
    [InlineData(true, 3400)] // membership suspects the other side too
    public void Until_silent_owners_are_declared_dead_a_write_ends_as_unknown_in_time(bool isNoticed, int millisecondsMax) =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            await cluster.CallAsync(1, $"sadd {key} a");
            await cluster.PassAsync(1000);
            foreach (var owner in (int[])[2, 3])
            {
                cluster.Cut(1, owner, Passage.LoseRequest);
                cluster.Link(1, owner).Believed = Toystore.Node.Peers.PeerState.Suspect;
                cluster.Link(1, owner).IsSilent = isNoticed;
            }

            var began = cluster.Time.GetTimestamp();
            Assert.Equal("UNKNOWN", await cluster.CallAsync(1, $"sadd {key} b"));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, millisecondsMax);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Writes_that_merge_use_a_stand_in_while_one_owner_is_down_and_another_is_full(int full) =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a");
                await cluster.PassAsync(1000);
                cluster.Part(3);
                cluster.Nodes[full].Store.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
                cluster.Nodes[full].Store.Writable = StoreWrite.Full;
                foreach (var member in (string[])["b", "c", "d"])
                {
                    Assert.Equal("1", await cluster.CallAsync(4, $"sadd {key} {member}"));
                }

                Assert.Equal("OK", await cluster.CallAsync(4, $"mset {{{key}}}x 1 {other} 2"));
                Assert.Equal("OOM", await cluster.CallAsync(4, $"incr {{{key}}}n"));
            }
        );

    [Fact]
    public void Owners_that_are_busy_cause_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Link(4, 1).Rule = cluster.Link(4, 2).Rule = cluster.Link(4, 3).Rule = static _ => Passage.Overload;
                Assert.Equal(("TRYAGAIN", 0L), (await cluster.CallAsync(4, $"sadd {key} a"), FallbacksOf(cluster)));
            }
        );

    [Fact]
    public void A_slot_falls_back_while_its_interrupted_transaction_cannot_be_recovered() =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(0, $"mset {key} 0 {other} 0");
                cluster.Lose(0, VoteKind.Store, 1, 2, 3, 4);
                var interrupted = cluster.CallAsync(0, $"mset {key} 1 {other} 1");
                await cluster.PassAsync(50);
                cluster.Part(0, 4);
                await interrupted;
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(3, $"incr {{{key}}}n"));
                Assert.Equal(("1", 1L), (await cluster.CallAsync(3, $"sadd {{{key}}}s a"), FallbacksOf(cluster)));
                Assert.Equal(["OK", "2"], [await cluster.CallAsync(3, $"set {key} 2"), await cluster.CallAsync(3, $"get {key}")]);
            }
        );

    [Fact]
    public void Fallbacks_at_the_hub_do_not_wait_for_its_attempts_to_recover_their_slots() =>
        Run(
            async (cluster, key, _) =>
            {
                var blocked = Enumerable
                    .Range(0, 6)
                    .Select(index => cluster.KeyWhere(static owners => owners is [0, 4, _], $"b{index}-"))
                    .ToList();
                var request = $"mset {key} 0 {string.Join(' ', blocked.Select(static each => $"{each} 0"))}";
                await cluster.CallAsync(0, request);
                cluster.Lose(0, VoteKind.Store, 1, 2, 3, 4);
                var interrupted = cluster.CallAsync(0, request);
                await cluster.PassAsync(50);
                cluster.Heal();
                cluster.Part(0, 4);
                await interrupted;
                cluster.Link(4, 0).Delay = static () => TimeSpan.FromMilliseconds(5);

                var began = cluster.Time.GetTimestamp();
                var adding = Task.WhenAll(blocked.Skip(1).Select(each => cluster.CallAsync(4, $"sadd {{{each}}}s a")));
                while (!adding.IsCompleted && cluster.Time.GetElapsedTime(began).TotalMilliseconds < 500)
                {
                    Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(0, $"incr {blocked[0]}"));
                    await cluster.PassAsync(1);
                }

                Assert.True(adding.IsCompleted);
                Assert.All(await adding, static reply => Assert.Equal("1", reply));
            }
        );

    [Fact]
    public void Reads_go_on_while_no_disk_takes_a_promise() =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a");
                await cluster.PassAsync(1000);
                foreach (var node in cluster.Nodes)
                {
                    node.Store.Rule = static _ => StoreWrite.ReadOnly;
                    node.Store.Writable = StoreWrite.ReadOnly;
                }

                Assert.Equal(
                    ["[a]", "0"],
                    [await cluster.CallAsync(4, $"sunion {key} {other}"), await cluster.CallAsync(4, $"scard {other}")]
                );
            }
        );

    [Fact]
    public void A_fallback_whose_reply_is_lost_is_not_run_again() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Part(0, 1);
                cluster.Link(0, 1).Rule = static request =>
                    request is PeerRequest.RunJobs jobs && Toystore.Node.Jobs.JobCodec.DecodeJobs(jobs.Jobs)!.IsToFallback
                        ? Passage.BreakAfter
                        : Passage.Deliver;
                Assert.Equal("UNKNOWN", await cluster.CallAsync(0, $"rpush {key} a"));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("[a]", await cluster.CallAsync(0, $"lrange {key} 0 -1"));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_cluster_that_refuses_gives_Redis_clients_no_fallbacks_and_no_stale_reads(int neighbour) =>
        RunWith(WithoutMajority.Refuse, async (cluster, key, other) =>
        {
            await cluster.CallAsync(0, $"sadd {key} a");
            await cluster.PassAsync(10);
            cluster.Part(0, neighbour);
            string[] requests = [$"sadd {key} b", $"smembers {key}", $"get {key}", $"set {key} v", $"del {key}", $"mset {key} 1 {other} 1"];
            Assert.All(await Task.WhenAll(requests.Select(cluster.SessionAt(0).CallAsync)), static reply =>
                Assert.Equal("CLUSTERDOWN", reply)
            );
            Assert.Equal(("nil", 0L), (await cluster.CallAsync(0, $"get {other}"), FallbacksOf(cluster)));
            Assert.IsType<ElementWriteOutcome.Done>(await cluster[0].RemoveElementsAsync(key, ["a"u8.ToArray()]));
        });

    [Fact]
    public void A_rival_that_overtakes_a_recovery_causes_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                var reply = await WithRivalAsync(cluster, () => cluster.CallAsync(1, $"sadd {key} a"));
                Assert.Equal(("1", 0L), (reply, FallbacksOf(cluster)));
            }
        );

    [Fact]
    public void A_conditional_write_that_a_rival_overtakes_is_not_refused_for_lack_of_owners() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(1, $"incr {key}");
                await cluster.PassAsync(1000);
                var unchanged = new WriteOptions
                {
                    Precondition = new Precondition.Unchanged(TestCluster.ContextOf(await cluster[1].GetAsync(key))),
                };
                Assert.IsType<WriteOutcome.Done>(
                    await WithRivalAsync(cluster, async () => await cluster[1].PutAsync(key, TestCluster.Value("2"), unchanged))
                );
            }
        );

    [Fact]
    public void A_busy_owner_causes_no_fallback_while_another_is_being_refilled() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.PassAsync(15_000);
                cluster.Crash(3);
                cluster.Lose(3, VoteKind.Copy, 1, 2);
                await cluster.StartWithAsync(3, disk: null);
                await cluster.PassAsync(1000);
                cluster.Link(1, 2).Rule = static request => request is PeerRequest.Votes ? Passage.Overload : Passage.Deliver;
                var adding = cluster.CallAsync(1, $"sadd {key} a");
                await cluster.PassAsync(100);
                Assert.False(adding.IsCompleted);
                cluster.Heal();
                Assert.Equal(("1", 0L), (await adding, FallbacksOf(cluster)));
            }
        );

    // Has nodes 2 and 3 promise a higher ballot while their disks write node 1's next proposal.
    private static async Task<T> WithRivalAsync<T>(TestCluster cluster, Func<Task<T>> request)
    {
        var owners = cluster.Nodes[2..4];
        var rival = cluster.Nodes[0];
        cluster.Delay(1, HoldWorld.IsProposal, 20, 2, 3);
        var running = request();
        await cluster.PassAsync(10);
        owners.ForEach(static owner => owner.Store.HoldWrites());
        await cluster.PassAsync(20);

        var sent = cluster.Fabric.Sent.FindLast(static each =>
            each.Request is PeerRequest.Votes { Kind: VoteKind.Propose, Each.Length: 1 }
        );
        var proposed = ((PeerRequest.Votes)sent.Request).Each[0];
        var higher = new SlotVote(proposed.Vote.Ballot with { Number = proposed.Vote.Ballot.Number + 1 }, 0, null);
        var promise = new PeerRequest.Votes(
            VoteKind.Promise,
            rival.Id,
            [new SlotQuestion(proposed.Slot, higher) { Terms = new() { Released = cluster.Nodes[1].Id } }]
        );
        var deadline = Deadline.After(TimeSpan.FromSeconds(2), rival.Clock);
        var promising = owners.ConvertAll(owner =>
            rival.Network.CallAsync(owner.Id, sent.Epoch, promise, deadline, CancellationToken.None).AsTask()
        );
        await cluster.PassAsync(10);
        Assert.False(running.IsCompleted);
        owners.ForEach(static owner => owner.Store.ReleaseWrites());
        foreach (var answer in promising)
        {
            Assert.Equal(VoteVerdict.Yes, Assert.IsType<PeerReply.Votes>(await answer).Each[0].Verdict);
        }

        return await running;
    }

    private static long FallbacksOf(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

    private static void Run(Func<TestCluster, Key, Key, Task> scenario) => RunWith(WithoutMajority.Merge, scenario);

    private static void RunWith(WithoutMajority setting, Func<TestCluster, Key, Key, Task> scenario) =>
        TestCluster.Run(
            VotingWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.All, setting),
                Set = static options => options.StaleReads = true,
            },
            cluster => scenario(cluster, cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 0, 1))
        );
}
