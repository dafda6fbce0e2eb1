using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>The figures of a node's membership at one moment. Counts begin with the process.</summary>
/// <param name="View">The members and their states, this node included.</param>
/// <param name="HealthMultiplier">The factor by which this node stretches its probe interval and timeout; 1 if it is well.</param>
/// <param name="Counts">The counts of the state machine. Read them only under the lock of the loop.</param>
/// <param name="Tally">The counts of the loop.</param>
internal readonly record struct MembershipFigures(MembershipSnapshot View, int HealthMultiplier, SwimCounts Counts, MembershipTally Tally);

/// <summary>Counts packets, bytes and exchanges. Written under the loop's lock, so plain numbers suffice.</summary>
internal sealed class MembershipTally
{
    public long PacketsSent { get; set; }

    public long BytesSent { get; set; }

    public long PacketsReceived { get; set; }

    public long BytesReceived { get; set; }

    /// <summary>The number of table exchanges that this node started.</summary>
    public long Exchanges { get; set; }

    /// <summary>The number of table exchanges that this node started and that failed.</summary>
    public long ExchangesFailed { get; set; }
}
