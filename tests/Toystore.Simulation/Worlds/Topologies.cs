using System.Collections.Concurrent;
using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Cluster;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <summary>The topologies of the clusters that are simulated; making one takes longer than many a run, so that runs share them.</summary>
internal static class Topologies
{
    /// <summary>How long a node rests between two rounds of verifying its disk.</summary>
    public static readonly TimeSpan ScrubPause = TimeSpan.FromSeconds(60);

    private static readonly ConcurrentDictionary<
        (int Members, int Zones, int N, int R, int W, bool Replaces, bool Counts, bool HasLocalKeys),
        NodeSetup
    > Made = new();

    private static readonly ConcurrentDictionary<
        (int Members, int Zones, int N, int R, int W, bool Replaces, bool Counts, int Joiner),
        NodeSetup
    > MadeJoiners = new();

    /// <summary>A cluster of this shape, as its first node is set up.</summary>
    public static NodeSetup Of(Shape shape) =>
        Made.GetOrAdd(
            (shape.Members, shape.Zones, shape.N, shape.R, shape.W, shape.Replaces, shape.Counters is not null, shape.HasLocalKeys),
            key =>
            {
                var setup = OptionsReader.Read(OptionsOf(shape), out var problems)
                    ?? throw new InvalidOperationException(string.Join(" ", problems));
                return key.HasLocalKeys ? new NodeSetup(setup.Self, WithLocalKeys(setup.Topology)) : setup;
            }
        );

    /// <summary>How a node is set up that joins it, and was told where the founders are.</summary>
    public static NodeSetup JoinerOf(Shape shape, int index) =>
        MadeJoiners.GetOrAdd(
            (shape.Members, shape.Zones, shape.N, shape.R, shape.W, shape.Replaces, shape.Counters is not null, index),
            _ =>
            {
                var options = OptionsOf(shape);
                options.NodeId = IdOf(index);
                options.Joins = true;
                options.Members.Add(MemberOf(index, shape.Zones));
                return OptionsReader.Read(options, out var problems) ?? throw new InvalidOperationException(string.Join(" ", problems));
            }
        );

    /// <summary>How the nodes of such a cluster are set up.</summary>
    public static ToystoreOptions OptionsOf(Shape shape)
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            N = shape.N,
            R = shape.R,
            W = shape.W,
            Store = StoreKind.Memory,
            Durability = shape.Durability,
            StaleReads = shape.AllowsStaleReads,
            RequestsMax = shape.RequestsMax,
            SiblingsMax = shape.SiblingsMax,
            ScrubPause = ScrubPause,
            Timeout = shape.Work.WaitTimeout,
        };
        options.Policies.Add(new PolicyOptions { Prefix = Workload.LastWritePrefix, Policy = "lww" });
        if (shape.Replaces)
        {
            options.Policies.Add(new PolicyOptions { Policy = "replace" });
        }

        if (shape.Counters is not null)
        {
            options.Policies.Add(new PolicyOptions { Prefix = CounterPlan.Prefix, Policy = "counters" });
        }

        for (var i = 0; i < shape.Members; i++)
        {
            options.Members.Add(MemberOf(i, shape.Zones));
        }

        return options;
    }

    /// <summary>The name of a zone.</summary>
    public static string ZoneOf(int index) => string.Create(CultureInfo.InvariantCulture, $"z{index + 1}");

    private static string IdOf(int index) => string.Create(CultureInfo.InvariantCulture, $"n{index + 1:x}");

    private static MemberOptions MemberOf(int index, int zones) =>
        new()
        {
            Id = IdOf(index),
            Peer = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{7001 + index}"),
            Zone = zones == 1 ? Member.ZoneDefault : ZoneOf(index % zones),
        };

    private static Topology WithLocalKeys(Topology topology) =>
        Topology.Found(
            topology.ClusterId,
            topology.Members.ToArray(),
            topology.Quorums,
            topology.Policies.Rules.ToArray(),
            new RegionLayout([], [], Workload.PlainPrefixes)
        );
}
