using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>
/// Keeps the connection of one lane (<see cref="PeerLane"/>) to a peer: connects at the first use, and reconnects when the connection
/// breaks. Requests that arrive during the first attempt to connect are parked: they wait in a list. After a failed attempt requests fail
/// at once, until an attempt in the background succeeds. A connection whose time is up (<see cref="PeerConnection.TimeToReplacement"/>) is
/// replaced while requests go on. So is one that proved other cluster keys than this node has now.
/// </summary>
internal sealed class PeerLine(NodeId peer, PeerLane lane, ulong session, PeerLink link)
{
    // The pause after a peer was told to upgrade, because each attempt is a warning in its log.
    private static readonly TimeSpan PauseIfOutdated = TimeSpan.FromMinutes(1);

    // The pause between checks for unanswered requests on a connection that is being replaced. The first pause lets callers that have just
    // picked the old connection finish sending.
    private static readonly TimeSpan BetweenDrainChecks = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new(); // guards all fields below
    private readonly List<OutgoingRequest> _parked = [];
    private PeerConnection? _connection;
    private PeerConnection? _establishing; // written only by the loop
    private PeerFailure? _failure;
    private long _parkedBytes;
    private TaskCompletionSource<bool>? _pause;
    private bool _retriesAtOnce;
    private int _attempts; // used only by the loop
    private Task _keysChanged = Task.CompletedTask; // since the last attempt began; used only by the loop
    private Task? _running;

    /// <summary>The current connection; null if there is none.</summary>
    public PeerConnection? Connection => Volatile.Read(ref _connection);

    /// <summary>The connection that may bring answers: the current one, or the one that parked requests are being sent on.</summary>
    public PeerConnection? Answering => Volatile.Read(ref _establishing) ?? Connection;

    /// <summary>The reason why there is no connection; null if there is one, or if the reason is not known yet.</summary>
    public PeerFailure? Failure => Volatile.Read(ref _failure);

    /// <summary>A task that ends when the loop has stopped, after the link was told to stop.</summary>
    public Task Ended
    {
        get
        {
            lock (_gate)
            {
                return _running ?? Task.CompletedTask;
            }
        }
    }

    /// <summary>Starts the loop that connects and reconnects, unless it runs already.</summary>
    public void Start()
    {
        if (Volatile.Read(ref _running) is not null)
        {
            return;
        }

        lock (_gate)
        {
            if (_running is null && !link.Stopping.IsCancellationRequested)
            {
                _running = Detached.Start(RunAsync, link.Transport.Home);
            }
        }
    }

    /// <summary>
    /// Connects at once if there is no connection, because the peer has shown another sign of life. Requests wait for this attempt as for
    /// the first.
    /// </summary>
    public void Retry()
    {
        TaskCompletionSource<bool>? pause;
        lock (_gate)
        {
            if (_connection is not null || _running is null || link.Stopping.IsCancellationRequested)
            {
                return;
            }

            pause = _pause;
            _pause = null;
            _retriesAtOnce = true;
            Volatile.Write(ref _failure, null);
        }

        pause?.TrySetResult(true);
    }

