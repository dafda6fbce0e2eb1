using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>
/// Writes what a release with ballots leaves on the disks of a cluster that is killed (docs/protocols/storage.md). A key's value is a
/// number, and the proposal that writes it has the same number.
/// </summary>
internal sealed class BallotDisks(TestCluster cluster)
{
    private const byte Version = 1;

    private static readonly ActorId Writer = new(new NodeId(1), 77);

    private readonly long _milliseconds = cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs a scenario with nodes that have all their slots and no log, and are down.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, BallotDisks, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(3000);
            foreach (var (index, node) in cluster.Nodes.Index())
            {
                cluster.Crash(index);
                var last = new Slot(Slot.Count - 1);
                var log = await node.Store.Kept.ScanAsync(StoreArea.Votes, default, null, last, int.MaxValue, int.MaxValue, default);
                var batch = new StoreBatch().Delete(StoreKey.System("log/positions"));
                log.Records.ToList().ForEach(record => batch.Delete(record.Key));
                await node.Store.Kept.WriteAsync(batch, Durability.Fsync, default);
            }

            await scenario(cluster, new BallotDisks(cluster));
        });

    /// <summary>Stores the keys that a node owns.</summary>
    public Task StoreAsync(int node, Key[] keys, int value)
    {
        var batch = new StoreBatch();
        foreach (var place in OwnedBy(node, keys).Select(static key => StoreKey.Data(key)))
        {
            batch.Put(place, RecordFormat.Encode(place, ContainerOf(value), RecordFlags.None));
        }

        return WriteAsync(node, batch);
    }

    /// <summary>Stores a node's open votes for a proposal that writes keys of different slots.</summary>
    public Task VoteAsync(int node, Key[] keys, int value)
    {
        var owned = OwnedBy(node, keys);
        var container = new byte[ContainerCodec.SizeOf(ContainerOf(value))];
        ContainerCodec.Write(ContainerOf(value), container);
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        to.U8(Version);
        to.Count(owned.Length);
        foreach (var key in owned)
        {
            to.U16(Slot.Of(key).Index);
            WriteBallot(to, value);
            to.Number(1); // the first proposal of that ballot
            to.Bool(true); // open
            to.U64((ulong)value); // the name
            to.U64(TimeOf(value).Value);
            to.Count(1); // the first list of slots, which only the first vote has
            if (key == owned[0])
            {
                to.Count(keys.Length);
                foreach (var named in keys)
                {
                    to.U16(Slot.Of(named).Index);
                    WriteBallot(to, value);
                }
            }

            to.Count(1); // record
            to.Key(key);
            to.Count(container.Length);
            to.Bytes(container);
        }

        var place = VotesPlace(value);
        return WriteAsync(node, new StoreBatch().Put(place, SystemRecord.Encode(place, bytes.WrittenSpan)));
    }

    /// <summary>Drops a node's votes for a proposal, of which the ballot stays with each slot's promise.</summary>
    public Task DropAsync(int node, Key[] keys, int value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        to.U8(Version);
        WriteBallot(to, value);
        WriteBallot(to, value);
        var batch = new StoreBatch().Delete(VotesPlace(value));
        foreach (var place in OwnedBy(node, keys).Select(static key => new StoreKey(StoreArea.Votes, Slot.Of(key), "promise")))
        {
            batch.Put(place, SystemRecord.Encode(place, bytes.WrittenSpan));
        }

        return WriteAsync(node, batch);
    }

    private static StoreKey VotesPlace(int number)
    {
        var name = new byte[9];
        name[0] = (byte)'v';
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(1), (ulong)number);
        return new StoreKey(StoreArea.Votes, new Slot(1), Key.From(name));
    }

    private static void WriteBallot(ByteWriter to, int number)
    {
        to.Number((ulong)number);
        to.Number(1); // the topology
        to.U64(7); // its random bits
    }

    private Key[] OwnedBy(int node, Key[] keys) => Array.FindAll(keys, key => cluster.OwnersOf(key).Contains(node));

    private HybridTime TimeOf(int value) => HybridTime.At(new UnixTime(_milliseconds + value));

    private Container ContainerOf(int value) =>
        Container.Empty.Put(
            new Sibling(new Dot(Writer, TimeOf(value)), Encoding.UTF8.GetBytes($"{value}")),
            VersionVector.Of(new Dot(Writer, TimeOf(value - 1)))
        );

    private async Task WriteAsync(int node, StoreBatch batch) =>
        Assert.Equal(StoreWrite.Done, await cluster.Nodes[node].Store.Kept.WriteAsync(batch, Durability.Fsync, default));
}
