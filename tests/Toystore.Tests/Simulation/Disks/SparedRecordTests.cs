using Toystore.Node.Changes;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Simulation.Disks;

public sealed class SparedRecordTests
{
    [Fact]
    public void The_only_copy_of_the_topology_can_be_spared_when_bits_flip() =>
        Pump.Run(async loop =>
        {
            var disk = new SimulatedDisk("n1", 3);
            var place = HostedAcceptor.Place;
            await using var store = new SimulatedStore(disk, new Life(loop, "n1"), new Chance(8), new DiskConditions());
            await store.WriteAsync(new StoreBatch().Put(place, new byte[20]), Durability.Fsync, CancellationToken.None);
            Assert.Null(disk.DamageAny(StoreArea.System, Damage.FlippedBit, new Chance(1), spared: place));
            Assert.Equal(place, disk.DamageAny(StoreArea.System, Damage.FlippedBit, new Chance(1)));
        });
}
