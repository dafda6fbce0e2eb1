using System.Net;
using Toystore.Calls;

namespace Toystore.Client;

/// <content>
/// The tries of a numbered write. A try is <em>open</em> from its sending until its node says that it has not run it. While one is open, a
/// refusal of another says nothing about the write, so that goes on until it has a settled reply, or ends as unknown.
/// </content>
internal sealed partial class PendingCall
{
    private const int NewNumbersMax = 3;
    private const int SlowRepeatBytesMax = 1 << 20; // a larger write may be slow only because it is still being sent

    private readonly bool _isShort = call.IsNumbered && CallCodec.BytesOf(call.Shared!) <= SlowRepeatBytesMax;
    private NumberedWrite? _numbered = call.IsNumbered ? new NumberedWrite(router.Lanes) : null; // null for any other call
    private int _newNumbers;

    private bool HasLostTry => _numbered?.Lost is not null;

    private bool HasOpenTry => _numbered is not null && (HasLostTry || _attempts.Count > 0);

    private bool MayRepeatIfSlow => _numbered is { MayRepeat: true } && _isShort;

    // Returns the result of the write if the try has decided it.
    private Sent? TakeUnsettled(NumberedWrite write, Attempt attempt, Sent result, TimeSpan now)
    {
        if (!HasOpenTry && TryRenumber(write, NumberedWrite.MarkOf(result)))
        {
            Begin(attempt.Link, now, Transport.Any);
            return null;
        }

        var verdict = router.Judge(attempt, result, now);
        if (Replies.IsUnknown(result))
        {
            write.NoteLost(result, _attempts is [var earlier, ..] && earlier.Since < attempt.Since ? earlier.Since : attempt.Since);
            write.MayRepeat &= result is not Sent.Answered { Answer.Status: HttpStatusCode.InternalServerError };
            History.Note(attempt, result, Verdict.NodeTrouble, now);
        }
        else if (verdict != Verdict.Served)
        {
            History.Note(attempt, result, verdict, now);
        }
        else if (attempt.IsRepeat || HasOpenTry)
        {
            write.MayRepeat = false;
        }
        else
        {
            return result;
        }

        return null;
    }

    // Returns true if the node has asked for the write with another number, or with none.
    private bool TryRenumber(NumberedWrite write, string? mark)
    {
        if (mark == CallTry.Unnumbered)
        {
            write.End();
            _numbered = null;
            return true;
        }

        if (CallTry.TimeIn(mark) is { } leaderTime && _newNumbers < NewNumbersMax)
        {
            _newNumbers++;
            router.Lanes.Adopt(leaderTime);
            _numbered = new NumberedWrite(router.Lanes);
            return true;
        }

        return false;
    }

    // Sends a write again whose tries are all lost or stalled. Returns its result if it cannot go on.
    private Sent? Repeat(NumberedWrite write, TimeSpan now)
    {
        _attempts.ForEach(History.NoteStalled);
        var isTimeUp = _attempts.Count == 0 && now - write.OpenSince >= (_call.Shared as SharedCall.Write)?.Options.Timeout;
        var mayRepeat = write.MayRepeat && !isTimeUp;
        if (mayRepeat && router.Choose(_call, History.Tried, wasRefused: true) is { } node)
        {
            ClientMetrics.CountRetry(ClientMetrics.NodeTrouble);
            Begin(node, now, Transport.Any);
            return null;
        }

        var mayWait = mayRepeat && router.NoteNoNode(_call, FailsFast);
        if (_attempts.Count == 0 && !mayWait)
        {
            return write.Lost;
        }

        History.BackOff(now);
        return null;
    }
}
