using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <summary>
/// One voter of a replicated log: terms, elections and replication, for entries that are only bytes. The host passes in the time and what
/// has arrived, carries out <see cref="Effects"/>, and writes what <see cref="BeginWrite"/> returns. One thread at a time.
/// </summary>
/// <remarks>
/// Replication is Raft's (Ongaro and Ousterhout, ATC 2014). The election is that of Paxos: a candidate collects promises, and copies the
/// best log that they show. So any voter can win, and the host's <see cref="Rank"/> decides, not the length of a log.
/// <code>
/// Starting --> Following --> Polling --> Preparing --> Choosing --> Copying --> Leading
///                  ^-------------- a higher term, a leader, or a timeout ----------'
/// </code>
/// Unlike Raft, it does not trust a disk to have kept its writes (<see cref="DiskTrust"/>). A committed entry survives a disk that is known
/// to be lost. It also survives one that was silently rolled back, if a voter that remembers what the disk forgot can be reached.
/// <para>
/// This file dispatches. <c>LogVoter.Electing</c>, <c>LogVoter.Following</c> and <c>LogVoter.Leading</c> have the roles.
/// </para>
/// </remarks>
internal sealed partial class LogVoter
{
    private readonly NodeId _self;
    private readonly LogOptions _options;
    private readonly Random _random;
    private readonly ulong _life;
    private readonly LogEntries _log = new();
    private readonly LogDisk _disk;
    private Electorate _electorate;
    private Role _role;

    /// <summary>Creates a voter from what its disk has. Call <see cref="Advance"/> next.</summary>
    public LogVoter(NodeId self, Electorate electorate, LogWrite stored, LogOptions options, Random random, Instant now)
    {
        Invariant.Require(stored.Piece.Previous == stored.Piece.Cut, "a stored log begins at its cut");
        _self = self;
        _electorate = electorate;
        _options = options;
        _random = random;
        _life = NextNonce();
        _disk = new LogDisk(stored);
        _log.RestartAt(stored.Piece.Cut);
        foreach (var entry in stored.Piece.Entries)
        {
            _log.Add(entry);
        }

        Term = stored.Term > electorate.FirstTerm ? stored.Term : electorate.FirstTerm;
        Trust = stored.IsLost ? DiskTrust.Lost : DiskTrust.Restarted;
        Commit = _log.Cut.Index;
        _role = new Role.Starting(NewSurvey(now));
    }

    /// <summary>The actions and events that the host has yet to take, in order.</summary>
    public Queue<LogEffect> Effects { get; } = new();

    /// <summary>The highest term that this voter has seen.</summary>
    public Term Term { get; private set; }

    /// <summary>The trust that this voter's disk deserves.</summary>
    public DiskTrust Trust { get; private set; }

    /// <summary>The index up to which this voter knows the log to be committed.</summary>
    public long Commit { get; private set; }

    /// <summary>The end of this voter's log.</summary>
    public LogPosition Last => _log.Last;

    /// <summary>The number of voters that would make a better leader. It only delays this voter's candidacy.</summary>
    public int Rank { get; set; }

    /// <summary>The leader of the term, as far as this voter knows; null while there is none.</summary>
    public NodeId? Leader => _role is Role.Leading ? _self : (_role as Role.Following)?.Leader;

    /// <summary>
    /// True if this voter follows a leader, and the two are a majority. It then knows by itself that an answer which it has from that
    /// leader would be confirmed (see <see cref="Confirm"/>), since it would acknowledge a heartbeat that had come with it.
    /// </summary>
    public bool CompletesMajority => _role is Role.Following { Leader: not null } && _electorate.Voters.Needed == 2;

    /// <summary>The time at which to call <see cref="Advance"/> again.</summary>
    public Instant NextDeadline =>
        _role switch
        {
            Role.Following following => PollAt(following),
            Role.Asking asking => asking.Survey.AskAt,
            Role.Leading leading => leading.HeartbeatAt,
            _ => throw new InvalidOperationException($"unknown role {_role}"),
        };

    /// <summary>Returns all entries since the cut, committed or not.</summary>
    public LogPiece ReadAll() => _log.After(0, long.MaxValue);

    /// <summary>Does what has fallen due.</summary>
    public void Advance(Instant now)
    {
        if (now < NextDeadline)
        {
            return;
        }

        switch (_role)
        {
            case Role.Following:
                Ask(new Role.Polling(NewSurvey(now)), now);
                break;
            case Role.Asking asking:
                AskAgain(asking, now);
                break;
            case Role.Leading leading:
                Beat(leading, now);
                break;
        }
    }

