using Toystore.Commands;
using Toystore.Node.Peers;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Disks that are full, read-only, slow or hung. Node 0 leads at first.</summary>
public sealed class BadDiskTests
{
    private const int UntilReported = 500;
    private const double Hung = 1e9;
    private const double Crawling = 700;

    [Theory]
    [InlineData(3, StoreWrite.Full)]
    [InlineData(3, StoreWrite.ReadOnly)]
    [InlineData(3, StoreWrite.Failed)]
    [InlineData(5, StoreWrite.Full)]
    [InlineData(5, StoreWrite.ReadOnly)]
    internal void Every_node_serves_everything_while_one_disk_refuses_writes(int members, StoreWrite disk) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            var work = new EveryRequest(cluster);
            await work.RunAsync();

            SetDisk(cluster, disk, 0);
            await work.RunAsync();
            await cluster.PassAsync(LogWorld.Settling);
            await work.RunAsync();

            SetDisk(cluster, StoreWrite.Done, 0);
            await work.RunAsync();
        });

    [Theory]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 2)]
    public void Every_node_serves_everything_while_one_owner_is_full_and_the_two_others_cannot_reach_each_other(int members, int full) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            var one = (full + 1) % 3;
            var other = (full + 2) % 3;
            SetDisk(cluster, StoreWrite.Full, full);
            cluster.Cut(one, other, Passage.LoseRequest);
            cluster.Link(one, other).Believed = cluster.Link(other, one).Believed = PeerState.Suspect;
            await cluster.PassAsync(5000);

            await new EveryRequest(cluster).RunAsync();
        });

    [Theory]
    [InlineData(3, StoreWrite.Full, "OOM")]
    [InlineData(3, StoreWrite.ReadOnly, "READONLY")]
    [InlineData(1, StoreWrite.Full, "OOM")]
    [InlineData(1, StoreWrite.ReadOnly, "READONLY")]
    internal void Reads_succeed_although_the_writes_in_their_batch_cannot_be_stored(int members, StoreWrite disks, string error) =>
        LogWorld.Run(members == 1 ? new ClusterShape(1, 1, 1, 1) : LogWorld.Three, async cluster =>
        {
            await cluster.AskAsync(0, "hset hash field value");
            SetDisk(cluster, disks, members == 1 ? [0] : [1, 2]);
            await cluster.PassAsync(members == 1 ? 0 : UntilReported);

            string[] requests = ["hget hash field", "incr count", "hget hash field"];
            for (var turn = 0; turn < 2; turn++)
            {
                var replies = await Task.WhenAll(requests.Concat(requests).Select(request => cluster.AskAsync(members - 1, request)));
                Assert.Equal(["value", error, "value", "value", error, "value"], replies);
                await cluster.PassAsync(LogWorld.Settling);
            }

            SetDisk(cluster, StoreWrite.Done, Enumerable.Range(0, members));
            await cluster.PassAsync(UntilReported);
            Assert.Equal("1", await cluster.AskAsync(0, "incr count"));
        });

    [Fact]
    public void While_no_disk_takes_writes_only_the_key_of_an_uncommitted_write_cannot_be_read() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "mset kept 1 open 1");
            cluster.Nodes.ForEach(static node => node.Store.Rule = static _ => StoreWrite.ReadOnly);
            Assert.Equal("UNKNOWN", await cluster.AskAsync(1, "incr open"));
            SetDisk(cluster, StoreWrite.ReadOnly, 0, 1, 2);
            await cluster.PassAsync(UntilReported);

            Assert.Equal(("1", "READONLY"), (await cluster.AskAsync(1, "get kept"), await cluster.AskAsync(1, "get open")));
            var refused = Assert.IsType<WriteOutcome.NotDone>(await cluster[1].UpdateAsync("kept", new Update.Add(1)));
            Assert.Equal(NotDoneReason.ReadOnly, refused.Reason);

            SetDisk(cluster, StoreWrite.Done, 0, 1, 2);
            await cluster.PassAsync(UntilReported);
            Assert.Equal("[1 2]", await cluster.AskAsync(1, "mget kept open"));
        });

    [Fact]
    public void While_no_entry_is_committed_a_read_that_brings_a_new_version_holds_up_no_other_read() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(1, "donor", "v");
            var outside = await cluster.CopyAsync(1, "donor");
            SetDisk(cluster, StoreWrite.ReadOnly, 1, 2);
            await cluster.PassAsync(UntilReported);
            var stamp = Assert.IsType<Reply.Integer>(await cluster.RunAtLeaderAsync(RecordCommands.Read("k", stamp: 0, outside))).Value;

            var reading = cluster.TryAsync(
                cluster.NewTry(),
                RecordCommands.Read("k", stamp, outside),
                RecordCommands.Read("other", stamp, null)
            );
            await cluster.PassAsync(10);

            Assert.True(reading.IsCompleted);
            var replies = Assert.IsType<BatchAnswer.Ran>(await reading).Replies;
            Assert.Equal(ErrorCause.ReadOnly, Assert.IsType<Reply.Error>(replies[0]).Cause);
            Assert.IsType<Reply.Bulk>(replies[1]);
        });

    [Theory]
    [InlineData(3, StoreWrite.Full)]
    [InlineData(5, StoreWrite.Full)]
    [InlineData(3, StoreWrite.ReadOnly)]
    internal void Removals_run_when_no_disk_has_room_and_other_writes_as_soon_as_a_quorum_has(int members, StoreWrite first) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            await cluster.ExecAsync(0, "rpush a x x x x x x x x x x x", "rpush b y y y y y y");
            var context = await cluster.PutAsync(0, "value", "v");
            SetDisk(cluster, first, 0);
            SetDisk(cluster, StoreWrite.Full, Enumerable.Range(1, members - 1));
            await cluster.PassAsync(UntilReported);

            for (var node = 0; node < members; node++)
            {
                Assert.Equal("[x y]", await cluster.ExecAsync(node, "lpop a", "lpop b"));
                Assert.Equal("x", await cluster.AskAsync(node, "lpop a"));
                Assert.Equal("OOM", await cluster.AskAsync(node, "rpoplpush a b"));
            }

            var unchanged = new WriteOptions { Precondition = new Precondition.Unchanged(context) };
            Assert.IsType<WriteOutcome.Done>(await cluster[2].DeleteAsync("value", unchanged));
            SetDisk(cluster, StoreWrite.Done, Enumerable.Range(1, members - 1));
            await cluster.PassAsync(UntilReported);
            await new EveryRequest(cluster).RunAsync();
        });

    [Theory]
    [InlineData(3, Hung)]
    [InlineData(3, Crawling)]
    [InlineData(3, 300)]
    [InlineData(5, Hung)]
    public void A_leader_whose_disk_is_slow_holds_up_no_command(int members, double syncMs) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            _ = new SlowDisk(cluster, 0) { SyncMs = syncMs };

            Assert.InRange(await LongestWaitAsync(cluster, count: 140), 0, 250);
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void The_leader_stays_while_all_disks_are_slow(int members) => LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            var leader = cluster.Nodes[0].Engine.Log!.Leader;
            _ = Enumerable.Range(0, members).Select(node => new SlowDisk(cluster, node) { SyncMs = 300 }).ToList();

            await LongestWaitAsync(cluster, count: 20);

            Assert.Equal(leader, cluster.Nodes[0].Engine.Log!.Leader);
        });

    // Node 2 runs a script 20 times a second. Returns milliseconds.
    private static async Task<double> LongestWaitAsync(TestCluster cluster, int count)
    {
        const string Script = "eval redis.call('rpush',KEYS[2],'item')return(redis.call('incr',KEYS[1])) 2 count list";
        var longest = 0.0;
        for (var expected = 1; expected <= count; expected++)
        {
            var (reply, milliseconds) = await cluster.TimeAsync(() => cluster.AskAsync(2, Script));
            Assert.Equal($"{expected}", reply);
            longest = Math.Max(longest, milliseconds);
            await cluster.PassAsync(50);
        }

        return longest;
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
}
