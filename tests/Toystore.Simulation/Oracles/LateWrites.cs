using System.Globalization;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// A write gets its dot while its client waits, or never. Otherwise a write delayed in a socket or a queue would replace later ones.
/// </summary>
/// <remarks>
/// A dot is later than the end of its write if its reading is above all that any wall clock had shown until then, since no node mints above
/// the highest of these.
/// </remarks>
internal sealed class LateWrites(IClusterUnderTest cluster) : IOracle
{
    // As for deadlines: timers are coarse, and clocks may run a little fast.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(50);
    private const double Fastness = 1.05;

    // The share of a connection's idle time that a node allows for clock drift.
    private const double Silence = 0.05;

    public void FirstStored(StoredDot stored, WriteOp? write)
    {
        if (write is not { IsPending: false, TimedFrom: { } from } || write.Options.Timeout is not { } timeout)
        {
            return;
        }

        // Its client may have lost the connection before the time was up, and a clock may have jumped since.
        var left = from + timeout - write.EndedAt;
        var latest =
            write.LatestClockAtEnd + ((left > TimeSpan.Zero ? left : TimeSpan.Zero) * Fastness) + Slack + (write.EndedAt * Silence);
        var minted = stored.Sibling.Dot.Time.Physical.ToDateTimeOffset();
        if (minted > latest && TimeSpan.FromTicks(cluster.Loop.Now) > from + timeout)
        {
            cluster.Violations.Add(
                FailureKind.Causality,
                nameof(LateWrites),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"A write was carried out {(minted - latest).TotalSeconds:0.000} s after its time was up: {write}."
                )
            );
        }
    }
}
