using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Backup;

/// <summary>Backups and restores of collections whose elements are in the record of their key.</summary>
public sealed class PackedBackupTests
{
    private static readonly string Large = new('v', 3000);

    [Fact]
    public void Each_incremental_backup_has_a_hash_as_it_outgrows_its_record_and_is_packed_again() =>
        BackupWorld.Run(
            async world =>
            {
                (string Requests, string Fields)[] steps =
                [
                    ("hset h a 1 b 2 c 3", "a:1:0 b:2:0 c:3:0"),
                    ("hdel h c", "a:1:0 b:2:0"),
                    ($"hset h b {Large}", $"a:1:0 b:{Large}:0"),
                    ("hset h a 4; hdel h b", "a:4:0"),
                    ("del h; hset h b 5", "b:5:0"),
                ];
                foreach (var (requests, fields) in steps)
                {
                    await world.Cluster.ExecAsync(1, requests.Split("; "));
                    var line = Assert.Single(await BackupWorld.LinesAsync(world.Archive, await world.BackUpAsync()));
                    Assert.Equal($"{fields} h=Hash", string.Join(' ', line.Split(' ').Order(StringComparer.Ordinal)));
                }
            },
            members: 3
        );

    [Fact]
    public void A_restore_replaces_packed_elements_and_leaves_one_record() =>
        BackupWorld.Run(
            async world =>
            {
                await world.Cluster.AskAsync(0, "hset h a 1 b 2");
                var backup = await world.BackUpAsync();
                await world.Cluster.ExecAsync(1, "hdel h a", "hset h b 3 c 4");
                Assert.Equal([new(Restored.Replaced, 1)], (await world.RestoreAsync(backup, RestoreMode.Replace)).Counts);
                Assert.Equal("[a=1 b=2]", await world.Cluster.AskAsync(2, "hgetall h"));
                Assert.Equal(1, await world.Cluster.RecordsAsync(0));
            },
            members: 3
        );
}
