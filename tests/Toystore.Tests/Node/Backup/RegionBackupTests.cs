using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>Backups and restores through node 3, in the second of three regions (regions.md, rule 15).</summary>
public sealed class RegionBackupTests
{
    private const int West = 3;

    private static readonly Key Cart = "local/cart";

    [Theory]
    [InlineData("east")]
    [InlineData("east west north")]
    [Slow]
    public void A_backup_is_complete_while_a_region_is_lost(string voting) => Run(voting, async cluster =>
        {
            cluster.Part(cluster.NodesIn("north"));
            await cluster.PutAsync(0, "a", "1");
            await cluster.AskAsync(0, "sadd s x");
            await cluster.PutAsync(West, Cart, "2");
            Assert.Equal(["a=1", "local/cart=2", "s=Set x::0"], await BackUpAsync(cluster, ""));
        });

    [Fact]
    [Slow]
    public void A_region_that_is_cut_off_can_back_up_its_local_keys() => Run("east", async cluster =>
        {
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PutAsync(West, Cart, "2");
            Assert.Equal(["local/cart=2"], await BackUpAsync(cluster, "local/"));
        });

    [Theory]
    [InlineData(0, 4, "", true)]
    [InlineData(6, 7, "", true)]
    [InlineData(0, 1, "", false)]
    [InlineData(4, 5, "", false)]
    [InlineData(0, 1, "local/", true)]
    [InlineData(4, 5, "global/", true)]
    public void A_slot_needs_a_quorum_of_each_group_that_serves_the_prefix(int down, int alsoDown, string prefix, bool isWhole) =>
        Run("east", async cluster =>
        {
            cluster.Part(down, alsoDown);
            var query = new SlotQuery([Slot.Of(Cart).Index], SlotDetail.Values, System.Text.Encoding.UTF8.GetBytes(prefix), null);
            query.Cut = await BackupWorld.CutAsync(cluster, West);
            var page = await cluster.Nodes[West].Engine.Backup.ReadSlotsAsync(query, default);
            Assert.Equal(isWhole, Assert.Single(page.Slots).Doubt is null);
        });

    [Fact]
    public void A_local_key_is_restored_in_a_cut_and_reaches_the_other_regions_afterwards() => Run("east", async cluster =>
        {
            cluster.Part(cluster.NodesIn("west"));
            var answer = await RestoreAsync(cluster, new BackupEntry(Cart, [TestCluster.Value("v")]));
            Assert.Equal([(byte)Restored.Added], answer.Outcomes);
            Assert.Equal("v", await cluster.ReadAsync(4, Cart));
            await cluster.PassAsync(3000);
            cluster.Heal();
            await cluster.PassAsync(10_000);
            Assert.Equal("v", await cluster.ReadAsync(6, Cart));
        });

    [Fact]
    public void A_collection_under_a_local_prefix_is_reported_and_replaces_nothing() => Run("east", async cluster =>
        {
            await cluster.PutAsync(West, Cart, "kept");
            var part = new CollectionPart(CollectionType.Set, null, [new CollectionElement("x"u8.ToArray())], IsFirst: true, IsLast: true);
            var answer = await RestoreAsync(cluster, new BackupEntry(Cart, [], part));
            Assert.Equal([(byte)Restored.Refused], answer.Outcomes);
            Assert.Contains("local prefix 'local/'", answer.Problems[0], StringComparison.Ordinal);
            Assert.Equal("kept", await cluster.ReadAsync(West, Cart));
        });

    private static void Run(string voting, Func<TestCluster, Task> scenario) =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(3, 3, 3) { Voting = voting.Split(' ') }), async cluster =>
        {
            await cluster.PassAsync(2000);
            await scenario(cluster);
        });

    private static async Task<List<string>> BackUpAsync(TestCluster cluster, string prefix)
    {
        var archive = new Archive(new MemoryPlace(cluster.Time), $"{cluster.ClusterId}", BackupKey.None);
        var patient = new RetryingCluster(cluster.Nodes[West].Engine.Backup, TimeSpan.FromSeconds(3), cluster.Time);
        var backup = await (await BackupRun.BeginAsync(patient, archive, prefix, isFull: true, default)).FinishAsync(default);
        Assert.Empty(backup.Doubts);
        return await BackupWorld.LinesAsync(archive, backup);
    }

    private static async Task<RestoreAnswer> RestoreAsync(TestCluster cluster, BackupEntry entry)
    {
        await cluster.PassAsync(5);
        var batch = new RestoreBatch(
            new Guid("5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10"),
            cluster.Time.GetUtcNow(),
            RestoreMode.Replace,
            IsDryRun: false
        );
        return await cluster.Nodes[West].Engine.Backup.RestoreAsync(batch with { Entries = [entry] }, default);
    }
}
