using Toystore.Core;

namespace Toystore.Tests.Server.Resp;

/// <summary>A cluster of which only the members are asked.</summary>
internal sealed class RingOfMembers : IClusterView
{
    /// <summary>One member, n1, which owns all slots and takes Redis clients.</summary>
    public RingStatus Ring { get; set; } =
        new("1.1", 16384, [new SlotRange(0, 16383, ["n1"])]) { Members = [new RingMember("n1", null, "127.0.0.1:7101", true)] };

    /// <summary>The member that drains; null for none.</summary>
    public string? Draining { get; set; }

    /// <summary>The write quorum; null for a majority.</summary>
    public int? W { get; set; }

    /// <summary>The wait for the members' answers.</summary>
    public Func<Task> BeforeStatus { get; set; } = static () => Task.CompletedTask;

    public Func<Task> BeforeRing { get; set; } = static () => Task.CompletedTask;

    public async ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default)
    {
        await BeforeRing();
        return Ring;
    }

    public async ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default)
    {
        await BeforeStatus();
        return new ClusterStatus(
            "c",
            Ring.Epoch,
            "n1",
            true,
            "All is well.",
            3,
            Ring.Members.Count,
            (Ring.Members.Count / 2) + 1,
            W ?? (Ring.Members.Count / 2) + 1,
            [
                .. Ring.Members.Select(member => new MemberStatus(
                    member.Id,
                    "z",
                    1,
                    "127.0.0.1:1",
                    null,
                    member.Redis,
                    1,
                    member.Up,
                    null,
                    member.Up
                        ? new NodeStatus("1", 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, "os", null) { IsDraining = member.Id == Draining }
                        : null
                )),
            ]
        );
    }

    public ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
