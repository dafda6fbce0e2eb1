using Toystore.Node.Insight;

namespace Toystore.Server.Resp;

/// <summary>Passes the finished requests of one connection to the sampler and the slow log.</summary>
internal sealed class RequestRecorder(ClientActivity activity, RespSession session, TimeProvider time)
{
    /// <inheritdoc cref="RequestSampler.Select"/>
    public RequestSampler.Selection Select(int requests, long now) => activity.Sampler.Select(requests, now);

    /// <summary>Records a single request, and returns its duration.</summary>
    /// <param name="command">The command that has run; null if none has.</param>
    /// <param name="request">The request.</param>
    /// <param name="began">The timestamp at which it began.</param>
    /// <param name="nextSince">The timestamp from which its reply was next. The wait for earlier replies does not count.</param>
    public TimeSpan Record(Command? command, RespRequest request, long began, long nextSince)
    {
        var now = time.GetTimestamp();
        var took = time.GetElapsedTime(nextSince, now);
        if (request.Count == 0)
        {
            return took;
        }

        var selection = Select(requests: 1, now);
        if (command is not null && selection.Has(0))
        {
            Sample(command, request, selection);
        }

        // The replies of a batch come together, so a command may have run for long before its reply was next.
        if (SlowLog.IsSlow(took) || activity.Waits.HasLongRunSince(began))
        {
            LogSlow(command, request, began, took);
        }

        return took;
    }

    /// <summary>Counts a request that was selected.</summary>
    public void Sample(Command command, RespRequest request, RequestSampler.Selection selection) =>
        activity.Sampler.Add(Summarize(command, request), selection);

    /// <summary>Logs a slow request, unless it may contain a password. Without a command, only <c>SLOWLOG</c> lists it.</summary>
    public void LogSlow(Command? command, RespRequest request, long began, TimeSpan took)
    {
        if (!request.MayHaveSecret)
        {
            var client = new RequestClient(session.Caller.Origin.Door, session.Address, session.Name, session.Caller.Name);
            activity.Slow.Add(command is null ? null : Summarize(command, request), request, client, began, took);
        }
    }

    private static RequestSummary Summarize(Command command, RespRequest request) =>
        request.Transaction is { } operation
            ? RequestSummary.OfTransaction(operation.Keys.ToArray())
            : RequestSummary.Of(command.NameOf(request), command.Store, request, command.KeysOf(request));
}
