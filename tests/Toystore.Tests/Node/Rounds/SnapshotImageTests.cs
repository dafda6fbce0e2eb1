using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Rounds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>The images that a leader keeps for the snapshot of a backup.</summary>
public sealed class SnapshotImageTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_shows_a_key_as_it_was_before_a_command_or_an_update(bool isUpdate) =>
        TestCluster.Run(async cluster =>
        {
            var commands = cluster.Nodes[0].Engine.Commands;
            var slot = Slot.Of("n");
            await cluster.AskAsync(0, "incr n");
            var id = Assert.IsType<Reply.Integer>(await commands.UseSnapshotAsync(slot, SnapshotJobs.ToBegin())).Value;
            if (isUpdate)
            {
                Assert.IsType<WriteOutcome.Done>(await cluster[0].UpdateAsync("n", new Update.Add(1)));
            }
            else
            {
                Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
            }

            var records = SnapshotJobs.RecordsOf(await commands.UseSnapshotAsync(slot, SnapshotJobs.ToReadRecords(id, null, null, 1000)));
            Assert.Equal("1"u8.ToArray(), Assert.Single(records!.Images).Container.LastWrite!.Value.ToArray());
        });
}
