using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <content>The way from a start, or from a silent leader, to a new leader.</content>
internal sealed partial class LogVoter
{
    // A voter whose topology is behind its term would choose a term that is already outdated.
    private bool MayLead => _electorate.Voters.Members.Contains(_self) && Term.Generation == _electorate.Generation;

    private IEnumerable<NodeId> OtherElectors => _electorate.Electors.Where(node => node != _self);

    private Instant PollAt(Role.Following following) =>
        MayLead ? following.HeardAt + _options.Silence + (Rank * _options.Stagger) : Instant.Never;

    private Survey NewSurvey(Instant now) => new(NextNonce(), now, _options);

    private Status StatusFor(ulong survey, Instant now) => new(Term, survey, _log.Last, Trust, _disk.SyncedTerm == Term, IsLed(now));

    // Followers hear a leader's last heartbeat at slightly different times. The first to time out must find the others willing.
    private bool IsLed(Instant now) =>
        _role is Role.Leading or Role.Candidate || (_role is Role.Following following && now < following.HeardAt + (_options.Silence / 2));

    private void Promise(NodeId candidate, Prepare prepare, Instant now)
    {
        if (prepare.Term == Term && _role is Role.Polling)
        {
            Follow(heardAt: now);
        }
        else if (prepare.Term == Term && _role is Role.Following following)
        {
            following.HeardAt = now;
        }

        Send(candidate, StatusFor(prepare.Survey, now));
    }

    private void Stand(Instant now)
    {
        Term = new Term(Term.Generation, Term.Number + 1, NextNonce());
        Ask(new Role.Preparing(NewSurvey(now)), now);
    }

    // A candidate's questions keep the others from standing, so one that cannot win must stop asking.
    private void AskAgain(Role.Asking asking, Instant now)
    {
        var survey = asking.Survey;
        survey.ForgetSilent(now);
        var timeout = survey.HasQuorum(_electorate, static _ => true) ? _options.StepTimeout : _options.Silence;
        if (asking is Role.Candidate && now >= survey.Began + timeout)
        {
            Follow(heardAt: now);
        }
        else
        {
            Ask(asking, now);
        }
    }

    private void Ask(Role.Asking asking, Instant now)
    {
        _role = asking;
        asking.Survey.NoteAsked(now);
        foreach (var node in OtherElectors)
        {
            Send(node, asking is Role.Candidate ? new Prepare(Term, asking.Survey.Id) : new Poll(Term, asking.Survey.Id));
        }

        if (asking is Role.Copying copying)
        {
            Send(copying.Source, new Fetch(Term, new LogExtent(_log.Last, copying.Shared), copying.Target));
        }

        Conclude(now);
    }

    // Takes the next step if the answers so far allow it.
    private void Conclude(Instant now)
    {
        var survey = ((Role.Asking)_role).Survey;
        survey.Add(_self, StatusFor(survey.Id, now), now);
        switch (_role)
        {
            case Role.Starting when KnowsHighestTerm(survey, now):
                Follow(heardAt: survey.ShowsLeader ? now : now - _options.Silence);
                break;
            case Role.Polling when survey.HasQuorum(_electorate, IsWilling):
                Stand(now);
                break;
            case Role.Preparing when survey.HasQuorum(_electorate, IsPromise):
            case Role.Copying copying when HasLostSource(copying, now):
                Ask(new Role.Choosing(NewSurvey(now)), now);
                break;
            case Role.Choosing when ShowsEveryCommit(survey, now):
                var (source, target) = survey.Best;
                CopyOrLead(source, target, shared: Commit, now);
                break;
        }
    }

    // A voter whose disk hangs will not sync the next term either. Counting it, two candidates could block a third one in turns.
    private static bool IsWilling(Status answer) => !answer.IsLed && answer.IsTermSynced;

    private static bool HasLostSource(Role.Copying copying, Instant now) =>
        copying.Survey.AnswerOf(copying.Source) is { } answer
            ? answer.Last != copying.Target
            : copying.Survey.IsOutOfReach(copying.Source, now);

    private bool IsPromise(Status answer) => answer.Term == Term && answer.IsTermSynced;

    // Every quorum that a lost disk was part of has a member in any majority of the other voters.
    private bool KnowsHighestTerm(Survey survey, Instant now)
    {
        var others = VoterGroup.MajorityOf(_electorate.Voters.Members.Remove(_self));
        return survey.HasHeardAllReachable(OtherElectors, now) && (Trust != DiskTrust.Lost || survey.HasQuorum(others, static _ => true));
    }

    // A restarted voter may have been the quorum's only witness of a commit, and may have forgotten it. The other witness is then among
    // the voters that have yet to answer.
    private bool ShowsEveryCommit(Survey survey, Instant now) =>
        survey.HasQuorum(_electorate, answer => IsPromise(answer) && answer.Trust == DiskTrust.Verified)
        || (survey.HasQuorum(_electorate, IsPromise) && survey.HasHeardAllReachable(OtherElectors, now));

    private void Copy(Role.Copying copying, LogPiece piece, Instant now)
    {
        if (HasDiverged(piece))
        {
            DropLog();
            CopyOrLead(copying.Source, copying.Target, shared: 0, now);
        }
        else if (piece.End > copying.Shared && TryTake(piece))
        {
            CopyOrLead(copying.Source, copying.Target, shared: piece.End, now);
        }
    }

    private void CopyOrLead(NodeId source, LogPosition target, long shared, Instant now)
    {
        if (_log.Has(target))
        {
            Lead(now);
        }
        else
        {
            Ask(new Role.Copying(NewSurvey(now), source, target, shared), now);
        }
    }
}
