using Toystore.Commands;
using Toystore.Node.Blocking;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <content>Blocking commands, at the node of their client.</content>
internal sealed partial class CommandRouter
{
    private readonly BlockedClients _blocked = new(
        jobs.RunBesideAsync,
        jobs.HasSilentLeader,
        retryPause: parts.Limits.Timeout / 10,
        parts.Time
    );

    /// <summary>
    /// Runs a command that may wait (<see cref="StoreCommand.WaitsFor"/>) until it has a reply or its time is up. <paramref name="ended"/>
    /// completes if the client has left, or has to be answered now. <paramref name="noteRunning"/> is called with true before each run,
    /// and with false after one that has found nothing.
    /// </summary>
    public async ValueTask<Reply> WaitAsync(
        Words request,
        Task ended,
        bool refusesStale = false,
        Footprint? footprint = null,
        Action<bool>? noteRunning = null
    )
    {
        var command = Job.CommandOf(request);
        TimeSpan? timeout;
        try
        {
            timeout = command.WaitsFor?.Invoke(request);
            request = timeout is not null && command.BeforeWaitingAsync is { } prepare ? await prepare(this, request) : request;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }

        var job = new Job([request.Kept()]) { RefusesStale = refusesStale, Footprint = footprint };
        var deadline = timeout > TimeSpan.Zero ? Deadline.After(timeout.Value, parts.Time) : default(Deadline?);
        var runs = 0; // only the first is a request of the client
        return timeout is null ? await RunOnceAsync() : await _blocked.WaitAsync(job, RunOnceAsync, deadline, ended);

        async ValueTask<Reply> RunOnceAsync()
        {
            noteRunning?.Invoke(true);
            var reply = await RunAsync(job, isRequest: runs++ == 0);
            if (reply is Reply.Null or Reply.NullArray)
            {
                noteRunning?.Invoke(false);
            }

            return reply;
        }
    }
}
