using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <content>Blocking commands, at the node of their client.</content>
internal sealed partial class CommandRouter
{
    private static readonly TimeSpan HalfCloseWithin = TimeSpan.FromMilliseconds(250); // a client that closes later has given up

    private readonly BlockedClients _blocked = new(pipeline.RunBesideAsync, pipeline.HasSilentLeader, limits.Timeout / 10, random, time);

    /// <summary>
    /// Runs a command that may wait (<see cref="StoreCommand.WaitsFor"/>) until it has a reply or its time is up. <paramref name="ended"/>
    /// completes if the client has left, or has to be answered now. <paramref name="noteRunning"/> is called with true before each run,
    /// and with false after one that has found nothing. <paramref name="findClosed"/> returns null until the client has closed its
    /// sending side; <paramref name="ended"/> has to follow.
    /// </summary>
    public async ValueTask<Reply> WaitAsync(
        Words request,
        Task ended,
        bool refusesStale = false,
        Footprint? footprint = null,
        Action<bool>? noteRunning = null,
        Func<ClosedClient?>? findClosed = null
    )
    {
        var arrivedAt = time.GetUtcNow();
        var command = Operation.CommandOf(request);
        TimeSpan? timeout;
        try
        {
            timeout = command.WaitsFor?.Invoke(request);
            if (timeout is not null && command.BeforeWaitingAsync is { } prepare)
            {
                request = await prepare(this, request);
            }
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }

        var operation = new Operation([request.Kept()]) { RefusesStale = refusesStale, Footprint = footprint };
        var deadline = timeout > TimeSpan.Zero ? Deadline.After(timeout.Value, time) : default(Deadline?);
        var probe = timeout is not null && operation.IsWrite ? ProbeOf(operation) : null;
        footprint?.IsKnown = true; // it may never be sent, and then uses no key
        var endedAt = findClosed is null ? null : TimeOfEndAsync();
        var runs = 0; // only the first run counts as a client's request in metrics and spans
        return timeout is null
            ? await RunOnceAsync(place: null)
            : await _blocked.WaitAsync(operation, RunOnceAsync, probe, deadline, ended);

        bool HasLeft() => ended.IsCompleted || findClosed?.Invoke() is not null;

        async ValueTask<Reply> RunOnceAsync(PlaceInLine? place)
        {
            var isFirst = runs++ == 0;
            var observed = isFirst ? Begin(operation, name: null) : default;
            try
            {
                return observed.End(await (probe is null ? SendAsync(operation) : TakeAsync(probe, place, isFirst)));
            }
            catch (Exception mistake)
            {
                observed.End(mistake);
                throw;
            }
        }

        async ValueTask<Reply> TakeAsync(ElementProbe elements, PlaceInLine? place, bool isFirst)
        {
            if (!Leaving.IsClosed && await elements.FindsNothingAsync())
            {
                return Reply.NullArray.Instance;
            }

            var reply = HasLeft() ? Reply.NullArray.Instance : await SendAsync(operation with { IsAbandoned = HasLeft, Place = place });
            if (reply is not (Reply.Null or Reply.NullArray) || !HasLeft())
            {
                return reply;
            }

            await Task.WhenAny(ended);
            return isFirst && await WasThereOnArrivalAsync(elements) ? await SendAsync(operation) : reply;
        }

        // A client may send a command, close its sending side, and read the reply. It gets an element that was there before.
        async Task<bool> WasThereOnArrivalAsync(ElementProbe elements)
        {
            if (findClosed?.Invoke() is not { IsGone: false } client || await endedAt! - arrivedAt > HalfCloseWithin)
            {
                return false;
            }

            var closedAt = time.GetUtcNow() - client.SilentFor;
            return !await elements.FindsNothingAsync()
                && (client.FollowsOwnWrite || await elements.AreUnchangedSinceAsync(closedAt < arrivedAt ? closedAt : arrivedAt));
        }

        async Task<DateTimeOffset> TimeOfEndAsync()
        {
            await ended;
            return time.GetUtcNow();
        }

        async ValueTask<Reply> SendAsync(Operation sent)
        {
            footprint?.Clear();
            noteRunning?.Invoke(true);
            var reply = await RunAsync(sent, isRequest: false);
            if (reply is Reply.Null or Reply.NullArray || reply == KeyWaiters.NotItsTurn)
            {
                noteRunning?.Invoke(false);
            }

            return reply;
        }
    }

    private ElementProbe ProbeOf(Operation operation) => new(operation, read => RunAsync(read, isRequest: false), current);
}
