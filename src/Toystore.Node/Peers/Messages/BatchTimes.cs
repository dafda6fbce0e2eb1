using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <summary>The time that a leader has spent on a batch of jobs, for the sender's slow log.</summary>
/// <param name="Load">The time to load the keys.</param>
/// <param name="Disk">The time until a quorum had stored the changes.</param>
/// <param name="IsLoading">True if a key is still being loaded.</param>
/// <param name="Runs">The running time of each job; empty if all were fast.</param>
internal sealed record BatchTimes(TimeSpan Load, TimeSpan Disk, bool IsLoading, TimeSpan[] Runs)
{
    /// <summary>The shortest time that is worth reporting.</summary>
    public static readonly TimeSpan Threshold = TimeSpan.FromMilliseconds(1);

    /// <summary>The times of a batch that has not begun.</summary>
    public static readonly BatchTimes Zero = new(default, default, IsLoading: false, []);

    internal long PayloadBound => 11 + (4L * Runs.Length);

    internal void Write(FrameWriter to)
    {
        Write(to, Load);
        Write(to, Disk);
        to.Bool(IsLoading);
        to.U16((ushort)Runs.Length);
        foreach (var run in Runs)
        {
            Write(to, run);
        }
    }

    internal static BatchTimes Parse(ref ByteReader from)
    {
        var load = ReadTime(ref from);
        var disk = ReadTime(ref from);
        var isLoading = from.Bool();
        var count = from.U16();
        from.Require(4 * count <= from.Left);
        var runs = new TimeSpan[from.HasFailed ? 0 : count];
        for (var index = 0; index < runs.Length; index++)
        {
            runs[index] = ReadTime(ref from);
        }

        return new BatchTimes(load, disk, isLoading, runs);
    }

    private static void Write(FrameWriter to, TimeSpan time) => to.U32(uint.CreateSaturating(time.TotalMicroseconds));

    private static TimeSpan ReadTime(ref ByteReader from) => TimeSpan.FromMicroseconds(from.U32());
}
