using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <content>Taking entries from another voter.</content>
internal sealed partial class LogVoter
{
    private void Accept(NodeId leader, Append append, Instant now)
    {
        // A restarted voter has asked only the voters of its own topology for the terms that it may have forgotten.
        if (append.Term.Generation != _electorate.Generation)
        {
            return;
        }

        var following = _role as Role.Following ?? Follow(heardAt: now);
        following.Leader = leader;
        following.HeardAt = now;
        following.Round = Math.Max(following.Round, append.Round);
        if (HasDiverged(append.Piece))
        {
            DropLog();
            following.Shared = 0;
        }

        if (!TryTake(append.Piece))
        {
            Send(leader, new Rejected(Term, new LogExtent(_log.Last, Math.Max(Commit, following.Shared)), append.Round));
            return;
        }

        following.Shared = Math.Max(following.Shared, append.Piece.End);
        CommitThrough(Math.Min(append.Commit, following.Shared));
        _log.CutThrough(Math.Clamp(append.Piece.Cut.Index, _log.Cut.Index, Commit));
        if (append.Verified == _life)
        {
            Trust = DiskTrust.Verified;
        }

        // New entries are acknowledged when they are synced. A heartbeat must not wait for that, or a slow disk would look dead.
        if (append.Piece.Entries.Count == 0 || _disk.SyncedIndex >= append.Piece.End)
        {
            Acknowledge(following);
        }
    }

    private void Acknowledge(Role.Following following)
    {
        if (following.Leader is { } leader)
        {
            Send(leader, new Acknowledged(Term, Math.Min(following.Shared, _disk.SyncedIndex), following.Round, _life));
        }
    }

    private bool HasDiverged(LogPiece piece) => piece.Previous.Index <= Commit && !_log.Has(piece.PositionAt(Math.Min(piece.End, Commit)));

    private void DropLog()
    {
        Effects.Enqueue(new LogEffect.Diverged());
        RestartAt(default);
    }

    // Makes the log the sender's, up to the end of a piece. Returns false if the piece does not continue the log.
    private bool TryTake(LogPiece piece)
    {
        if (!_log.Has(piece.Previous))
        {
            if (piece.Previous != piece.Cut)
            {
                return false;
            }

            Effects.Enqueue(new LogEffect.Skipped(piece.Cut));
            RestartAt(piece.Cut);
        }

        // Entries that are here already must stay with all that follow them: the piece may be a late one.
        for (var index = piece.Previous.Index + 1; index <= piece.End; index++)
        {
            if (!_log.Has(piece.PositionAt(index)))
            {
                Invariant.Require(index > Commit, "a committed entry is never replaced");
                _log.TruncateAfter(index - 1);
                _disk.NoteTruncation(index - 1);
                _log.Add(piece.Entries[(int)(index - piece.Previous.Index - 1)]);
            }
        }

        return true;
    }

    private void RestartAt(LogPosition cut)
    {
        _log.RestartAt(cut);
        _disk.NoteTruncation(0);
        Commit = cut.Index;
    }
}
