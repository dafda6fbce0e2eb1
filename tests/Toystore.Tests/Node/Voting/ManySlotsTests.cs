using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>The cost of work in many slots, at three nodes with <c>fsync</c>. Node 0 is the hub.</summary>
public sealed class ManySlotsTests
{
    private const string SetAll = "for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1]) end return #KEYS";

    // The life of a job in a queue such as BullMQ. The scripts name the queue's keys, but not the job's.
    private static readonly string[] StepsOfJob =
    [
        "local id = redis.call('incr', KEYS[1]) redis.call('hset', ARGV[1] .. id, 'data', 1) return redis.call('lpush', KEYS[2], id)",
        "local id = redis.call('rpoplpush', KEYS[2], KEYS[3]) return redis.call('hincrby', ARGV[1] .. id, 'attempts', 1)",
        "local id = redis.call('rpop', KEYS[3]) return redis.call('del', ARGV[1] .. id)",
    ];

    [Theory]
    [InlineData(SetAll, true)]
    [InlineData("for _, key in ipairs(ARGV) do redis.call('hset', key, 'field', 1) end return #ARGV", false)]
    public void A_script_that_writes_to_1000_unused_slots_costs_at_most_100_syncs_and_200_calls(string script, bool namesKeys) =>
        Run(async cluster =>
        {
            var cost = await CostOfAsync(cluster, async () =>
                Assert.Equal("1000", await EvalAsync(cluster, script, namesKeys ? Keys(1000) : [], namesKeys ? ["1"] : Keys(1000)))
            );
            Assert.InRange(cost.Syncs, 1, 100);
            Assert.InRange(cost.Calls, 1, 200);
            Assert.InRange(Sent(cluster, VoteKind.Lend).Sum(static loan => loan.Each.Length), 1, 1000);
        });

    [Fact]
    public void A_script_that_moves_1000_due_jobs_costs_at_most_100_syncs_and_200_calls() =>
        Run(async cluster =>
        {
            const string Move = """
                for _, job in ipairs(redis.call('spop', KEYS[1], 1000)) do
                    if redis.call('hget', job, 'delay') ~= '0' then
                        redis.call('hset', job, 'delay', 0)
                        redis.call('rpush', KEYS[2], job)
                    end
                end
                return redis.call('llen', KEYS[2])
                """;
            await Task.WhenAll(Keys(1000).Select(key => cluster.AskAsync(2, $"hset {key} delay 5")));
            await cluster.AskAsync(2, $"sadd due {string.Join(' ', Keys(1000))}");
            var cost = await CostOfAsync(cluster, async () => Assert.Equal("1000", await EvalAsync(cluster, Move, ["due", "waiting"])));
            Assert.InRange(cost.Syncs, 1, 100);
            Assert.InRange(cost.Calls, 1, 200);
        });

