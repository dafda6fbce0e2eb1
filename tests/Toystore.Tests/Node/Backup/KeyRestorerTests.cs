using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>What a restore does to one key of a cluster that clients use. N = 3, R = W = 2.</summary>
public sealed class KeyRestorerTests
{
    private static readonly Guid Id = new("6f1d2c3b-4a59-4867-9504-132231405f6e");
    private static readonly Key Cart = "cart";
    private static readonly Key Last = "lww:cart";
    private static readonly ClusterShape Three = new();

    private static readonly ClusterShape Counting = Three with
    {
        Members = 5,
        Set = static options => options.Policies.Add(new PolicyOptions { Prefix = "hits", Policy = "counters" }),
    };

    [Fact]
    public void All_versions_of_a_key_are_one_write_and_keep_their_order() => TestCluster.Run(Three, async cluster =>
        {
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            Assert.Equal(Restored.Added, await SendAsync(cluster, 0, restore, Entry(Cart, "b", null, "a")));
            Assert.Single(cluster.Fabric.Sent, sent => sent.To == cluster.Nodes[1].Id && sent.Request is PeerRequest.Store);
            Assert.Equal("a,b", await cluster.ReadAsync(1, Cart));
            Assert.Equal("a", await cluster.AskAsync(1, "get cart"));
            Assert.Equal(["b", null, "a"], await VersionsAsync(cluster, Cart));
        });

    [Fact]
    public void A_version_that_does_not_show_is_left_out_only_if_no_older_one_stands_beside_it() => TestCluster.Run(Three, async cluster =>
        {
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            var expired = TestCluster.Value("x") with { ExpiresAt = restore.Begun };
            Assert.Equal(Restored.Expired, await SendAsync(cluster, 0, restore, new BackupEntry(Cart, [expired])));
            Assert.Equal(
                Restored.Added,
                await SendAsync(cluster, 0, restore, new BackupEntry(Cart, [expired, TestCluster.Value("a"), expired]))
            );
            Assert.Equal(["a", null], await VersionsAsync(cluster, Cart));
            Assert.Equal("nil", await cluster.AskAsync(1, "get cart"));
        });

