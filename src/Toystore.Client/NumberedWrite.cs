using System.Net;
using Toystore.Calls;

namespace Toystore.Client;

/// <summary>The number of one write, and what its tries have left open (docs/protocols/calls.md, "Numbered writes").</summary>
internal sealed class NumberedWrite(Lanes lanes)
{
    private CallTry? _first; // null until a try is sent, so that writes which wait in the client need no lane

    /// <summary>The result of the first try that has ended without saying whether it has run; null if none has.</summary>
    public Sent? Lost { get; private set; }

    /// <summary>The time since which a try has been open, if one is <see cref="Lost"/>.</summary>
    public TimeSpan OpenSince { get; private set; }

    /// <summary>False once an answer has shown that repeats are of no use.</summary>
    public bool MayRepeat { get; set; } = true;

    /// <summary>True if a result ends the write, whatever becomes of its other tries.</summary>
    public static bool IsSettled(Sent result) =>
        result is Sent.Succeeded or Sent.Lost { IsTooLarge: true } or Sent.Answered { Answer.Status: < HttpStatusCode.BadRequest }
        || MarkOf(result) == CallTry.Settled;

    /// <summary>Returns the <see cref="CallTry.Mark"/> of a try that has failed, unless its outcome is unknown.</summary>
    public static string? MarkOf(Sent result) =>
        result is Sent.Answered(var answer) && !Replies.IsUnknown(result) ? answer.Header(CallTry.Header) : null;

    /// <summary>Returns the try to send. Any thread may call it.</summary>
    public CallTry TryOf(bool isRepeat)
    {
        if (Volatile.Read(ref _first) is null)
        {
            Interlocked.CompareExchange(ref _first, lanes.Take(), null);
        }

        return isRepeat ? new CallTry(_first!.Lane, _first.Number, isRepeat: true) : _first!;
    }

    /// <summary>Notes a try that may have run.</summary>
    public void NoteLost(Sent result, TimeSpan openSince)
    {
        if (Lost is null)
        {
            Lost = result;
            OpenSince = openSince;
        }
    }

    /// <summary>Frees the lane.</summary>
    public void End()
    {
        if (Volatile.Read(ref _first) is { } first)
        {
            lanes.Return(first);
        }
    }
}
