using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Toystore.Client;

/// <summary>
/// A call from its start to its result, with the attempts that it takes (docs/protocols/calls.md, "Where a call goes"). Whenever it is
/// woken, it takes the results that have come, checks its time, and begins the next attempt if one is due.
/// </summary>
/// <remarks>
/// A read may have several attempts at a time, and the first answer counts. So may a numbered write. Any other write has one, and gets
/// another only if that has changed nothing. Only <see cref="Wake"/> may be called from other threads.
/// </remarks>
internal sealed partial class PendingCall(CallRouter router, Call call) : IDisposable
{
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly Call _call = call;
    private readonly CallSignal _signal = new(router.Context.Time);
    private readonly List<Attempt> _attempts = new(capacity: 1); // the ones under way
    private TimeSpan _beganAt = router.Context.Now;
    private CallHistory? _history; // null until the call meets a problem

    /// <summary>The call as its caller has described it.</summary>
    public ref readonly Call Call => ref _call;

    /// <summary>The caller's span; null outside a trace.</summary>
    public Activity? Span { get; } = Activity.Current is { IdFormat: ActivityIdFormat.W3C } span ? span : null;

    private ClientContext Context => router.Context;

    private CallHistory History => _history ??= new CallHistory(Context.Disposed.UnsafeRegister(WakeCall, this));

    private int SharingWeight => _call.MayShare ? 1 : 0;

    private bool FailsFast => _call.FailsFast || Context.Options.IsInteractive || FailFast.IsActive;

    // A write that timed out only because it was sent late would be unknown for no fault of the cluster.
    private TimeSpan Deadline =>
        _call.Limit
        + (
            HasLostTry ? _numbered!.OpenSince
            : _call.Kind == CallKind.Write && _attempts is [{ IsSent: true } write, ..] ? write.Since
            : _beganAt
        );

    /// <summary>Runs the call. Throws only if it is cancelled, or its request cannot be made.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Sent> RunAsync(CancellationToken cancellationToken)
    {
        Context.CountCall(SharingWeight);
        using var owned = this;
        using var cancelling = cancellationToken.UnsafeRegister(WakeCall, this);

        // A slow name server would use up the time of a new client's first calls, which may be all the calls that it makes.
        if (!Context.FirstLookup.IsCompleted && !_call.FailsFast && !FailFast.IsActive)
        {
            await Context.FirstLookup.WaitAsync(cancellationToken);
            _beganAt = Context.Now;
        }

        while (true)
        {
            var now = Context.Now;
            if ((TakeResults(now) ?? EndIfOver(now, cancellationToken) ?? BeginAttemptIfDue(now)) is { } result)
            {
                ClientMetrics.CountIfUnknown(_call, result);
                return result;
            }

            await _signal.WaitAsync(NextCheck(now) - now);
        }
    }

    /// <summary>Makes the call look at its attempts.</summary>
    public void Wake() => _signal.Set();

    /// <summary>Gives up the attempts that are still under way.</summary>
    public void Dispose()
    {
        Context.CountCall(-SharingWeight);
        _signal.Dispose();
        _attempts.ForEach(static attempt => attempt.Abandon());
        _numbered?.End();
        _history?.Dispose();
    }

    private static void WakeCall(object? call) => ((PendingCall)call!).Wake();

    private Sent? TakeResults(TimeSpan now)
    {
        while (_attempts.Find(static attempt => attempt.Result is not null) is { Result: { } result } attempt)
        {
            _attempts.Remove(attempt);
            if (Take(attempt, result, now) is { } final)
            {
                return final;
            }
        }

        return null;
    }

