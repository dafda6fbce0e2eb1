using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>How the versions of quorum writes and fallbacks get into the log.</summary>
public sealed class OutsideVersionTests
{
    private static readonly string Large = new('x', 20_000); // such an element has a record of its own

    [Fact]
    public void An_owner_brings_the_log_a_write_that_has_not_waited_for_it() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "set lww:k old");
            await cluster.PassAsync(10);
            await cluster.PutAsync(2, "lww:k", "new", w: 1);
            await cluster.PassAsync(300);

            Assert.Equal("new", await cluster.AskAsync(1, "get lww:k"));
        });

    [Fact]
    public void A_delete_with_W_1_removes_a_value_that_the_copies_lack_yet() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(1, "new:k", "old");
            Assert.IsType<WriteOutcome.Done>(await cluster[2].DeleteAsync("new:k", new WriteOptions { W = 1 }));
            await cluster.PassAsync(LogWorld.Settling);

            Assert.Equal("-", await cluster.ReadAsync(1, "new:k"));
        });

    [Fact]
    public void With_W_1_and_R_3_a_read_meets_a_write_that_the_log_lacks() =>
        LogWorld.Run(LogWorld.Three with { R = 3, W = 1 }, async cluster =>
        {
            await cluster.PutAsync(0, "lww:k", "old");
            cluster.Part(2);
            await cluster.PassAsync(2000);
            await cluster.PutAsync(2, "lww:k", "new");
            cluster.Heal();

            Assert.Equal("new", await cluster.ReadAsync(0, "lww:k"));
        });

    [Fact]
    public void A_quorum_read_gives_the_log_what_it_shows() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "set lww:k old");
            await cluster.PassAsync(10);
            await cluster.PutAsync(2, "lww:k", "new", w: 1);

            Assert.Equal("new", await cluster.ReadAsync(2, "lww:k", r: 2));
            Assert.Equal("new", await cluster.AskAsync(1, "get lww:k"));
        });

    [Fact]
    public void A_version_that_a_load_has_shown_outlives_its_only_copy() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Refuse(static (request, _) => request is not (PeerRequest.ToVoter or PeerRequest.RunBatch or PeerRequest.ToOwner));
            await cluster.PutAsync(0, "k", "v", w: 1);
            Assert.Equal("v", await cluster.AskAsync(1, "get k"));
            cluster.Crash(0);

            Assert.Equal("v", await cluster.AskAsync(1, "get k"));
        });

    [Fact]
    public void A_quorum_write_outranks_a_write_of_the_log_whose_clock_is_ahead() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromMilliseconds(400);
            await cluster.AskAsync(1, "set lww:k earlier");
            await cluster.PutAsync(2, "lww:k", "later", w: 2);

            Assert.Equal("later", await cluster.AskAsync(1, "get lww:k"));
        });

    [Fact]
    public void The_leader_refuses_a_container_that_was_read_before_a_barrier() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(2, "k", "v", w: 1);
            var stamp = await StampAsync(cluster);
            var read = await cluster.CopyAsync(2, "k");
            await cluster.RunAtLeaderAsync(RecordCommands.Barrier());

            Assert.IsType<Reply.Integer>(await cluster.RunAtLeaderAsync(RecordCommands.Sync(stamp, [("k", read)])));
        });

    [Fact]
    public void The_leader_loads_a_version_from_outside_again_if_a_barrier_has_passed_meanwhile() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => !owners.Contains(0));
            cluster.Refuse(static (request, _) => request is PeerRequest.RunBatch batch && batch.Message.Span.IndexOf("toy.sync"u8) >= 0);
            await cluster.PutAsync(cluster.OwnersOf(key)[0], key, "v", w: 1);
            await cluster.PassAsync(10);
            cluster.Delay(0, IsLoad, 100, 1, 2, 3, 4);
            cluster.Fabric.Sent.Clear();

            var reading = cluster.RunAtLeaderAsync(RecordCommands.Read(key, stamp: 0, seen: null));
            await cluster.PassAsync(10);
            await cluster.RunAtLeaderAsync(RecordCommands.Barrier());
            await reading;

            Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => IsLoad(sent.Request)));

            static bool IsLoad(PeerRequest request) =>
                request is PeerRequest.ToOwner(var bytes) && OwnerRequest.Decode(bytes) is OwnerRequest.Read;
        });

    [Fact]
    public void No_floor_passes_a_version_that_the_log_lacks() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => !owners.Contains(0));
            var owner = cluster.OwnersOf(key)[0];
            cluster.Refuse(static (request, _) => request is PeerRequest.RunBatch batch && batch.Message.Span.IndexOf("toy.sync"u8) >= 0);
            await cluster[owner].DeleteAsync(key, new WriteOptions { W = 1, Policy = ConflictPolicy.LastWriteWins });
            var written = (await cluster.CopyAsync(owner, key)).LastWrite!.Dot.Time;
            await cluster.PassAsync(12 * LogWorld.Settling);
            Assert.True(cluster.Nodes[owner].Engine.Floors[Slot.Of(key)] < written);

            cluster.Heal();
            await cluster.PassAsync(12 * LogWorld.Settling);
            Assert.True(cluster.Nodes[owner].Engine.Floors[Slot.Of(key)] >= written);
        });

    [Fact]
    public void The_side_without_the_log_marks_the_answer_of_two_owners_as_stale() =>
        LogWorld.Run(LogWorld.Five with { Set = static options => options.StaleReads = true }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(3) && owners.Contains(4));
            await cluster.AskAsync(0, $"set {key} old");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);
            await cluster.PassAsync(3000);
            await cluster.AskAsync(0, $"set {key} new");

            var read = await cluster[3].GetAsync(key);
            Assert.Equal(("old", true), (TestCluster.Text(read), read.MayBeStale));
        });

    [Fact]
    public void The_leader_shows_an_element_from_outside_as_soon_as_it_has_logged_it() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var (list, _, elements) = await PushOnSmallerSideAsync(cluster);
            await SyncAsync(cluster, elements);

            Assert.Equal("2", await cluster.AskAsync(1, $"llen {list}"));
        });

    [Fact]
    public void The_last_pop_keeps_a_head_whose_element_is_still_on_its_way() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var (list, head, elements) = await PushOnSmallerSideAsync(cluster);
            await SyncAsync(cluster, [(list, head)]);
            Assert.Equal($"{Large}1", await cluster.AskAsync(1, $"lpop {list}"));
            await SyncAsync(cluster, elements);

            Assert.Equal($"{Large}2", await cluster.AskAsync(1, $"lpop {list}"));
        });

    [Fact]
    public void A_leader_without_a_copy_removes_an_empty_head_once_its_elements_are_no_longer_awaited() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var list = cluster.KeyWhere(static owners => !owners.Contains(0) && owners.Contains(3));
            await cluster.CallAsync(1, $"rpush {list} {Large}1");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);
            await cluster.PassAsync(3000);
            await cluster.CallAsync(3, $"rpush {list} {Large}2");
            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);
            await cluster.CallAsync(1, $"lpop {list} 2");
            await cluster.PassAsync(LogWorld.Settling);
            Assert.True((await cluster.CopyAsync(3, list)).Has(ValueKind.Collection));

            for (var minutes = 0; (await cluster.CopyAsync(3, list)).Has(ValueKind.Collection); minutes++)
            {
                Assert.InRange(minutes, 0, 4);
                await cluster.PassAsync(60_000);
            }
        });

    // Returns the records of the smaller side, while the leader has the list in memory with its first element.
    private static async Task<(Key List, Container Head, List<(Key, Container)> Elements)> PushOnSmallerSideAsync(TestCluster cluster)
    {
        var list = cluster.KeyWhere(static owners => owners.Contains(0) && owners.Contains(3));
        await cluster.CallAsync(1, $"rpush {list} {Large}1");
        await cluster.PassAsync(LogWorld.Settling);
        cluster.Part(3, 4);
        await cluster.PassAsync(3000);
        Assert.Equal("2", await cluster.CallAsync(3, $"rpush {list} {Large}2"));
        Assert.Equal("1", await cluster.AskAsync(1, $"llen {list}"));

        var slot = Slot.Of(list);
        var page = await cluster.Nodes[3].Store.Kept.ScanAsync(StoreArea.Data, slot, null, slot, 100, 1 << 20, CancellationToken.None);
        var elements = new List<(Key, Container)>();
        foreach (var key in page.Records.Select(static record => record.Key.Key).Where(static key => ElementKeys.Has(key.Span)))
        {
            elements.Add((key, await cluster.CopyAsync(3, key)));
        }

        return (list, await cluster.CopyAsync(3, list), elements);
    }

    private static async Task SyncAsync(TestCluster cluster, List<(Key, Container)> records) =>
        Assert.Equal(Reply.Ok, await cluster.RunAtLeaderAsync(RecordCommands.Sync(await StampAsync(cluster), records)));

    private static async Task<long> StampAsync(TestCluster cluster) =>
        Assert.IsType<Reply.Integer>(await cluster.RunAtLeaderAsync(RecordCommands.Sync(stamp: 0, []))).Value;
}
