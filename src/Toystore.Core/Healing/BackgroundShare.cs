namespace Toystore.Core.Healing;

/// <summary>
/// The share of its full pace that background work may use, so that clients hardly notice it: the feedback of Dynamo §6.5. From time to
/// time it is told how long clients' requests took, and compares their 99th percentile with the one measured without background work.
/// </summary>
/// <remarks>
/// Background work starts with the lowest share. The share grows by a half with every window until clients notice for the first time (slow
/// start, as in TCP). From then on it grows by a quarter, or shrinks in proportion to how much too high the percentile is, by half at most.
/// Without clients it doubles with every window.
/// <para>
/// The percentile without background work is measured while there is none. It follows the load: down quickly, also when requests are
/// quicker <em>with</em> background work, since a value measured under heavy load would excuse anything under light load. If background
/// work never ends (a disk is being refilled), it is held back for one window in ten: a tenth is the price of knowing.
/// </para>
/// <para>
/// Rejected: a limit in milliseconds that an operator has to set (Dynamo's was 50 ms; it depends on the disks, the network and the load),
/// and the latency of the disk alone (clients also wait for the processor and the other owners).
/// </para>
/// </remarks>
internal sealed class BackgroundShare
{
    /// <summary>The lowest share: background work always goes on, however busy clients are.</summary>
    public const double Least = 1 / 64.0;

    /// <summary>The fewest requests of a window that say anything about latency.</summary>
    public const int RequestsLeast = 100;

    private const int WindowsBetweenQuietOnes = 10;
    private const double Goal = 1.5;
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(0.25);

    private double _share = Least;
    private bool _wasNoticed;
    private int _busyWindows;

    /// <summary>The share of the full pace for the window that begins now: <see cref="Least"/> to 1.</summary>
    public double Share => IsQuiet ? Least : _share;

    /// <summary>True if background work is held back now, to measure requests without it.</summary>
    public bool IsQuiet { get; private set; }

    /// <summary>The 99th percentile of latency without background work; null until it is known.</summary>
    public TimeSpan? Idle { get; private set; }

    /// <summary>Evaluates a window that has ended. <paramref name="wasBusy"/>: true if background work was done in it.</summary>
    public void Judge(int requests, TimeSpan percentile99, bool wasBusy)
    {
        if (requests < RequestsLeast)
        {
            // There are no clients to disturb.
            _share = Math.Min(1, 2 * _share);
            IsQuiet = false;
            return;
        }

        if (IsQuiet || !wasBusy)
        {
            Learn(percentile99);
            _busyWindows = 0;
            if (!IsQuiet)
            {
                _share = Least;
                _wasNoticed = false;
            }

            IsQuiet = false;
            return;
        }

        if (Idle is not { } usual || ++_busyWindows >= WindowsBetweenQuietOnes)
        {
            IsQuiet = true;
            return;
        }

        if (percentile99 < usual)
        {
            Learn(percentile99);
        }

        var goal = (usual * Goal) + Slack;
        if (percentile99 > goal)
        {
            _wasNoticed = true;
            _share = Math.Max(Least, _share * Math.Clamp(goal / percentile99, 0.5, 0.95));
        }
        else
        {
            _share = Math.Min(1, _share * (_wasNoticed ? 1.25 : 1.5));
        }
    }

    private void Learn(TimeSpan percentile99) =>
        Idle = Idle is { } idle ? idle + ((percentile99 - idle) / (percentile99 < idle ? 2 : 4)) : percentile99;
}