    // Returns the result of the call if the attempt has decided it.
    private Sent? Take(Attempt attempt, Sent result, TimeSpan now)
    {
        switch (result)
        {
            case Sent.Faulted when HasOpenTry:
                _numbered!.MayRepeat = false;
                return null;
            case Sent.Faulted(var problem):
                problem.Throw();
                break;
            case Sent.SendAlone when !Context.IsDisposed:
                var isLargeRead = _call.Kind == CallKind.Read && attempt.IsSent;
                var request = Begin(attempt.Link, now, isLargeRead ? Transport.LargeRead : Transport.Request);
                _history?.SecondTry?.GoOnWith(attempt, request);
                return null;
            case Sent.SendAlone or Sent.Returned:
                return null;
        }

        if (_numbered is not null && !NumberedWrite.IsSettled(result))
        {
            return TakeUnsettled(_numbered, attempt, result, now);
        }

        var verdict = router.Judge(attempt, result, now);
        if (verdict == Verdict.Served)
        {
            NoteWinner(attempt, now);
            return result;
        }

        History.Note(attempt, result, verdict, now);
        return result is Sent.Lost { IsTooLarge: true } || (_call.Kind == CallKind.Write && Replies.IsUnknown(result)) ? result : null;
    }

    private void NoteWinner(Attempt winner, TimeSpan now)
    {
        if (_history?.SecondTry?.RefundIfQuick(winner, now) == true)
        {
            _attempts.ForEach(CallRouter.NoteUnanswered);
        }
    }

    private Sent? EndIfOver(TimeSpan now, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested && (!_call.MustBeAwaited || (!HasLostTry && WithdrawAll())))
        {
            throw new OperationCanceledException(cancellationToken);
        }

        if (Context.IsDisposed)
        {
            return !HasLostTry && WithdrawAll()
                ? new Sent.Nowhere("The client was disposed of before the call was sent.")
                : new Sent.Lost("The client was disposed of before the answer was complete.");
        }

        if (now < Deadline)
        {
            return null;
        }

        if (WithdrawAll())
        {
            _attempts.ForEach(attempt => History.Note(attempt, Sent.Unreached.Silent, Verdict.NodeTrouble, now));
            return Failure();
        }

