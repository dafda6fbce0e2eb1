using Toystore.Core.Bytes;

namespace Toystore.Node.Running;

/// <summary>The times that the leader has spent on a batch, for the slow log of its sender.</summary>
internal sealed class LeaderTimes
{
    private static readonly TimeSpan RunMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(3);

    private Dictionary<int, TimeSpan>? _runs; // by the operation's place in the batch; only the long ones

    /// <summary>The time for which it has waited for keys.</summary>
    public TimeSpan Load { get; set; }

    /// <summary>The time for which it has waited for its commit; zero if it only reads.</summary>
    public TimeSpan Disk { get; set; }

    /// <summary>True if they are worth reporting.</summary>
    public bool AreLong => _runs is not null || Load + Disk >= WaitMin;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static LeaderTimes Read(ref ByteReader from)
    {
        var times = new LeaderTimes { Load = ReadTime(ref from), Disk = ReadTime(ref from) };
        for (var left = from.Count(bytesEach: 5); left > 0; left--)
        {
            times.AddRun(from.Number(limit: int.MaxValue), ReadTime(ref from));
        }

        return times;
    }

    /// <summary>Adds a run of an operation, unless it was short.</summary>
    public void AddRun(int index, TimeSpan took)
    {
        if (took >= RunMin)
        {
            _runs ??= [];
            _runs[index] = _runs.GetValueOrDefault(index) + took;
        }
    }

    /// <summary>Adds the times to those of the batch's operations. Most of them share one object.</summary>
    public void AddTo(Operation[] operations)
    {
        var shared = new OperationTimes(Load, TimeSpan.Zero, Disk);
        foreach (var (index, operation) in operations.Index())
        {
            var times = _runs is not null && _runs.TryGetValue(index, out var run) ? shared with { Run = run } : shared;
            operation.Times = operation.Times is { } before
                ? new(before.Load + times.Load, before.Run + times.Run, before.Disk + times.Disk)
                : times;
        }
    }

    /// <summary>Writes the times, in microseconds.</summary>
    public void Write(ByteWriter to)
    {
        WriteTime(to, Load);
        WriteTime(to, Disk);
        to.Count(_runs?.Count ?? 0);
        foreach (var (index, run) in _runs ?? [])
        {
            to.Count(index);
            WriteTime(to, run);
        }
    }

    private static void WriteTime(ByteWriter to, TimeSpan time) => to.U32(uint.CreateSaturating(time.TotalMicroseconds));

    private static TimeSpan ReadTime(ref ByteReader from) => TimeSpan.FromMicroseconds(from.U32());
}