    /// <summary>
    /// Keeps a request until the current attempt has ended. Returns false if too many bytes are parked, or if the attempt has just ended;
    /// in that case the caller checks <see cref="Connection"/> again.
    /// </summary>
    public bool TryPark(in OutgoingRequest request, out bool full)
    {
        lock (_gate)
        {
            full = _parkedBytes > 0 && _parkedBytes + request.Bytes > link.Options.QueuedBytesMax;
            if (_connection is not null || _failure is not null || full || link.Stopping.IsCancellationRequested)
            {
                return false;
            }

            _parked.Add(request);
            _parkedBytes += request.Bytes;
            return true;
        }
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        var stopping = link.Stopping;
        var pause = link.Options.BackoffMin;
        try
        {
            while (true)
            {
                stopping.ThrowIfCancellationRequested();
                var (connection, failure) = await OpenAsync(stopping);
                if (connection is null)
                {
                    Fail(failure!);
                    link.WatchSilence();
                    pause = await PauseAsync(PauseAfter(failure!, pause));
                    continue;
                }

                string reason;
                using (stopping.UnsafeRegister(static broken => ((PeerConnection)broken!).Dispose(), connection))
                {
                    var running = connection.RunAsync(link.Answered);
                    Establish(connection);
                    while (await OpenNextAsync(connection, running) is { } next)
                    {
                        var nextRunning = RunUntilStoppedAsync(next);
                        await ReplaceAsync(connection, running, next);
                        connection = next;
                        running = nextRunning;
                    }

                    reason = await running;
                }

                Break(connection, reason, mayRetry: connection.HasAnswered);
                if (connection.HasAnswered)
                {
                    pause = link.Options.BackoffMin;
                }
                else
                {
                    link.WatchSilence();
                    pause = await PauseAsync(pause);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested) { }
        finally
        {
            Fail(new PeerFailure(PeerState.Refusing, link.Ending));
        }
    }

    // Waits until the running connection is due for replacement, and opens its successor. Returns null if the running connection ends
    // first.
    private async Task<PeerConnection?> OpenNextAsync(PeerConnection connection, Task running)
    {
        try
        {
            string? loggedProblem = null;
            while (await FallsDueAsync(connection, running))
            {
                var (next, failure) = await OpenAsync(link.Stopping);
                if (next is not null)
                {
                    return next;
                }

                if (failure!.Problem != loggedProblem)
                {
                    loggedProblem = failure.Problem;
                    link.NotReplaced(lane, failure.Problem);
                }

                if (!connection.IsAdmitted(peer))
                {
                    connection.Dispose();
                    break;
                }
            }
        }
        catch (Exception) when (link.Stopping.IsCancellationRequested)
        {
            // The connection ends as well, and the caller still has to complete its requests.
        }

        return null;
    }

    // Returns false if the connection ends before it is due for replacement.
    private async Task<bool> FallsDueAsync(PeerConnection connection, Task running)
    {
        if (connection.TimeToReplacement is { } left)
        {
            using var waiting = new CancellationTokenSource();
            await Task.WhenAny(running, _keysChanged, Task.Delay(left, link.Time, waiting.Token));
            waiting.Cancel();
        }
        else
        {
            await Task.WhenAny(running, _keysChanged);
        }

        return !running.IsCompleted;
    }

    private async Task<string> RunUntilStoppedAsync(PeerConnection connection)
    {
        using (link.Stopping.UnsafeRegister(static broken => ((PeerConnection)broken!).Dispose(), connection))
        {
            return await connection.RunAsync(link.Answered);
        }
    }

    // New requests take the next connection, and the old one is closed when the earlier requests have ended. That includes the requests of
    // the other lane, since a large answer to the data lane comes on the bulk lane. Published messages must keep their order, so on their
    // lane new ones are parked until the old connection is closed.
    private async Task ReplaceAsync(PeerConnection old, Task<string> running, PeerConnection next)
    {
        if (lane is PeerLane.Messages or PeerLane.Log)
        {
            lock (_gate)
            {
                Volatile.Write(ref _connection, null);
            }
        }
        else
        {
            Establish(next);
        }

        for (long? since = null; !await EndsWithinAsync(running, BetweenDrainChecks); )
        {
            since ??= link.Time.GetTimestamp();
            if (!link.HasSentBefore(since.Value))
            {
                break;
            }
        }

        old.Dispose();
        link.EndAll(old, await running);
        if (lane is PeerLane.Messages or PeerLane.Log)
        {
            Establish(next);
        }
    }

    private async Task<bool> EndsWithinAsync(Task running, TimeSpan time)
    {
        using var waiting = new CancellationTokenSource();
        var first = await Task.WhenAny(running, Task.Delay(time, link.Time, waiting.Token));
        waiting.Cancel();
        return first == running;
    }

    private TimeSpan PauseAfter(PeerFailure failure, TimeSpan usual) =>
        failure.IsOutdated ? PauseIfOutdated
        : failure.IsPortClosed && IsWatchingFirstMember() ? link.Options.BackoffMin
        : usual;

    // Two watchers are enough, however large the cluster is.
    private bool IsWatchingFirstMember() =>
        lane == PeerLane.Data
        && link.Options.WatchesFirstMember
        && link.Directory().Members.Keys.Order().Take(3).ToArray() is [var first, .. var watchers]
        && first == peer
        && watchers.Contains(link.Options.Self);

    // Waits before the next attempt, and returns the length of the pause after that.
    private async Task<TimeSpan> PauseAsync(TimeSpan longest)
    {
        var cut = new TaskCompletionSource<bool>(); // true if Retry cut the pause short
        lock (_gate)
        {
            if (_retriesAtOnce)
            {
                // The peer was heard from during the attempt, which may have come a moment too early.
                _retriesAtOnce = false;
                Volatile.Write(ref _failure, null);
                return link.Options.BackoffMin;
            }

            _pause = cut;
        }

        bool isCut;
        using (
            link.Time.CreateTimer(
                static pause => ((TaskCompletionSource<bool>)pause!).TrySetResult(false),
                cut,
                link.Jitter(longest),
                Timeout.InfiniteTimeSpan
            )
        )
        using (link.Stopping.UnsafeRegister(static pause => ((TaskCompletionSource<bool>)pause!).TrySetResult(false), cut))
        {
            isCut = await cut.Task;
        }

        lock (_gate)
        {
            _pause = null;
            _retriesAtOnce = false;
        }

        return isCut ? link.Options.BackoffMin : Longer(longest);
    }

    private async Task<(PeerConnection?, PeerFailure?)> OpenAsync(CancellationToken stopping)
    {
        _keysChanged = link.Options.Keys.Changed;
        var directory = link.Directory();
        if (!directory.Members.TryGetValue(peer, out var endpoint))
        {
            return (null, new PeerFailure(PeerState.Refusing, $"{peer} is not a member in epoch {directory.Epoch}."));
        }

        // Every second attempt uses the address in this node's options, if that differs from the topology's.
        if ((++_attempts & 1) == 0 && directory.Elsewhere.TryGetValue(peer, out var elsewhere))
        {
            endpoint = elsewhere;
        }

        var options = link.Options;
        var hello = options.HelloIn(directory, expected: peer, lane, session);
        try
        {
            return await PeerConnection.OpenAsync(link.Transport, endpoint, hello, options, link.Time, stopping);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // The process may be out of sockets, for example. That passes, and this loop must still run then.
            return (null, new PeerFailure(PeerState.Suspect, $"Could not connect to {peer} at {endpoint}: {e.Message}"));
        }
    }

    private void Establish(PeerConnection connection)
    {
        // Requests that arrive meanwhile are parked behind the earlier ones, so that all are sent in their order.
        Volatile.Write(ref _establishing, connection);
        while (TakeParked(connection) is { Count: > 0 } parked)
        {
            foreach (var request in parked)
            {
                link.Send(connection, request);
            }
        }

        Volatile.Write(ref _establishing, null);
        if (connection.Sender.Version < link.Directory().VersionMin)
        {
            connection.Dispose(); // the cluster's level was raised during the handshake, when there was no connection to close yet
        }

        link.CameUp(lane, connection);
    }

    // Returns the requests that wait for the connection. Once there are none, requests use the connection themselves.
    private List<OutgoingRequest> TakeParked(PeerConnection connection)
    {
        lock (_gate)
        {
            var parked = _parked.ToList();
            ForgetParked();
            if (parked.Count == 0)
            {
                Volatile.Write(ref _failure, null);
                Volatile.Write(ref _connection, connection);
                _retriesAtOnce = false;
            }

            return parked;
        }
    }

    private void Fail(PeerFailure failure)
    {
        var parked = new List<OutgoingRequest>();
        bool isNews;
        lock (_gate)
        {
            isNews = _failure?.Problem != failure.Problem;
            parked.AddRange(_parked);
            ForgetParked();
            Volatile.Write(ref _connection, null);
            Volatile.Write(ref _failure, failure);
        }

        if (isNews && !link.Stopping.IsCancellationRequested)
        {
            link.WentDown(lane, failure.Problem);
        }

        foreach (var request in parked)
        {
            link.End(request.Id, new PeerReply.Unreachable(failure.Problem));
        }
    }

    private void Break(PeerConnection connection, string reason, bool mayRetry)
    {
        lock (_gate)
        {
            Volatile.Write(ref _connection, null);
            Volatile.Write(ref _failure, mayRetry ? null : new PeerFailure(PeerState.Suspect, reason));
        }

        link.Broke(lane, connection, reason);
    }

    private void ForgetParked()
    {
        _parked.Clear();
        _parkedBytes = 0;
    }

    private TimeSpan Longer(TimeSpan pause) => pause * 2 < link.Options.BackoffMax ? pause * 2 : link.Options.BackoffMax;
}
