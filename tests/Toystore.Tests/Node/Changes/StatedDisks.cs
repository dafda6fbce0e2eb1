using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

/// <summary>The members of a document, each of which says of its disk what a test wrote down.</summary>
internal sealed class StatedDisks(Func<Topology> topology) : IClusterView
{
    /// <summary>A MiB for each copy where there are three members, and 4/3 where there are four.</summary>
    public long BytesUsed { get; set; } = 16384L << 20;

    public Dictionary<string, long> Free { get; } = [];

    public HashSet<string> Away { get; } = [];

    /// <summary>Members that are refused, because they run an older release.</summary>
    public HashSet<string> Outdated { get; } = [];

    public ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default)
    {
        var members = topology()
            .Members.ToArray()
            .Select(member => member.Id.ToString())
            .Select(id => new MemberStatus(
                id,
                "default",
                1,
                "127.0.0.1:1",
                null,
                null,
                0,
                !Away.Contains(id),
                null,
                Away.Contains(id) || Outdated.Contains(id)
                    ? null
                    : new NodeStatus("1", 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, BytesUsed, Free.GetValueOrDefault(id, 1L << 40), "os", null)
                    {
                        Level = ClusterLevel.Newest,
                    }
            ));
        var level = topology().Level.Number;
        var status = new ClusterStatus("c", "1.1", "n1", true, "s", 3, 3, 2, 2, [.. members]) { Level = level };
        return ValueTask.FromResult(status with { Upgrade = PendingRaise.Of(level, status.Members, Outdated.Contains) });
    }

    public ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
