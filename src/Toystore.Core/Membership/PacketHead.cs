using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// The head of every packet body: the sender, its incarnation and its topology. The topology is written as twice its number, plus 1 if its
/// lineage is not the cluster's first; that lineage then follows as a u64. The number is 0 if the sender has no topology. The head is news
/// by itself: the sender is alive in this incarnation, which refutes its death in an earlier one.
/// </summary>
internal readonly record struct PacketHead(NodeId Sender, Incarnation Incarnation, Epoch Epoch)
{
    /// <summary>The longest head, in bytes.</summary>
    public const int BytesMax = 38;

    public void Write(ref WireWriter writer, ClusterId cluster)
    {
        var isOfOther = Epoch.Number != 0 && Epoch.Lineage != Topology.FirstLineage(cluster);
        writer.Number(Sender.Value);
        writer.Number(Incarnation.Value);
        writer.Number((Epoch.Number << 1) | (isOfOther ? 1UL : 0));
        if (isOfOther)
        {
            writer.U64(Epoch.Lineage);
        }
    }

    public static bool TryRead(ref ByteReader reader, ClusterId cluster, out PacketHead head)
    {
        var sender = new NodeId(reader.Number());
        var incarnation = new Incarnation(reader.Number());
        var number = reader.Number();
        var lineage =
            (number & 1) != 0 ? reader.U64()
            : number == 0 ? 0
            : Topology.FirstLineage(cluster);
        head = new PacketHead(sender, incarnation, new Epoch(lineage, number >> 1));
        return !reader.HasFailed && sender.Value != 0 && incarnation.IsPlausibleAfter(default);
    }
}