    /// <summary>Handles a message.</summary>
    public void Receive(NodeId from, LogMessage message, Instant now)
    {
        if (message.Term > Term)
        {
            Adopt(message.Term, now);
        }

        switch (message, _role)
        {
            case (Poll poll, _):
                Send(from, StatusFor(poll.Survey, now));
                break;
            case (Prepare prepare, _):
                Promise(from, prepare, now);
                break;
            case (Status status, Role.Asking asking):
                asking.Survey.Add(from, status, now);
                Conclude(now);
                break;
            case (LogMessage.Append, _) when message.Term < Term:
                Send(from, new Outdated(Term));
                break;
            case (_, _) when message.Term < Term:
                break;
            case (Append append, Role.Following or Role.Polling):
                Accept(from, append, now);
                break;
            case (TakeOver, Role.Following) when MayLead:
                Stand(now);
                break;
            case (Fetch fetch, _) when _log.Has(fetch.Target):
                Send(from, new Fetched(Term, _log.After(_log.ResumePoint(fetch.Candidate), _options.MessageBytesMax)));
                break;
            case (Fetched fetched, Role.Copying copying):
                Copy(copying, fetched.Piece, now);
                break;
            case (Acknowledged acknowledged, Role.Leading leading):
                NoteAcknowledged(leading, from, acknowledged, now);
                break;
            case (Rejected rejected, Role.Leading leading):
                Resume(leading, from, rejected, now);
                break;
        }
    }

    /// <summary>
    /// Notes that a node refuses connections, which ends the wait for it early. Call it when a message cannot be sent, and also when the
    /// leader's connection breaks: a follower sends nothing unasked.
    /// </summary>
    public void NoteUnreachable(NodeId node, Instant now)
    {
        if (_role is Role.Following following && following.Leader == node)
        {
            following.HeardAt = Instant.Min(following.HeardAt, now - _options.Silence);
        }
        else if (_role is Role.Asking asking)
        {
            asking.Survey.AddUnreachable(node);
            Conclude(now);
        }
    }

    /// <summary>Takes the voters of a newer topology. A new generation ends the term.</summary>
    public void Reconfigure(Electorate electorate, Instant now)
    {
        Invariant.Require(electorate.Generation >= _electorate.Generation, "generations only grow");
        var isNew = electorate.Generation > _electorate.Generation;
        _electorate = electorate;
        if (electorate.FirstTerm > Term)
        {
            Adopt(electorate.FirstTerm, now);
        }

        // The disk may have forgotten a term of this generation, which only its voters know.
        if (isNew && Trust != DiskTrust.Verified)
        {
            Ask(new Role.Starting(NewSurvey(now)), now);
        }
    }

    /// <summary>Returns the next write, which the host syncs; null if there is nothing to write, or if a write is under way.</summary>
    public LogWrite? BeginWrite() => _disk.Begin(Term, Trust == DiskTrust.Lost, _log);

    /// <summary>Notes the end of a write. After a failure, the next write repeats it.</summary>
    public void EndWrite(bool isSynced, Instant now)
    {
        _disk.End(isSynced);
        switch (_role)
        {
            case Role.Following following:
                Acknowledge(following);
                break;
            case Role.Asking:
                Conclude(now);
                break;
            case Role.Leading leading:
                CommitSynced(leading);
                break;
        }
    }

    // A term is no sign of a leader. Only a message from the leader itself, or from the candidate, makes this voter wait for it.
    private void Adopt(Term term, Instant now)
    {
        Term = term;
        if (_role is not Role.Starting)
        {
            Follow(heardAt: now - _options.Silence);
        }
    }

    private Role.Following Follow(Instant heardAt)
    {
        if (_role is Role.Leading)
        {
            Effects.Enqueue(new LogEffect.Deposed());
        }

        var following = new Role.Following(heardAt);
        _role = following;
        return following;
    }

    private void CommitThrough(long index)
    {
        while (Commit < index)
        {
            Commit++;
            Effects.Enqueue(new LogEffect.Committed(Commit, _log[Commit]));
        }
    }

    private void Send(NodeId to, LogMessage message) => Effects.Enqueue(new LogEffect.Send(to, message));

    private ulong NextNonce() => ((ulong)_random.NextInt64() << 1) | 1;
}
