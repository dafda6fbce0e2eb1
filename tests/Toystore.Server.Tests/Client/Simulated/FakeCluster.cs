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

    public Load Load { get; set; }

    /// <summary>True if values are so large that nodes send them on no shared connection.</summary>
    public bool SendsReadsAlone { get; set; }

    /// <summary>The number of attempts that nodes have received.</summary>
    public int Arrivals { get; private set; }

    public void NoteArrival() => Arrivals++;

    public string NewHost() => $"10.0.0.{++_hosts}";

    public FakeNode Join(bool isOld)
    {
        var node = new FakeNode(this, $"n{Nodes.Count + 1}", NewHost()) { IsOld = isOld };
        Nodes.Add(node);
        Members.Add(node);
        return node;
    }

    public RingStatus Ring()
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
            Members = [.. Members.Select(static node => new RingMember(node.Id, $"{node.Host}:8101", null, node.Phase != NodePhase.Down))],
        };
    }
}