    [Fact]
    public void A_wrong_guess_in_a_slot_without_a_quorum_does_not_fail_a_script() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var first = cluster.KeyOf(0, 1, 2);
            var second = cluster.KeyOf(1, 0, 2);
            var lost = cluster.KeyOf(2, 3, 4);
            await cluster.AskAsync(0, $"incr {first}");
            await cluster.AskAsync(0, $"incr {second}");
            await cluster.StopAsync(3);
            await cluster.StopAsync(4);
            const string Script = """
                local function get(key) return redis.call('get', key) or error(redis.call('get', ARGV[3])) end
                return get(ARGV[1]) + get(ARGV[2])
                """;
            Assert.Equal("2", await EvalAsync(cluster, Script, [], $"{first}", $"{second}", $"{lost}"));
            Assert.Equal("CLUSTERDOWN", await EvalAsync(cluster, Script, [], $"{first}", $"{lost}", $"{lost}"));
        });

    [Fact]
    [Slow]
    public void After_1000_jobs_a_queue_without_a_hash_tag_costs_at_most_twice_the_syncs_of_one_with_a_tag() =>
        Run(async cluster =>
        {
            await RunJobsAsync(cluster, "{bull}:", 10);
            var tagged = await CostOfAsync(cluster, () => RunJobsAsync(cluster, "{bull}:", 100));
            await RunJobsAsync(cluster, "bull:", 1000);
            var spread = await CostOfAsync(cluster, () => RunJobsAsync(cluster, "bull:", 100));
            Assert.InRange(spread.Syncs, 1, 2 * tagged.Syncs);
            Assert.Empty(Sent(cluster, VoteKind.Promise));
            Assert.Empty(Sent(cluster, VoteKind.Lend));
        });

    [Fact]
    public void A_leader_that_keeps_meeting_new_slots_takes_the_ballots_of_all_its_slots_and_no_others() =>
        Run(async cluster =>
        {
            var keys = KeysLedBy(cluster, 1, 400);
            await IncrementInTurnAsync(cluster, keys[..256]);
            Assert.InRange(Sent(cluster, VoteKind.Promise).Count(), 2 * 256, 2 * (256 + 12));
            var promised = Sent(cluster, VoteKind.Promise).SelectMany(static votes => votes.Each);
            var ring = cluster.Nodes[1].Engine.Snapshot.Ring;
            Assert.Equal([cluster.Nodes[1].Id], promised.Select(each => ring.Owners(each.Slot)[0]).Distinct());

            cluster.Fabric.Sent.Clear();
            await IncrementInTurnAsync(cluster, keys[256..]);
            Assert.Empty(Sent(cluster, VoteKind.Promise));
        });

    [Fact]
    public void A_leader_that_takes_ballots_ahead_leaves_the_hub_its_slots() =>
        Run(async cluster =>
        {
            var keys = KeysLedBy(cluster, 1, 258);
            await EvalAsync(cluster, SetAll, keys[..2], "1");
            await IncrementInTurnAsync(cluster, keys[2..]);
            cluster.Fabric.Sent.Clear();
            Assert.Equal("2", await EvalAsync(cluster, SetAll, keys[..2], "2"));
            Assert.Empty(Sent(cluster, VoteKind.Lend));
        });

    [Fact]
    public void A_ballot_that_is_taken_ahead_completes_the_last_leaders_operation() =>
        TestCluster.Run(Three with { Seams = static seams => seams with { BallotsAhead = new() { Threshold = 1 } } }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners is [1, 2, 0]);
            await IncrementInTurnAsync(cluster, [$"{key}"]);
            cluster.Lose(1, VoteKind.Store, 0, 2);
            _ = cluster.AskAsync(1, $"incr {key}");
            await cluster.PassAsync(50);
            cluster.Crash(1);
            await cluster.AskAsync(2, $"incr {cluster.KeyOf(2, 0, 1)}");
            await cluster.PassAsync(100);
            Assert.Equal("2", await cluster.ReadAsync(2, key));
        });

    [Fact]
    public void Slots_that_wait_for_one_of_eight_elections_share_the_next() =>
        Run(async cluster =>
        {
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var replies = new List<Task<string>>();
            foreach (var key in KeysLedBy(cluster, 1, 60))
            {
                replies.Add(cluster.AskAsync(1, $"incr {key}"));
                await cluster.PassAsync(1);
            }

            Assert.Equal(2 * 8, Sent(cluster, VoteKind.Promise).Count());
            cluster.Fabric.Sent.Clear();
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            Assert.Equal(Enumerable.Repeat("1", 60), await Task.WhenAll(replies));
            Assert.Equal([52, 52], Sent(cluster, VoteKind.Promise).Select(static votes => votes.Each.Length));
        });

    [Fact]
    [Slow]
    public void Idle_ballots_cost_no_messages_and_no_writes() =>
        Run(async cluster =>
        {
            await BorrowAllAsync(cluster);
            cluster.Fabric.Sent.Clear();
            cluster.Nodes.ForEach(static node => node.Store.Asked.Clear());
            await cluster.PassAsync(12 * 60_000); // the hub returns the slots meanwhile
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Votes);
            var changes = cluster.Nodes.SelectMany(static node => node.Store.Asked).SelectMany(static each => each.Batch.Changes.ToArray());
            Assert.DoesNotContain(changes, static change => change.Key.Area == StoreArea.Votes);
        });

    [Theory]
    [InlineData(0, 100)]
    [InlineData(1, 1600)]
    public void A_long_round_in_a_slot_that_the_hub_wants_ahead_fails_no_other_job(int leader, int millisecondsMax) =>
        Run(async cluster =>
        {
            var keys = Keys(280);
            var busy = Keys(1000)[280..].Where(key => cluster.OwnersOf(key)[0] == leader).MinBy(static key => Slot.Of(key).Index)!;
            cluster.Link(leader, 2).Rule = request =>
                request is PeerRequest.Votes { Kind: VoteKind.Store, Each: [var only] } && only.Slot == Slot.Of(busy)
                    ? Passage.LoseRequest
                    : Passage.Deliver;
            var options = new WriteOptions
            {
                Precondition = new Precondition.Absent(),
                W = 3,
                Timeout = TimeSpan.FromSeconds(20),
            };
            var slow = cluster[leader].PutAsync(busy, TestCluster.Value("v"), options).AsTask();
            await cluster.PassAsync(10);

            var start = cluster.Time.GetTimestamp();
            foreach (var some in keys.Chunk(8))
            {
                Assert.Equal("8", await EvalAsync(cluster, SetAll, some, "1"));
                await cluster.PassAsync(1);
            }

            Assert.InRange(cluster.Time.GetElapsedTime(start).TotalMilliseconds, 0, millisecondsMax);
            Assert.False(slow.IsCompleted);
        });

    [Fact]
    public void Borrowing_a_returned_slot_again_is_no_takeover() =>
        Run(async cluster =>
        {
            await EvalAsync(cluster, SetAll, Keys(10), "1");
            await cluster.PassAsync(12 * 60_000);
            cluster.Fabric.Sent.Clear();
            await EvalAsync(cluster, SetAll, Keys(10), "2");
            Assert.NotEmpty(Sent(cluster, VoteKind.Promise));
            var events = cluster.Nodes.SelectMany(static node => node.Log.Collector.GetSnapshot());
            Assert.DoesNotContain(events, static each => each.Id.Name == "TookOver");
        });

    [Theory]
    [Slow]
    [InlineData(Passage.Refuse)]
    [InlineData(Passage.LoseRequest)]
    public void A_hub_with_all_ballots_is_replaced_within_two_seconds(Passage failure) =>
        Run(async cluster =>
        {
            await BorrowAllAsync(cluster);
            await RunJobsAsync(cluster, "bull:", 1);
            cluster.Isolate(0, failure);
            cluster.Fabric.Sent.Clear();
            var start = cluster.Time.GetTimestamp();
            await RunJobsAsync(cluster, "bull:", 1);
            Assert.InRange(cluster.Time.GetElapsedTime(start).TotalSeconds, 0, 2);
            Assert.InRange(Sent(cluster, VoteKind.Promise).Sum(static votes => votes.Each.Length), 1, 256); // only the slots in use
        });

    [Fact]
    public void An_interrupted_proposal_for_1000_slots_is_recovered_in_few_elections() =>
        Run(async cluster =>
        {
            var keys = Keys(1000);
            await EvalAsync(cluster, SetAll, keys, "old");
            cluster.Lose(0, VoteKind.Store, 1, 2);
            _ = cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of(["eval", SetAll, "1000", .. keys, "new"]).Kept()).AsTask();
            await cluster.PassAsync(50);
            cluster.Crash(0);
            cluster.Fabric.Sent.Clear();
            await cluster.PassAsync(2000);
            Assert.InRange(Sent(cluster, VoteKind.Promise).Count(), 1, 100);
            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.RunJobs), 0, 2 * 256);
            Assert.Equal(["new"], (await Task.WhenAll(keys.Select(key => cluster.ReadAsync(1, key)))).Distinct());
        });

    private static ClusterShape Three => new();

    private static void Run(Func<TestCluster, Task> scenario) => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PassAsync(1000);
            await scenario(cluster);
        });

    // Returns keys of different slots.
    private static string[] Keys(int count) =>
        [.. Enumerable.Range(0, int.MaxValue).Select(static number => $"key{number}").DistinctBy(static key => Slot.Of(key)).Take(count)];

    private static string[] KeysLedBy(TestCluster cluster, int node, int count) =>
        [.. Keys(5 * count).Where(key => cluster.OwnersOf(key)[0] == node).Take(count)];

    private static IEnumerable<PeerRequest.Votes> Sent(TestCluster cluster, VoteKind kind) =>
        cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.Votes>().Where(votes => votes.Kind == kind);

    private static async Task<string> EvalAsync(TestCluster cluster, string script, string[] keys, params string[] arguments) =>
        Asking.Text(
            await cluster.Nodes[2].Engine.Commands.RunAsync(Words.Of(["eval", script, $"{keys.Length}", .. keys, .. arguments]).Kept())
        );

    private static async Task IncrementInTurnAsync(TestCluster cluster, string[] keys)
    {
        foreach (var key in keys)
        {
            Assert.Equal("1", await cluster.AskAsync(1, $"incr {key}"));
        }

        await cluster.PassAsync(1000);
    }

    private static async Task RunJobsAsync(TestCluster cluster, string prefix, int count)
    {
        foreach (var script in Enumerable.Repeat(StepsOfJob, count).SelectMany(static steps => steps))
        {
            Assert.Equal("1", await EvalAsync(cluster, script, [$"{prefix}id", $"{prefix}wait", $"{prefix}active"], prefix));
        }
    }

    private static async Task BorrowAllAsync(TestCluster cluster)
    {
        foreach (var keys in Keys(256).Chunk(16))
        {
            await EvalAsync(cluster, SetAll, keys, "1");
        }

        await cluster.PassAsync(1000);
        var promised = Sent(cluster, VoteKind.Promise).SelectMany(static votes => votes.Each);
        Assert.Equal(Slot.Count, promised.DistinctBy(static each => each.Slot).Count());
    }

    // Counts what all nodes do for some work, and in the second after it. A disk takes a millisecond for all the writes that wait, and
    // they share a sync as in the real store.
    private static async Task<(int Syncs, int Calls)> CostOfAsync(TestCluster cluster, Func<Task> work)
    {
        await cluster.PassAsync(1000);
        cluster.Fabric.Sent.Clear();
        var stores = cluster.Nodes.ConvertAll(static node => node.Store);
        stores.ForEach(static store => store.Asked.Clear());
        stores.ForEach(static store => store.HoldWrites());
        var syncs = 0;
        var working = WorkAndRestAsync();
        while (!working.IsCompleted)
        {
            await cluster.PassAsync(1);
            foreach (var store in stores)
            {
                var waiting = store.Asked.Count;
                syncs += store.Asked.Exists(static write => write.Durability == Durability.Fsync) ? 1 : 0;
                store.Asked.Clear();
                store.ReleaseWrites(waiting);
            }
        }

        stores.ForEach(static store => store.ReleaseWrites());
        await working;
        return (syncs, cluster.Fabric.Sent.Count);

        async Task WorkAndRestAsync()
        {
            await work();
            await cluster.PassAsync(1000);
        }
    }
}