    [Fact]
    public void Where_the_last_write_wins_only_what_shows_is_in_a_backup() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Last, "a");
            await cluster.PutAsync(1, Last, "b");
            Assert.Equal(["b"], await VersionsAsync(cluster, Last));
        });

    [Theory]
    [InlineData("Missing", "Kept", "now")]
    [InlineData("Replace", "Replaced", "old")]
    [InlineData("Exact", "Replaced", "old")]
    [InlineData("Beside", "Beside", "now,old")]
    public void The_mode_decides_about_a_key_that_has_a_value(string mode, string outcome, string values) =>
        TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(1, Cart, "now");
            var restore = await BeginAsync(cluster, Enum.Parse<RestoreMode>(mode));
            Assert.Equal(outcome, $"{await SendAsync(cluster, 0, restore, Entry(Cart, "old"))}");
            await SendAsync(cluster, 2, restore, Entry(Cart, "old"));
            Assert.Equal(values, await cluster.ReadAsync(2, Cart));
        });

    [Theory]
    [InlineData("Missing")]
    [InlineData("Replace")]
    [InlineData("Exact")]
    [InlineData("Beside")]
    public void A_key_that_was_written_or_deleted_since_the_restore_began_stays(string mode) => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(1, Last, "before");
            var restore = await BeginAsync(cluster, Enum.Parse<RestoreMode>(mode));
            await cluster.PutAsync(1, Cart, "new");
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync(Last));
            Assert.Equal(Restored.Newer, await SendAsync(cluster, 0, restore, Entry(Cart, "old")));
            Assert.Equal(Restored.Newer, await SendAsync(cluster, 0, restore, Entry(Last, "old")));
            Assert.Equal(("new", "-"), (await cluster.ReadAsync(2, Cart), await cluster.ReadAsync(2, Last)));
        });

    [Fact]
    public void A_restored_key_that_is_deleted_through_a_slow_clock_stays_deleted_when_it_is_sent_again() =>
        TestCluster.Run(Three, async cluster =>
        {
            cluster.Nodes[1].Clock.Ahead = TimeSpan.FromSeconds(-2);
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            await SendAsync(cluster, 0, restore, Entry(Cart, "old"));
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync(Cart));
            Assert.Equal(Restored.Newer, await SendAsync(cluster, 2, restore, Entry(Cart, "old")));
            Assert.Equal("-", await cluster.ReadAsync(2, Cart));
        });

    [Fact]
    public void Two_tries_through_different_nodes_that_miss_each_other_show_as_one() => TestCluster.Run(Three, async cluster =>
        {
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var tries = Task.WhenAll(
                SendAsync(cluster, 0, restore, Entry(Cart, "a", "b")),
                SendAsync(cluster, 1, restore, Entry(Cart, "a", "b"))
            );
            await Pump.SettleAsync();
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            await tries;
            Assert.Equal("a,b", await cluster.ReadAsync(2, Cart));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_last_write_that_comes_between_the_read_and_the_write_shows_although_its_clock_is_behind(int seconds) =>
        TestCluster.Run(Three with { Members = 4 }, async cluster =>
        {
            var owners = cluster.OwnersOf(Last);
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            var other = Enumerable.Range(0, 4).Except(owners).Single();
            cluster.Nodes[owners[0]].Clock.Ahead = TimeSpan.FromSeconds(-seconds);
            await cluster.AskAsync(other, "exists first"); // finds the leader
            cluster.Delay(other, static request => request is PeerRequest.Store, 200, owners);
            var sending = SendAsync(cluster, other, restore, Entry(Last, "old"));
            await cluster.PassAsync(100);
            await cluster.PutAsync(owners[0], Last, "new");
            Assert.Equal(Restored.Added, await sending);
            Assert.Equal("new", await cluster.ReadAsync(owners[1], Last));
        });

    [Fact]
    public void A_last_write_that_only_stand_ins_have_shows_once_it_is_delivered() =>
        TestCluster.Run(Three with { Members = 5 }, async cluster =>
        {
            var owners = cluster.OwnersOf(Last);
            cluster.Part(owners);
            await cluster.PutAsync(Enumerable.Range(0, 5).Except(owners).First(), Last, "new");
            Assert.Equal(
                Restored.Added,
                await SendAsync(cluster, owners[0], await BeginAsync(cluster, RestoreMode.Missing), Entry(Last, "old"))
            );
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal("new", await cluster.ReadAsync(owners[1], Last));
        });

    [Fact]
    public void A_restored_value_is_above_a_delete_from_a_clock_that_is_ahead() => TestCluster.Run(Three, async cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(3);
            await cluster.PutAsync(0, Last, "old");
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Last));
            Assert.Equal(Restored.Added, await SendAsync(cluster, 1, await BeginAsync(cluster, RestoreMode.Missing), Entry(Last, "old")));
            Assert.Equal("old", await cluster.ReadAsync(2, Last));
        });

    [Fact]
    public void Restoring_as_a_sibling_is_refused_under_last_write_wins() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(1, Last, "now");
            Assert.Equal(Restored.Refused, await SendAsync(cluster, 0, await BeginAsync(cluster, RestoreMode.Beside), Entry(Last, "old")));
            Assert.Equal("now", await cluster.ReadAsync(2, Last));
        });

    [Fact]
    public void An_exact_restore_deletes_only_keys_that_were_there_when_it_began() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(1, Cart, "before");
            var restore = await BeginAsync(cluster, RestoreMode.Exact);
            await cluster.PutAsync(1, Last, "since");
            Assert.Equal(Restored.Refused, await SendAsync(cluster, 0, restore with { Mode = RestoreMode.Replace }, Entry(Cart)));
            Assert.Equal(Restored.Deleted, await SendAsync(cluster, 0, restore, Entry(Cart)));
            Assert.Equal(Restored.Newer, await SendAsync(cluster, 0, restore, Entry(Last)));
            Assert.Equal(("-", "since"), (await cluster.ReadAsync(2, Cart), await cluster.ReadAsync(2, Last)));
        });

    [Fact]
    public void A_write_below_the_marks_of_the_owners_is_made_again_above_them() =>
        TestCluster.Run(Three with { Members = 4, Set = static options => options.ClockSkewMax = TimeSpan.FromHours(1) }, async cluster =>
        {
            var owners = cluster.OwnersOf(Cart);
            var other = Enumerable.Range(0, 4).Except(owners).Single();
            await cluster.PassAsync(120_000);
            cluster.Crash(other);
            cluster.Nodes[other].Clock.Ahead = TimeSpan.FromMinutes(-10);
            cluster.Isolate(other);
            await cluster.StartWithAsync(other, null);
            cluster.Heal();

            var restore = await BeginAsync(cluster, RestoreMode.Missing, owners[0], pause: 0);
            Assert.Equal(Restored.Again, await SendAsync(cluster, other, restore, Entry(Cart, "old")));
            Assert.Equal(Restored.Added, await SendAsync(cluster, other, restore, Entry(Cart, "old")));
            await cluster.PassAsync(120_000);
            Assert.Equal("old", await cluster.ReadAsync(owners[0], Cart));
        });

    [Fact]
    public void An_only_node_whose_clock_was_set_back_restores_above_its_mark() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1), async cluster =>
        {
            await cluster.PassAsync(120_000);
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromMinutes(-10);
            Assert.Equal(Restored.Added, await SendAsync(cluster, 0, await BeginAsync(cluster, RestoreMode.Missing), Entry(Cart, "old")));
            Assert.Equal("old", await cluster.ReadAsync(0, Cart));
        });

    [Theory]
    [InlineData(StoreWrite.Full)]
    [InlineData(StoreWrite.ReadOnly)]
    internal void An_entry_has_to_be_sent_again_while_too_few_disks_take_it(StoreWrite state) => TestCluster.Run(Three, async cluster =>
        {
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            cluster.Nodes[1].Store.Rule = cluster.Nodes[2].Store.Rule = _ => state;
            Assert.Equal(Restored.Again, await SendAsync(cluster, 0, restore, Entry(Cart, "old")));
            Assert.Equal(Restored.Again, await SendAsync(cluster, 0, restore, Entry(Cart, "old")));
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Done;
            await cluster.PassAsync(3000); // until the log commits again
            Assert.Equal(Restored.Added, await SendAsync(cluster, 0, restore, Entry(Cart, "old")));
            cluster.Crash(0);
            Assert.Equal(1, await cluster.RecordsAsync(1));
        });

    [Fact]
    public void A_damaged_record_does_not_make_its_key_look_missing() => TestCluster.Run(Three, async cluster =>
        {
            cluster.Isolate(2);
            await cluster.PutAsync(0, Cart, "now");
            var restore = await BeginAsync(cluster, RestoreMode.Missing);
            cluster.Isolate(1);
            cluster.Cut(0, 2, Passage.Deliver);
            cluster.Link(0, 2).Rule = static request => request is PeerRequest.Store ? Passage.Refuse : Passage.Deliver;
            await cluster.Nodes[0].Store.CorruptAsync(Cart);
            Assert.Equal(Restored.Again, await SendAsync(cluster, 2, restore, Entry(Cart, "old")));
            cluster.Heal();
            Assert.Equal(Restored.Kept, await SendAsync(cluster, 2, restore, Entry(Cart, "old")));
        });

    [Fact]
    public void A_replaced_counter_does_not_get_its_shares_back_from_the_other_side() => TestCluster.Run(Counting, async cluster =>
        {
            var (owners, smaller) = await ShareAsync(cluster);
            cluster.Part(smaller);
            Assert.Equal(
                Restored.Replaced,
                await SendAsync(cluster, owners[0], await BeginAsync(cluster, RestoreMode.Replace), Entry("hits", "50"))
            );
            Assert.IsType<WriteOutcome.Done>(await cluster[smaller[0]].UpdateAsync("hits", new Update.Add(1)));
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal("51", await cluster.ReadAsync(0, "hits"));
        });

    [Fact]
    public void Restoring_as_a_sibling_is_refused_for_a_counter_with_shares() => TestCluster.Run(Counting, async cluster =>
        {
            await ShareAsync(cluster);
            Assert.Equal(Restored.Refused, await SendAsync(cluster, 0, await BeginAsync(cluster, RestoreMode.Beside), Entry("hits", "50")));
            Assert.Equal("3", await cluster.ReadAsync(0, "hits"));
        });

    [Theory]
    [InlineData("Missing", "[now]")]
    [InlineData("Replace", "[x y]")]
    public void A_collection_is_decided_once_at_its_head(string mode, string members) => TestCluster.Run(Three, async cluster =>
        {
            await cluster.AskAsync(0, "sadd cart now");
            var restore = await BeginAsync(cluster, Enum.Parse<RestoreMode>(mode));
            await SendAsync(cluster, 0, restore, Set("x", "y"));
            await SendAsync(cluster, 1, restore, Set("x", "y"));
            Assert.Equal(members, await cluster.AskAsync(2, "smembers cart"));
        });

    [Fact]
    public void A_collection_is_replaced_although_its_leader_has_missed_the_delete() => TestCluster.Run(Three, async cluster =>
        {
            var owners = cluster.OwnersOf(Cart);
            await cluster.AskAsync(0, "sadd cart now");
            var restore = await BeginAsync(cluster, RestoreMode.Replace);
            cluster.Link(owners[1], owners[0]).Rule = static request => request is PeerRequest.Store ? Passage.Overload : Passage.Deliver;
            Assert.Equal(Restored.Replaced, await SendAsync(cluster, owners[1], restore, Set("x", "y")));
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal("[x y]", await cluster.AskAsync(2, "smembers cart"));
        });

    // Leaves a counter with a share of 3 at all owners, and returns these with the side that has made it.
    private static async Task<(int[] Owners, int[] Smaller)> ShareAsync(TestCluster cluster)
    {
        var owners = cluster.OwnersOf("hits");
        int[] smaller = [owners[2], Enumerable.Range(0, 5).Except(owners).First()];
        cluster.Part(smaller);
        Assert.IsType<WriteOutcome.Done>(await cluster[smaller[0]].UpdateAsync("hits", new Update.Add(3)));
        cluster.Heal();
        await cluster.PassAsync(5_000);
        return (owners, smaller);
    }

    // The beginning is a millisecond of its own.
    private static async Task<RestoreBatch> BeginAsync(TestCluster cluster, RestoreMode mode, int node = 0, int pause = 5)
    {
        await cluster.PassAsync(pause);
        var state = await cluster.Nodes[node].Engine.Backup.BackupStateAsync(default);
        await cluster.PassAsync(pause);
        return new RestoreBatch(Id, state.Now, mode, IsDryRun: false);
    }

    private static async Task<Restored> SendAsync(TestCluster cluster, int node, RestoreBatch restore, BackupEntry entry) =>
        (Restored)(await cluster.Nodes[node].Engine.Backup.RestoreAsync(restore with { Entries = [entry] }, default)).Outcomes.Single();

    private static BackupEntry Entry(Key key, params string?[] versions) =>
        new(key, Array.ConvertAll(versions, static text => text is null ? default(Value?) : TestCluster.Value(text)));

    private static BackupEntry Set(params string[] members)
    {
        var elements = Array.ConvertAll(members, static member => new CollectionElement(Encoding.UTF8.GetBytes(member)));
        return new BackupEntry(Cart, [], new CollectionPart(CollectionType.Set, null, elements, IsFirst: true, IsLast: true));
    }

    private static async Task<List<string?>> VersionsAsync(TestCluster cluster, Key key)
    {
        var query = new SlotQuery([Slot.Of(key).Index], SlotDetail.Values, [], null) { Cut = await BackupWorld.CutAsync(cluster, 0) };
        var page = await cluster.Nodes[0].Engine.Backup.ReadSlotsAsync(query, default);
        return
        [
            .. page.Entries.Single().Versions.Select(static its => its is { } value ? Encoding.UTF8.GetString(value.Bytes.Span) : null),
        ];
    }
}
