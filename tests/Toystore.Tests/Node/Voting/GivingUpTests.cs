using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Node 0 cannot do its work. It is the hub, and the usual leader of the keys.</summary>
public sealed class GivingUpTests
{
    private const int UntilSurveyed = 2500;
    private const int UntilSound = 12_000;

    [Theory]
    [InlineData(3, StoreWrite.Full)]
    [InlineData(3, StoreWrite.ReadOnly)]
    [InlineData(3, StoreWrite.Failed)]
    [InlineData(5, StoreWrite.Full)]
    [InlineData(5, StoreWrite.ReadOnly)]
    internal void Every_node_serves_everything_while_one_disk_refuses_writes(int members, StoreWrite disk) =>
        Run(members, async (cluster, work) =>
        {
            SetDisk(cluster, disk, 0);
            await work.RunAsync();
            await work.RunWithSameLeadersAsync();
            Assert.DoesNotContain(0, await work.LeadersAsync());
            SetDisk(cluster, StoreWrite.Done, 0);
            await work.RunUntilRolesAreBackAsync();
        });

    [Theory]
    [InlineData(Passage.Refuse)]
    [InlineData(Passage.LoseRequest)]
    public void Every_node_serves_everything_while_the_leader_reaches_most_members_but_no_other_owner(Passage passage) =>
        Run(5, async (cluster, work) =>
        {
            CutOff(cluster, passage, 1, 2);
            await cluster.PassAsync(UntilSurveyed);
            await work.RunAsync();
            await work.RunWithSameLeadersAsync();
            cluster.Heal();
            await work.RunUntilRolesAreBackAsync();
        });

    // Node 0 reaches node 1. But it needs node 2 too, since it cannot store its own promise.
    [Theory]
    [InlineData(5, StoreWrite.Full, Passage.Refuse)]
    [InlineData(5, StoreWrite.ReadOnly, Passage.LoseRequest)]
    [InlineData(5, StoreWrite.Failed, Passage.Refuse)]
    [InlineData(3, StoreWrite.Failed, Passage.LoseRequest)]
    internal void The_next_owner_lends_a_slot_if_the_first_has_a_bad_disk_and_one_cut_link(int members, StoreWrite disk, Passage passage) =>
        TestCluster.Run(VotingWorld.Five with { Members = members }, async cluster =>
        {
            var a = cluster.KeyOf(0, 1, 2);
            var b = cluster.KeyOf(1, 0, 2);
            cluster.Nodes[0].Store.Writable = disk;
            cluster.Nodes[0].Store.Rule = _ => disk; // even the reserve is used up
            CutOff(cluster, passage, 2);
            Assert.Equal("1", await cluster.AskAsync(1, $"incr {b}"));
            await cluster.PassAsync(UntilSurveyed);
            Assert.Equal("[1 2]", await cluster.ExecAsync(1, $"incr {a}", $"incr {b}"));
        });

