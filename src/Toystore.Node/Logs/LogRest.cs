using Toystore.Node.Runtime;

namespace Toystore.Node.Logs;

/// <summary>Decides when a set log <em>rests</em>: its voter's clock stands still, so it sends no heartbeats and misses none.</summary>
/// <remarks>
/// Safety uses no clock, so this needs no agreement. Followers rest before their leader does, and so never hear it fall silent. A sender
/// whose leader does not answer asks all voters, which wakes them.
/// </remarks>
internal sealed class LogRest(TimeProvider time)
{
    private static readonly TimeSpan OfFollower = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan OfLeader = TimeSpan.FromSeconds(3);

    private long _usedAt = time.GetTimestamp();
    private Deadline? _beginsAt; // as of the last turn; null if the log must stay awake

    /// <summary>True if nothing has used the log for so long that its leader may rest.</summary>
    public bool IsQuiet => time.GetElapsedTime(Volatile.Read(ref _usedAt)) >= OfLeader;

    /// <summary>Notes a commit, a question about the leader, or a step of an election. Safe to call from any thread.</summary>
    public void NoteUse() => Volatile.Write(ref _usedAt, time.GetTimestamp());

    /// <summary>Returns the time for which the log has rested since the last turn.</summary>
    public TimeSpan BeginTurn() => _beginsAt is { } begin && begin.HasPassed(time) ? time.GetElapsedTime(begin.Timestamp) : TimeSpan.Zero;

    /// <summary>Returns true if the log rests from now on.</summary>
    /// <param name="mayRest">True if this node leads and has no work, or follows a leader that is up.</param>
    /// <param name="isLeader">True if this node leads.</param>
    public bool EndTurn(bool mayRest, bool isLeader)
    {
        var wait = (isLeader ? OfLeader : OfFollower) - time.GetElapsedTime(Volatile.Read(ref _usedAt));
        _beginsAt = mayRest ? Deadline.After(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, time) : null;
        return mayRest && wait <= TimeSpan.Zero;
    }
}
