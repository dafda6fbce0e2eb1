using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <summary>A point that a leader's reply waits for: see <see cref="LogVoter.HasReached"/>.</summary>
/// <param name="Term">The term in which it was set.</param>
/// <param name="Index">The entry that must be committed.</param>
/// <param name="Round">The round in which a majority must have confirmed the term; 0 if only the commit counts.</param>
internal readonly record struct LogMark(Term Term, long Index, long Round);

/// <content>The leader.</content>
internal sealed partial class LogVoter
{
    private Role.Leading Leading => _role as Role.Leading ?? throw new InvalidOperationException("Only a leader does this.");

    /// <summary>Appends an entry, and sends it without waiting for this voter's disk. The bytes must never change.</summary>
    public LogMark Append(ReadOnlyMemory<byte> bytes)
    {
        var leading = Leading;
        _log.Add(new LogEntry(Term, bytes));
        foreach (var follower in leading.Followers)
        {
            SendEntries(leading, follower);
        }

        return MarkEntries();
    }

    /// <summary>Returns the mark of the entries so far. It does not show that this voter still leads.</summary>
    public LogMark MarkEntries() => new(Term, _log.Last.Index, Round: 0);

    /// <summary>
    /// Asks the followers whether this voter still leads. Once the mark is reached, a read that ran before this call has seen every entry
    /// that was committed by then, and only entries that are committed now. No clock is trusted for that.
    /// </summary>
    public LogMark Confirm()
    {
        var leading = Leading;
        leading.Round++;
        SendHeartbeats(leading);
        return new LogMark(Term, _log.Last.Index, leading.Round);
    }

    /// <summary>True if a mark is reached. After <see cref="LogEffect.Deposed"/> it never will be, whatever became of its entry.</summary>
    public bool HasReached(LogMark mark)
    {
        if (_role is not Role.Leading leading || mark.Term != Term || mark.Index > Commit)
        {
            return false;
        }

        var confirmed = 1;
        foreach (var follower in leading.Followers)
        {
            confirmed += follower.Round >= mark.Round ? 1 : 0;
        }

        return confirmed >= _electorate.Voters.Needed;
    }

    /// <summary>Drops the committed entries up to an index, at all voters. One that lacks them skips them.</summary>
    public void Cut(long index)
    {
        Invariant.Require(_role is Role.Leading && index <= Commit, "only a leader cuts, and only what is committed");
        _log.CutThrough(Math.Max(index, _log.Cut.Index));
    }

    /// <summary>Asks another voter to take over. This one leads until it hears of the next term.</summary>
    public void HandOver(NodeId successor)
    {
        Invariant.Require(_role is Role.Leading, "only a leader hands over");
        Send(successor, new TakeOver(Term));
    }

    /// <summary>Stops leading. This voter stands again only after the others have had their chance.</summary>
    public void Resign(Instant now)
    {
        Invariant.Require(_role is Role.Leading, "only a leader resigns");
        Follow(heardAt: now);
    }

    private void Lead(Instant now)
    {
        var last = _log.Last.Index;
        var followers = _electorate.Voters.Members.Remove(_self).Select(voter => new Progress(voter, last, now));
        _role = new Role.Leading([.. followers], first: last + 1) { HeartbeatAt = now + _options.Heartbeat };
        Effects.Enqueue(new LogEffect.Elected(Term));

        // The entries of earlier terms are committed with this one.
        Append(default);
    }

    // A leader that hears from no majority steps down, or its heartbeats would keep those that it reaches from electing another.
    private void Beat(Role.Leading leading, Instant now)
    {
        if (1 + leading.Followers.Count(follower => now < follower.HeardAt + _options.Silence) < _electorate.Voters.Needed)
        {
            Follow(heardAt: now);
            return;
        }

        leading.HeartbeatAt = now + _options.Heartbeat;
        SendHeartbeats(leading);
    }

    private void NoteAcknowledged(Role.Leading leading, NodeId from, Acknowledged answer, Instant now)
    {
        if (FollowerOf(leading, from) is { } follower)
        {
            follower.HeardAt = now;
            follower.Acknowledge(answer, _log.Last.Index);
            CommitSynced(leading);
            SendEntries(leading, follower);
        }
    }

    private void Resume(Role.Leading leading, NodeId from, Rejected answer, Instant now)
    {
        if (FollowerOf(leading, from) is not { } follower)
        {
            return;
        }

        follower.HeardAt = now;
        if (follower.TryResume(answer.Round, _log.ResumePoint(answer.Follower), leading.Round + 1))
        {
            leading.Round++;
            SendPiece(leading, follower, _options.MessageBytesMax);
            SendEntries(leading, follower);
        }
    }

    // An entry of an earlier term can be on a majority of the disks and still be replaced (Raft §5.4.2), so only this term's are counted.
    private void CommitSynced(Role.Leading leading)
    {
        Span<long> synced = stackalloc long[leading.Followers.Length + 1];
        synced[^1] = _disk.SyncedIndex;
        for (var i = 0; i < leading.Followers.Length; i++)
        {
            synced[i] = leading.Followers[i].Synced;
        }

        synced.Sort();
        if (synced[^_electorate.CommitQuorum] >= leading.First)
        {
            CommitThrough(synced[^_electorate.CommitQuorum]);
        }

        if (Math.Min(Commit, _disk.SyncedIndex) >= leading.First)
        {
            Trust = DiskTrust.Verified;
        }
    }

    private void SendHeartbeats(Role.Leading leading)
    {
        foreach (var follower in leading.Followers)
        {
            SendPiece(leading, follower, bytesMax: 0);
        }
    }

    private void SendEntries(Role.Leading leading, Progress follower)
    {
        while (follower.Sent < _log.Last.Index && _log.BytesBetween(follower.WindowStart, follower.Sent) < _options.WindowBytesMax)
        {
            SendPiece(leading, follower, _options.MessageBytesMax);
        }
    }

    private void SendPiece(Role.Leading leading, Progress follower, int bytesMax)
    {
        var piece = _log.After(follower.Sent, bytesMax);
        follower.Sent = piece.End;
        Send(follower.Voter, new Append(Term, piece, Commit, leading.Round, follower.Verified));
    }

    private static Progress? FollowerOf(Role.Leading leading, NodeId voter)
    {
        foreach (var follower in leading.Followers)
        {
            if (follower.Voter == voter)
            {
                return follower;
            }
        }

        return null;
    }
}