    // Node 0's promises do not count until both other owners have answered its refill.
    [Theory]
    [InlineData(3, Passage.Refuse)]
    [InlineData(5, Passage.Refuse)]
    [InlineData(5, Passage.LoseRequest)]
    public void Every_node_serves_everything_while_the_leader_has_a_new_disk_and_one_cut_link(int members, Passage passage) =>
        Run(members, async (cluster, work) =>
        {
            await cluster.StopAsync(0);
            cluster.Cut(0, 2);
            await cluster.StartWithAsync(0, disk: null);
            CutOff(cluster, passage, 2);
            await cluster.PassAsync(UntilSound);
            await work.RunAsync();
            await work.RunWithSameLeadersAsync();
            cluster.Heal();
            await cluster.PassAsync(UntilSound);
            await work.RunUntilRolesAreBackAsync();
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Removals_run_when_no_disk_has_room_and_one_link_is_cut(int members) => Run(members, async (cluster, work) =>
        {
            var a = cluster.KeyOf(1, 0, 2);
            var b = $"{work.B}full";
            await cluster.ExecAsync(0, $"rpush {a} x x x x x x x x x x", $"rpush {b} y y y y y");
            await cluster.PassAsync(10);
            SetDisk(cluster, StoreWrite.Full, Enumerable.Range(0, members));
            CutOff(cluster, Passage.Refuse, 2);
            await cluster.PassAsync(UntilSurveyed);
            for (var node = 0; node < members; node++)
            {
                Assert.Equal("[x y]", await cluster.ExecAsync(node, $"lpop {a}", $"lpop {b}"));
                cluster.Fabric.Sent.Clear();
                Assert.Equal("x", await cluster.AskAsync(node, $"lpop {a}"));
                AssertNoRoleHasMoved(cluster);
            }
        });

    [Fact]
    public void The_next_hub_of_last_resort_is_asked_if_the_first_has_refused_and_then_cannot_be_reached() =>
        Run(3, async (cluster, work) =>
        {
            await cluster.ExecAsync(0, $"rpush {work.A}list x", $"rpush {work.B}list y");
            await cluster.PassAsync(10);
            SetDisk(cluster, StoreWrite.Full, 0, 1, 2);
            var asked = 0;
            cluster.Link(2, 0).Rule = request =>
            {
                asked += request is PeerRequest.ToLeader { Role: LeaderRole.Borrower } ? 1 : 0;
                return asked > 1 ? Passage.Refuse : Passage.Deliver;
            };
            Assert.Equal("[x y]", await cluster.ExecAsync(2, $"lpop {work.A}list", $"lpop {work.B}list"));
            Assert.True(asked > 1);
        });

    [Fact]
    public void No_stand_in_takes_the_place_of_a_last_resort_that_cannot_be_reached() => Run(5, async (cluster, work) =>
        {
            SetDisk(cluster, StoreWrite.Full, 0, 1, 2);
            cluster.Crash(2);
            var asked = 0;
            cluster.Link(3, 0).Rule = request =>
            {
                asked += request is PeerRequest.RunJobs ? 1 : 0;
                return asked > 1 ? Passage.Refuse : Passage.Deliver;
            };
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(3, $"sadd {work.Own}set member"));
            Assert.True(asked > 1);
        });

    [Theory]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 2)]
    public void A_full_owner_leads_while_the_two_others_cannot_reach_each_other(int members, int full) =>
        Run(members, async (cluster, work) =>
        {
            var one = (full + 1) % 3;
            var other = (full + 2) % 3;
            SetDisk(cluster, StoreWrite.Full, full);
            cluster.Cut(one, other, Passage.LoseRequest);
            cluster.Link(one, other).Believed = cluster.Link(other, one).Believed = PeerState.Suspect;
            await cluster.PassAsync(2 * UntilSurveyed);
            await work.RunAsync();
            await work.RunWithSameLeadersAsync();
            Assert.Equal(full, await cluster.LeaderOfAsync((Key)work.Own));
            for (var node = 0; node < members; node++)
            {
                var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
                Assert.IsType<WriteOutcome.Done>(
                    await cluster[node].PutAsync((Key)$"{work.Own}plain", TestCluster.Value($"{node}"), lastWrite)
                );
                Assert.Equal($"{node}", await cluster.AskAsync(full, $"get {work.Own}plain"));
            }

            cluster.Heal();
            SetDisk(cluster, StoreWrite.Done, full);
            await cluster.PassAsync(UntilSurveyed);
            await work.RunUntilRolesAreBackAsync();
        });

    [Theory]
    [InlineData(StoreWrite.Full, "OOM")]
    [InlineData(StoreWrite.ReadOnly, "READONLY")]
    internal void Reads_succeed_although_the_writes_in_their_batch_cannot_be_stored(StoreWrite disks, string error) =>
        Run(3, async (cluster, work) =>
        {
            await cluster.AskAsync(0, $"hset {work.Own}hash field value");
            await cluster.PassAsync(10);
            SetDisk(cluster, disks, 1, 2);
            string[] requests = [$"hget {work.Own}hash field", $"incr {work.Own}count", $"hget {work.Own}hash field"];
            for (var turn = 0; turn < 2; turn++)
            {
                var replies = await Task.WhenAll(requests.Concat(requests).Select(request => cluster.AskAsync(1, request)));
                Assert.Equal(["value", error, "value", "value", error, "value"], replies);
            }
        });

    [Fact]
    public void Two_full_owners_run_removals_while_the_third_is_cut_off_from_both() => Run(5, async (cluster, _) =>
        {
            var a = cluster.KeyOf(0, 1, 2);
            var b = cluster.KeyOf(1, 0, 2);
            await cluster.AskAsync(0, $"rpush {a} x");
            await cluster.AskAsync(1, $"rpush {b} y");
            await cluster.PassAsync(10);
            SetDisk(cluster, StoreWrite.Full, 1, 2);
            CutOff(cluster, Passage.Refuse, 1, 2);
            await cluster.PassAsync(UntilSurveyed);
            Assert.Equal("[x y]", await cluster.ExecAsync(3, $"lpop {a}", $"lpop {b}"));
        });

    [Theory]
    [InlineData(StoreWrite.Full)]
    [InlineData(StoreWrite.ReadOnly)]
    internal void Updates_go_on_although_no_command_has_moved_their_slot(StoreWrite disk) => Run(3, async (cluster, work) =>
        {
            SetDisk(cluster, disk, 0);
            foreach (var key in (Key[])[(Key)work.A, (Key)work.Own])
            {
                for (var node = 0; node < 3; node++)
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[node].UpdateAsync(key, new Update.Add(1)));
                }

                Assert.Equal("3", await cluster.ReadAsync(1, key));
            }
        });

    [Fact]
    public void The_hub_keeps_its_role_if_nobody_reaches_the_missing_owners() => Run(5, async (cluster, _) =>
        {
            var a = cluster.KeyOf(3, 4, 0);
            var b = cluster.KeyOf(4, 3, 1);
            cluster.Part(1, 2);
            await cluster.PassAsync(UntilSurveyed);
            Assert.Equal("[1 1]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
            Assert.Equal(0, await cluster.LeaderOfAsync(a));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(3, $"incr {cluster.KeyOf(0, 1, 2)}"));
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void No_role_moves_while_a_disk_is_full_and_has_room_by_turns(int members) => Run(members, async (cluster, work) =>
        {
            SetDisk(cluster, StoreWrite.Full, 0);
            await work.RunAsync();
            for (var turn = 0; turn < 6; turn++)
            {
                SetDisk(cluster, turn % 2 == 0 ? StoreWrite.Done : StoreWrite.Full, 0);
                await cluster.PassAsync(3000);
                await work.RunWithSameLeadersAsync();
            }
        });

    [Fact]
    public void A_job_goes_to_the_next_hub_if_the_disk_fills_while_it_waits() => Run(3, async (cluster, work) =>
        {
            cluster.Link(0, 1).Hold();
            cluster.Link(0, 2).Hold();
            var waiting = cluster.ExecAsync(1, $"incr {work.A}new", "incr unused");
            await cluster.PassAsync(5);
            SetDisk(cluster, StoreWrite.Full, 0);
            cluster.Heal();
            Assert.Equal("[1 1]", await waiting);
        });

    [Theory]
    [InlineData(3, StoreWrite.Full)]
    [InlineData(5, StoreWrite.Full)]
    [InlineData(3, StoreWrite.ReadOnly)]
    internal void Removals_run_when_no_disk_has_room_and_other_writes_as_soon_as_a_quorum_has(int members, StoreWrite first) =>
        Run(members, async (cluster, work) =>
        {
            var a = $"{work.A}full";
            var b = $"{work.B}full";
            await cluster.ExecAsync(0, $"rpush {a} x x x x x x x x x x x", $"rpush {b} y y y y y y");
            var context = await cluster.PutAsync(0, (Key)$"{work.A}value", "v");
            await cluster.PassAsync(10);
            SetDisk(cluster, first, 0);
            SetDisk(cluster, StoreWrite.Full, Enumerable.Range(1, members - 1));
            for (var node = 0; node < members; node++)
            {
                Assert.Equal("[x y]", await cluster.ExecAsync(node, $"lpop {a}", $"lpop {b}"));
                cluster.Fabric.Sent.Clear();
                Assert.Equal("x", await cluster.AskAsync(node, $"lpop {a}"));
                Assert.Equal("OOM", await cluster.AskAsync(node, $"rpoplpush {a} {b}"));
                AssertNoRoleHasMoved(cluster);
            }

            var unchanged = new WriteOptions { Precondition = new Precondition.Unchanged(context) };
            Assert.IsType<WriteOutcome.Done>(await cluster[2].DeleteAsync((Key)$"{work.A}value", unchanged));
            SetDisk(cluster, StoreWrite.Done, Enumerable.Range(1, members - 1));
            await work.RunAsync();
        });

    private static void CutOff(TestCluster cluster, Passage passage, params int[] owners)
    {
        var state = passage == Passage.Refuse ? PeerState.Refusing : PeerState.Suspect;
        foreach (var owner in owners)
        {
            cluster.Cut(0, owner, passage);
            cluster.Link(0, owner).Believed = cluster.Link(owner, 0).Believed = state;
        }
    }

    private static void SetDisk(TestCluster cluster, StoreWrite state, params IEnumerable<int> nodes)
    {
        foreach (var store in nodes.Select(node => cluster.Nodes[node].Store))
        {
            store.Writable = state;
            store.Rule = batch =>
                state == StoreWrite.Full && (batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System) ? StoreWrite.Done : state;
        }
    }

    private static void AssertNoRoleHasMoved(TestCluster cluster) =>
        Assert.DoesNotContain(cluster.Fabric.Sent, static sent =>
            sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise or VoteKind.Lend }
        );

    private static void Run(int members, Func<TestCluster, Work, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five with { Members = members }, async cluster =>
        {
            var work = new Work(cluster);
            await work.RunAsync();
            await scenario(cluster, work);
        });

    // Each kind of request through each node. The hub borrows the slots of A and B, but not that of Own.
    private sealed class Work(TestCluster cluster)
    {
        private int _runs;

        public string A { get; } = TagOf(cluster, "a");

        public string B { get; } = TagOf(cluster, "b");

        public string Own { get; } = TagOf(cluster, "own");

        public async Task RunAsync()
        {
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                _runs++;
                Assert.Equal($"[{_runs} {_runs}]", await cluster.ExecAsync(node, $"incr {A}both", $"incr {B}both"));
                Assert.Equal($"[{_runs} {_runs}]", await cluster.ExecAsync(node, $"get {A}both", $"get {B}both"));
                Assert.Equal($"{_runs}", await cluster.AskAsync(node, $"eval return(redis.call('incr',ARGV[1])) 1 {A} {B}unnamed"));
                await RunInSlotAsync(node, A);
                await RunInSlotAsync(node, Own);
            }
        }

        public async Task RunWithSameLeadersAsync()
        {
            cluster.Fabric.Sent.Clear();
            await RunAsync();
            AssertNoRoleHasMoved(cluster);
        }

        public async Task RunUntilRolesAreBackAsync()
        {
            await RunAsync();
            await cluster.PassAsync(UntilSound);
            await RunAsync();
            Assert.Equal([0, 0], await LeadersAsync());
        }

        public async Task<List<int>> LeadersAsync() => [await cluster.LeaderOfAsync((Key)A), await cluster.LeaderOfAsync((Key)Own)];

        private static string TagOf(TestCluster cluster, string prefix) =>
            $"{{{cluster.KeyWhere(static owners => owners[0] == 0 && owners.Max() == 2, prefix)}}}";

        private async Task RunInSlotAsync(int node, string tag)
        {
            Assert.Equal($"{(2 * _runs) - 1}", await cluster.AskAsync(node, $"incr {tag}count"));
            var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            Assert.IsType<WriteOutcome.Done>(await cluster[node].UpdateAsync((Key)$"{tag}count", new Update.Add(1), lastWrite));
            var ifAbsent = new WriteOptions { Precondition = new Precondition.Absent() };
            Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync((Key)$"{tag}{_runs}", TestCluster.Value("v"), ifAbsent));

            var commands = cluster.Nodes[node].Engine.Commands;
            var popping = commands.WaitAsync(Asking.WordsOf($"blpop {tag}list{_runs} 0"), new TaskCompletionSource().Task).AsTask();
            await cluster.PassAsync(20);
            Assert.Equal("1", await cluster.AskAsync((node + 1) % cluster.Nodes.Count, $"rpush {tag}list{_runs} job"));
            await cluster.PassAsync(20);
            Assert.True(popping.IsCompleted);
            Assert.Equal($"[{tag}list{_runs} job]", Asking.Text(await popping));
        }
    }
}
