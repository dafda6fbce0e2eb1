using System.Globalization;

namespace Toystore.Simulation.Workloads;

/// <summary>How a cluster is backed up and restored while its clients work.</summary>
internal sealed record BackupPlan
{
    /// <summary>The index of a node in the operator's region. Nodes of other regions are not asked.</summary>
    public int Near { get; init; }

    /// <summary>The mean pause between two runs.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>The mean pause between two backups of a single row, and between two restores of a single key.</summary>
    public required TimeSpan ShortPause { get; init; }

    /// <summary>The time for which a run repeats calls that fail, and reads slots in doubt again.</summary>
    public required TimeSpan WaitTimeout { get; init; }

    /// <summary>How often a call ends its run, which is then resumed: 0..1.</summary>
    public required double Interruptions { get; init; }

    /// <summary>How often the place fails a call: 0..1.</summary>
    public required double PlaceFailures { get; init; }

    /// <summary>The mean time that the place takes for a slow call.</summary>
    public required TimeSpan PlaceDelay { get; init; }

    /// <summary>True if missing keys are restored as well.</summary>
    public required bool Restores { get; init; }

    /// <summary>The time by which marks are behind the clocks.</summary>
    public required TimeSpan Margin { get; init; }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"a backup{(Restores ? " or a restore" : "")} every {Pause.TotalSeconds:0.00} s");
}
