using Toystore.Core;
using Toystore.Core.Logs;

namespace Toystore.Tests.Model.Voters;

/// <summary>A machine of a <see cref="VoterWorld"/>.</summary>
internal sealed class VoterNode(int number)
{
    public NodeId Id { get; } = new((ulong)number);

    public bool IsUp { get; set; } = true;

    /// <summary>Its state machine; null while it is down, or takes no part in the log.</summary>
    public LogVoter? Voter { get; set; }

    public LogWrite Disk { get; set; } = LogWrite.New;

    /// <summary>The disk before its last write.</summary>
    public LogWrite DiskBefore { get; set; } = LogWrite.New;

    /// <summary>The number of the topology that it has.</summary>
    public int Topology { get; set; }

    /// <summary>An earlier state of the disk, to which it may be rolled back.</summary>
    public (LogWrite Disk, int Topology)? Snapshot { get; set; }

    /// <summary>True from the loss of writes until a leader has made up for it.</summary>
    public bool IsDamaged { get; set; }

    public Instant PausedUntil { get; set; }

    public TimeSpan WriteTimeMax { get; set; } = TimeSpan.FromMilliseconds(4);

    public bool IsDiskFailing { get; set; }

    /// <summary>The deadline for which a timer is set.</summary>
    public Instant WakeAt { get; set; } = Instant.Never;

    /// <summary>The last committed entry that its state machine has reported.</summary>
    public long Applied { get; set; }

    /// <summary>The requests that wait at this leader, each with the last entry that was committed before it began.</summary>
    public List<(LogMark Mark, long CommittedBefore)> Waiting { get; } = [];

    public bool Leads => Voter?.Leader == Id;

    public override string ToString() => $"{Id}";
}
