using Toystore.Core.Placement;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Client.Simulated;

internal enum Load
{
    Usual,
    Slow,
    Refusing,
}

/// <summary>The members of a cluster of <see cref="FakeNode"/>s, and the calls that are made of it.</summary>
internal sealed class FakeCluster(EventLoop loop)
{
    private int _hosts;

    public EventLoop Loop => loop;

    public TimeSpan Now => TimeSpan.FromTicks(loop.Now);

    /// <summary>All nodes that have ever run.</summary>
    public List<FakeNode> Nodes { get; } = [];

    public List<FakeNode> Members { get; } = [];

    public Dictionary<string, FakeCall> Calls { get; } = [];

    public FakeReceipts Receipts => field ??= new FakeReceipts(this);

    public Load Load { get; set; }

    /// <summary>True if values are so large that nodes send them on no shared connection.</summary>
    public bool SendsReadsAlone { get; set; }

    /// <summary>The nodes on one side of a partition; empty while the network is whole. The client reaches both sides.</summary>
    public List<FakeNode> CutOff { get; } = [];

    /// <summary>True if a node that lacks a key's majority answers reads with what it has.</summary>
    public bool ServesStaleReads { get; set; }

    /// <summary>The number of attempts that nodes have received.</summary>
    public int Arrivals { get; private set; }

    public void NoteArrival() => Arrivals++;

    public string NewHost() => $"10.0.0.{++_hosts}";

    public FakeNode Join()
    {
        var node = new FakeNode(this, $"n{Nodes.Count + 1}", NewHost());
        Nodes.Add(node);
        Members.Add(node);
        return node;
    }

    public bool ReachesMajority(FakeNode node, string key)
    {
        if (CutOff.Count == 0)
        {
            return true;
        }

        var slot = Slot.Of(key).Index;
        var owners = Ring(node).Ranges.First(range => slot <= range.Last).Owners;
        return 2 * Members.Count(member => owners.Contains(member.Id) && AreOnOneSide(member, node)) > owners.Count;
    }

    /// <summary>Returns the ring as a node sees it.</summary>
    public RingStatus Ring(FakeNode viewer)
    {
        const int Slots = 16384;
        var count = Members.Count;
        var ranges = Enumerable
            .Range(0, count)
            .Select(first => new SlotRange(
                first * Slots / count,
                ((first + 1) * Slots / count) - 1,
                [.. Enumerable.Range(first, Math.Min(3, count)).Select(index => Members[index % count].Id)]
            ));
        return new RingStatus("1", Slots, [.. ranges])
        {
            Members = [.. Members.Select(node => new RingMember(node.Id, $"{node.Host}:8101", null, IsUp(node)))],
        };

        bool IsUp(FakeNode node) => node.Phase != NodePhase.Down && AreOnOneSide(node, viewer);
    }

    private bool AreOnOneSide(FakeNode one, FakeNode other) => CutOff.Contains(one) == CutOff.Contains(other);
}
