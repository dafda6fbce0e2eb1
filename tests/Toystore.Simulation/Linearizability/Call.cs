using System.Globalization;

namespace Toystore.Simulation.Linearizability;

/// <summary>The meanings of an answer.</summary>
internal enum CallOutcome
{
    /// <summary>The request took effect once, before its answer. That includes errors such as <c>WRONGTYPE</c>.</summary>
    Done,

    /// <summary>The request never takes effect.</summary>
    Refused,

    /// <summary>The request takes effect once, at any time after it was sent, or never.</summary>
    Unknown,
}

/// <summary>A request and its answer, as the client saw them. All calls of a history are timed by one clock.</summary>
internal sealed class Call(string connection, Request request, TimeSpan sent)
{
    public string Connection => connection;

    public Request Request => request;

    public TimeSpan Sent => sent;

    /// <summary>The time of the answer; null until there is one.</summary>
    public TimeSpan? Answered { get; private set; }

    public Answer Answer { get; private set; } = Answer.Unknown;

    public CallOutcome Outcome =>
        Answer.Text switch
        {
            "-UNKNOWN" => CallOutcome.Unknown,
            "-CLUSTERDOWN" or "-TRYAGAIN" or "-OOM" or "-READONLY" or "-LOADING" => CallOutcome.Refused,
            "nil" when request.Watched is not null => CallOutcome.Refused, // EXEC may give up although the key has not changed
            _ => CallOutcome.Done,
        };

    /// <summary>True for an error that one Redis server would not give, and while there is no answer.</summary>
    public bool HasFailed => Outcome != CallOutcome.Done && Answer.Text != Answer.Nil.Text;

    /// <summary>The latest time at which the request may take effect; null if there is no limit.</summary>
    public TimeSpan? DoneBy => Outcome == CallOutcome.Done ? Answered : null;

    public void End(Answer answer, TimeSpan now)
    {
        Answer = request.Normalize(answer);
        Answered = now;
    }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{connection} {sent.TotalMilliseconds:0.###}..{Answered?.TotalMilliseconds:0.###} {request} -> {Answer}"
        );
}
