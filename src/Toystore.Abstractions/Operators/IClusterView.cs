using Toystore.Core;

namespace Toystore;

/// <summary>Shows the state of the cluster to operators. Works the same in process and over the wire.</summary>
public interface IClusterView
{
    /// <summary>Returns the state of every member. A member that does not answer within a second is reported as unreachable.</summary>
    ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns the owners of all slots.</summary>
    ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the hints that members keep for owners that missed writes. A member that does not answer within a second is reported as
    /// unknown.
    /// </summary>
    ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the state of repairs between the members, for one slot (0..16383) if one is given. A member that does not answer within a
    /// second is reported as unknown.
    /// </summary>
    ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes every member compare its slots with their other owners now instead of within a minute; only one slot (0..16383) if one is
    /// given. Returns at once with the same report as <see cref="RepairAsync"/>. The comparison is finished when no
    /// <see cref="PeerRepair.Ordered"/> is left.
    /// </summary>
    ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default);

    /// <summary>Returns the owners and stand-ins of a key.</summary>
    ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default);
}