        // A write may have been sent just now, which has moved its deadline.
        return now < Deadline ? null : TimeOut();
    }

    private bool WithdrawAll() => _attempts.TrueForAll(static attempt => attempt.TryWithdraw());

    private Sent TimeOut()
    {
        var unanswered = _attempts.FindAll(static attempt => attempt.IsSent);
        unanswered.ForEach(CallRouter.NoteUnanswered);
        router.Budget.NoteOverload();
        var node = unanswered[0].Link.Address;
        var timeout = new Sent.Lost(FormattableString.Invariant($"{node} did not answer within {_call.Limit.TotalSeconds:0.###} s."));
        return _call.Kind == CallKind.Read ? _history?.Answer ?? timeout : timeout;
    }

    private Sent Failure() => _numbered?.Lost ?? History.Failure(router.SilentNodes(_call), Context);

    // Returns the result of the call if no attempt is left to make.
    private Sent? BeginAttemptIfDue(TimeSpan now)
    {
        if (now >= _history?.SettlesAt || (_history is { WithoutQuorum.Count: > 0 } && IsWithoutMajority()))
        {
            return History.Answer;
        }

        if (now < _history?.PausedUntil)
        {
            return null;
        }

        if (_attempts is [{ IsStalled: true, Carrier.Watch.HasFoundSilence: true } silent] && _call.OnlyWaits)
        {
            return LeaveToCaller(silent, now);
        }

        if (HasOpenTry && _attempts.TrueForAll(static attempt => attempt.IsStalled))
        {
            return Repeat(_numbered!, now);
        }

        if (_attempts.Count == 0 && _history is { Refusal: not null, SecondTry: null })
        {
            return TryAgainAfterRefusal(now);
        }

        if (_attempts.Count == 0 && _history is { Refusals: > 1 })
        {
            return _history.Answer;
        }

        if (_attempts.TrueForAll(static attempt => attempt.IsStalled && attempt.Call.Kind == CallKind.Read))
        {
            return MoveToNextNode(now);
        }

        if (now >= SlowAt())
        {
            TryAgainBesideSlowAttempt(now);
        }

        return null;
    }

    private bool IsWithoutMajority() => _attempts.Count == 0 && !HasLostTry && router.HasNoMajority(_call, History.WithoutQuorum);

    // The answer may still come, so the call waits for it as long as a repetition would have no node.
    private Sent.Lost? LeaveToCaller(Attempt silent, TimeSpan now)
    {
        if (router.Choose(_call, tried: null) is not null)
        {
            return new Sent.Lost($"{silent.Link.Address} fell silent before it answered.");
        }

        router.NoteNoNode(_call, FailsFast);
        History.BackOff(now);
        return null;
    }

    private Sent? MoveToNextNode(TimeSpan now)
    {
        _attempts.ForEach(stalled => History.NoteStalled(stalled));
        var lacksQuorum = _history is { WithoutQuorum.Count: > 0 };
        if (router.Choose(_call, _history?.Tried, wasRefused: lacksQuorum) is { } node)
        {
            if (_history is { HasFailed: true })
            {
                ClientMetrics.CountRetry(lacksQuorum ? ClientMetrics.Refused : ClientMetrics.NodeTrouble);
            }

            Begin(node, now, Transport.Any);
            return null;
        }

        if (_attempts.Count == 0 && lacksQuorum)
        {
            return History.Answer;
        }

        var mayWait = router.NoteNoNode(_call, FailsFast || History.IsHopeless);
        if (_attempts.Count == 0 && (History.Refusal is not null || !mayWait))
        {
            return Failure();
        }

        History.BackOff(now);
        return null;
    }

    // The refusal may be the call's own trouble, so it gets one more node, and only if there is time for as long an answer.
    private Sent? TryAgainAfterRefusal(TimeSpan now)
    {
        var hasTime = FailsFast ? now - _beganAt < RetryBudget.Quick : now - _beganAt < Deadline - now;
        if (!hasTime || router.ChooseForSecondTry(_call, History.Tried, maySameNode: !FailsFast && !History.IsOverloaded) is not { } node)
        {
            return History.Answer;
        }

        if (TryBeginSecondTry(node, now, Transport.Any, ClientMetrics.Refused))
        {
            return null;
        }

        if (!router.Budget.MayBeRefunded || now - History.RefusedAt >= RetryBudget.Quick)
        {
            return History.Answer;
        }

        History.PausedUntil = now + router.Budget.Pause;
        return null;
    }

    // The node answers its probes, but the attempt's own connection may be dead, and so may any other in a pool.
    private void TryAgainBesideSlowAttempt(TimeSpan now)
    {
        var node = router.ChooseForSecondTry(_call, [.. _attempts.Select(static slow => slow.Link)], maySameNode: true);
        if (node is null || !TryBeginSecondTry(node, now, Transport.NewConnection, ClientMetrics.Slow))
        {
            History.PausedUntil = now + router.Budget.Pause;
        }
    }

    private bool TryBeginSecondTry(NodeLink node, TimeSpan now, Transport transport, string reason)
    {
        if (!router.Budget.TryTake())
        {
            return false;
        }

        ClientMetrics.CountRetry(reason);
        History.SecondTry = new SecondTry(router.Budget, Begin(node, now, transport));
        return true;
    }

    private Attempt Begin(NodeLink node, TimeSpan now, Transport transport)
    {
        var attempt = new Attempt(this, node, now) { Write = _numbered, IsRepeat = HasOpenTry };
        _attempts.Add(attempt);
        node.Send(attempt, transport);
        return attempt;
    }

    // Returns the time at which a call that has no answer gets a second try.
    private TimeSpan SlowAt()
    {
        var mayOverlap = _call is { Kind: CallKind.Read, MayBlock: false, OnlyAt: null } || MayRepeatIfSlow;
        if (!mayOverlap || _history?.SecondTry is not null || _attempts is not [.., { IsAnswering: false } last])
        {
            return Never;
        }

        var slowAt = (last.IsSent ? last.Since : Context.Now) + RetryBudget.Slow;
        return slowAt <= Context.Now && FailsFast ? Never : slowAt;
    }

    private TimeSpan NextCheck(TimeSpan now)
    {
        var due = _history?.PausedUntil > now ? _history.PausedUntil : SlowAt();
        var end = _history is { SettlesAt: { } settlesAt } && settlesAt < Deadline ? settlesAt : Deadline;
        return due < end ? due : end;
    }
}
