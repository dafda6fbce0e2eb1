namespace Toystore.Core.Logs;

/// <summary>A leader's knowledge of one follower.</summary>
/// <param name="voter">The follower.</param>
/// <param name="start">The end of the leader's log at its election, which is its first guess for the follower's.</param>
/// <param name="now">The time of the election.</param>
internal sealed class Progress(NodeId voter, long start, Instant now)
{
    private long _resumedAt = start;
    private long _resumedInRound;
    private ulong _life;
    private long _verifiedAt;

    /// <summary>The follower.</summary>
    public NodeId Voter => voter;

    /// <summary>The index up to which entries have been sent. The leader goes on without waiting for answers.</summary>
    public long Sent { get; set; } = start;

    /// <summary>The index up to which the follower has synced the leader's log.</summary>
    public long Synced { get; private set; }

    /// <summary>The latest round in which the follower has confirmed the term.</summary>
    public long Round { get; private set; }

    /// <summary>The time of its last answer.</summary>
    public Instant HeardAt { get; set; } = now;

    /// <summary>The index after which entries are on their way.</summary>
    public long WindowStart => Math.Max(Synced, _resumedAt);

    /// <summary>The follower's life, once it has caught up; otherwise 0.</summary>
    public ulong Verified => Synced >= _verifiedAt ? _life : 0;

    /// <summary>Notes an acknowledgement.</summary>
    public void Acknowledge(LogMessage.Acknowledged answer, long leaderLast)
    {
        // An earlier process may have acknowledged any entry that the leader has, and the disk may have lost it since.
        if (answer.Life != _life)
        {
            _life = answer.Life;
            _verifiedAt = leaderLast;
            Synced = 0;
        }

        Synced = Math.Max(Synced, answer.Synced);
        Round = Math.Max(Round, answer.Round);
    }

    /// <summary>
    /// Goes back to where the follower's log ends, from a new round on. The messages that were already on their way are rejected too, and
    /// are ignored by their round: each would send everything again.
    /// </summary>
    /// <returns>False if the rejection was ignored.</returns>
    public bool TryResume(long rejectedRound, long index, long newRound)
    {
        if (rejectedRound < _resumedInRound)
        {
            return false;
        }

        Sent = index;
        Synced = Math.Min(Synced, index);
        _resumedAt = index;
        _resumedInRound = newRound;
        return true;
    }
}
