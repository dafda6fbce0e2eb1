using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>The link to one peer: its lanes, the requests that wait for answers, and the evidence of how the peer does.</summary>
/// <remarks>
/// A lane is a connection for one kind of traffic. Large frames and background writes take the bulk lane, so that they do not delay the
/// small requests on the data lane. A link for published messages has a single lane.
/// </remarks>
internal sealed class PeerLink : IAsyncDisposable
{
    private readonly NodeId _peer;
    private readonly ILogger _log;
    private readonly Random _random;
    private readonly CallTable _calls;
    private readonly PeerLine _data;
    private readonly PeerLine _bulk;
    private readonly LinkSilence? _silence; // null on the lane for published messages, whose health nobody asks for
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new(); // guards the random numbers and the evidence
    private double _latencySeconds;
    private int _timeoutsInARow;
    private int _backgroundTimeoutsInARow; // never make the peer suspect, or a full bulk lane would make requests fall back
    private long _lastAnswer;
    private bool _hasBroken;
    private bool _hasLostDisk; // according to the last answer to a request for clients
    private long _answered;
    private long _timedOut;
    private long _broken;
    private long _unreachable;

    public PeerLink(
        NodeId peer,
        PeerLane lane,
        PeerOptions options,
        Func<PeerDirectory> directory,
        IPeerTransport transport,
        TimeProvider time,
        Random random,
        ILogger log
    )
    {
        _peer = peer;
        Options = options;
        Directory = directory;
        Transport = transport;
        Time = time;
        _random = random;
        _log = log;
        Stopping = _stopping.Token;
        _calls = new CallTable(options.CallsMax, time, transport.Home, Expired);
        _silence = lane == PeerLane.Data ? new LinkSilence(this) : null;
        var session = (ulong)random.NextInt64();
        _data = new PeerLine(peer, lane, session, this);
        _bulk = lane == PeerLane.Data ? new PeerLine(peer, PeerLane.Bulk, session, this) : _data; // messages of all sizes keep their order
    }

    /// <summary>The node to which the link leads.</summary>
    public NodeId Peer => _peer;

    /// <summary>The reason why the link ends, or why it will end.</summary>
    public string Ending { get; private set; } = "This node is stopping.";

    public PeerOptions Options { get; }

    public Func<PeerDirectory> Directory { get; }

    public IPeerTransport Transport { get; }

    public TimeProvider Time { get; }

    public CancellationToken Stopping { get; }

    /// <summary>The state of the link, by the evidence so far.</summary>
    public PeerHealth Health
    {
        get
        {
            var connection = _data.Answering;
            var failure = _data.Failure;
            var lastHeard = LastHeard;
            var ignoresPings = _silence?.HasLasted(lastHeard) == true;
            lock (_gate)
            {
                var latency = TimeSpan.FromSeconds(_latencySeconds);
                var (state, problem) =
                    failure is not null ? (failure.State, failure.Problem)
                    : connection is null
                        ? _hasBroken ? (PeerState.Suspect, $"The connection to {_peer} broke and there is no new one yet.")
                            : (PeerState.Unknown, null)
                    : _timeoutsInARow >= Options.SuspectAfter
                        ? (PeerState.Suspect, $"The last {_timeoutsInARow} requests to {_peer} were not answered in time.")
                    : ignoresPings ? (PeerState.Suspect, IgnoredPings)
                    : (PeerState.Up, default(string));
                return new PeerHealth(state, latency, _calls.Count, problem)
                {
                    LastAnswer = _lastAnswer,
                    LastHeard = lastHeard,
                    IgnoresPings = ignoresPings,
                    HasLostDisk = _hasLostDisk,
                    IsOutdated = failure is { IsOutdated: true },
                    Version = connection?.Sender.Version ?? 0,
                };
            }
        }
    }

    /// <summary>Counts of the calls to the peer for requests of clients, by how they ended.</summary>
    public PeerEvidence Evidence
    {
        get
        {
            lock (_gate)
            {
                return new PeerEvidence(_calls.Asked, _answered, _timedOut, _broken, _unreachable);
            }
        }
    }

    private string IgnoredPings => $"{_peer} does not answer pings.";

    // The data lane may be connecting, and answers to it may come on the bulk lane.
    private long LastHeard => Math.Max(_data.Answering?.LastHeard ?? 0, _bulk.Connection?.LastHeard ?? 0);

    public ValueTask<PeerReply> CallAsync(Epoch epoch, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (Stopping.IsCancellationRequested)
        {
            return new(new PeerReply.Unreachable(Ending));
        }

        var trace = Spans.Current;
        var sizeBound = request.SizeBound + (trace is null ? 0 : FrameFormat.TraceBytes);
        if (sizeBound > Options.FrameBytesMax)
        {
            return new(
                new PeerReply.Unreachable(
                    $"The request has up to {sizeBound} bytes, more than the {Options.FrameBytesMax} a frame can have."
                )
            );
        }

        if (deadline.HasPassed(Time))
        {
            return new(new PeerReply.Unreachable("The deadline had passed before the request was sent."));
        }

        var isBackground = request is PeerRequest.Many { IsBackground: true } or PeerRequest.Store { IsBackground: true };
        var line = isBackground || sizeBound > FrameFormat.BulkBytesMin ? _bulk : _data;
        line.Start();
        var isForClients = request.SpanName is not null;
        if (line.Connection is null && line.Failure is { } failure)
        {
            Count(ref _unreachable, isForClients);
            return new(new PeerReply.Unreachable(failure.Problem));
        }

        var connection = line.Connection;
        if (isForClients && _silence?.HasLasted(LastHeard) == true)
        {
            Count(ref _unreachable, isForClients);
            return new(new PeerReply.Unreachable(IgnoredPings));
        }

        if (connection is not null && request is PeerRequest.ToVoter { IsOneWay: true })
        {
            var queued = connection.Sender.Append(new(FrameFormat.Unanswered, epoch, deadline, request, trace, sizeBound), out _);
            return new(queued == Queued.Done ? PeerReply.Here.Instance : Refusal(queued));
        }

        var call = _calls.TryAdd(deadline.Timestamp, connection, isForClients, isBackground);
        if (call is null)
        {
            return new(PeerReply.Overloaded.Instance);
        }

        var id = call.Id;
        var task = call.Task;
        var outgoing = new OutgoingRequest(id, epoch, deadline, request, trace, sizeBound);
        try
        {
            if (connection is not null)
            {
                var queued = connection.Sender.Append(outgoing, out var batch);
                call.Batch = batch;
                if (queued != Queued.Done)
                {
                    End(id, Refusal(queued));
                }
            }
            else
            {
                Park(line, outgoing);
            }
        }
        catch (Exception e)
        {
            // Not a network failure: the message cannot be encoded. The caller gets the reason, once, as an answer.
            _log.CannotEncode(e, _peer, request.GetType().Name);
            End(id, new PeerReply.Unreachable(e.Message));
        }

        call.CancelWith(cancellationToken);
        return task;
    }

    /// <summary>Connects at once where a lane pauses between attempts, because the peer has shown another sign of life.</summary>
    public void Retry()
    {
        _data.Retry();
        _bulk.Retry();
    }

    /// <summary>
    /// Closes connections that speak an older version than <paramref name="versionMin"/>. The next handshake says what is wrong.
    /// </summary>
    public void Outdate(ushort versionMin)
    {
        foreach (var line in (ReadOnlySpan<PeerLine>)[_data, _bulk])
        {
            if (line.Connection is { } connection && connection.Sender.Version < versionMin)
            {
                connection.Dispose();
            }
        }
    }

    /// <summary>Ends the link while the node goes on. Callers that wait for an answer get the reason.</summary>
    public async Task DropAsync(string reason)
    {
        Ending = reason;
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _data.Ended;
        await _bulk.Ended;
        _calls.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Sends a request that had to wait for the connection.</summary>
    public void Send(PeerConnection connection, in OutgoingRequest request)
    {
        if (!_calls.TryAssign(request.Id, connection, batch: 0))
        {
            return;
        }

        if (request.Deadline.HasPassed(Time))
        {
            End(request.Id, new PeerReply.Unreachable($"There was no connection to {_peer} in time."));
            return;
        }

        try
        {
            var queued = connection.Sender.Append(request, out var batch);
            if (queued != Queued.Done)
            {
                End(request.Id, Refusal(queued));
            }
            else
            {
                _calls.TryAssign(request.Id, connection, batch);
            }
        }
        catch (Exception e)
        {
            _log.CannotEncode(e, _peer, request.Request.GetType().Name);
            End(request.Id, new PeerReply.Unreachable(e.Message));
        }
    }

    /// <summary>Completes a waiting request with a reply. Does nothing if the request does not wait any more.</summary>
    public void End(ulong id, PeerReply reply) => _calls.TryTake(id)?.Complete(reply);

    /// <summary>Handles an answer that has arrived: adds it to the evidence, and completes its request.</summary>
    public void Answered(FrameHeader header, PeerReply reply)
    {
        // Step 8 of a PUT (quorum-requests.md): the answer goes to the write that waits for it.
        if (MayBeLarge(reply) && _bulk.Connection is null && reply.SizeBound > FrameFormat.BulkBytesMin)
        {
            _bulk.Start(); // so that the next large answer does not hold up the others
        }

        if (_calls.TryTake(header.RequestId) is not { } call)
        {
            return;
        }

        var seconds = Time.GetElapsedTime(call.StartTimestamp).TotalSeconds;
        lock (_gate)
        {
            _latencySeconds = _latencySeconds == 0 ? seconds : _latencySeconds + ((seconds - _latencySeconds) / 8);
            _timeoutsInARow = 0;
            _backgroundTimeoutsInARow = 0;
            if (call.IsForClients && reply is not PeerReply.Overloaded) // other answers may come from a node that is still starting
            {
                _lastAnswer = Time.GetTimestamp();
            }

            if (call.IsForClients)
            {
                _hasLostDisk = ReferenceEquals(reply, PeerReply.Unreachable.LostDisk);
            }

            _answered += call.IsForClients ? 1 : 0;
        }

        call.Complete(reply);
    }

    /// <summary>Records that a lane has a connection.</summary>
    public void CameUp(PeerLane lane, PeerConnection connection)
    {
        lock (_gate)
        {
            _timeoutsInARow = 0;
            _backgroundTimeoutsInARow = 0;
            _hasBroken &= lane == PeerLane.Bulk; // cleared, unless it is the bulk lane that came up
            _hasLostDisk = false;
        }

        _log.Up(_peer, lane);
        if (connection.WhyPlain is { } problem)
        {
            _log.FellBack(_peer, lane, problem);
        }
    }

    /// <summary>Logs that a lane goes on with a connection that should have been replaced.</summary>
    public void NotReplaced(PeerLane lane, string problem) => _log.NotReplaced(_peer, lane, problem);

    /// <inheritdoc cref="CallTable.HasSentBefore"/>
    public bool HasSentBefore(long timestamp) => _calls.HasSentBefore(timestamp);

    /// <summary>Begins to find out whether the peer is out of reach, after an attempt to connect or a call has failed.</summary>
    public void WatchSilence() => _silence?.Watch();

    /// <summary>Logs that a lane has no connection, for a new reason.</summary>
    public void WentDown(PeerLane lane, string problem) => _log.Down(_peer, lane, problem);

    /// <summary>Records that the connection of a lane has broken, and completes its requests.</summary>
    public void Broke(PeerLane lane, PeerConnection connection, string reason)
    {
        lock (_gate)
        {
            _hasBroken |= lane != PeerLane.Bulk;
        }

        if (!Stopping.IsCancellationRequested)
        {
            _log.Broke(_peer, lane, reason);
        }

        EndAll(connection, reason);
    }

    /// <summary>
    /// Completes the requests of a connection that is over. Requests that were handed to the socket may have arrived; the others cannot
    /// have.
    /// </summary>
    public void EndAll(PeerConnection connection, string reason)
    {
        var filling = connection.Sender.FillingBatch;
        foreach (var call in _calls.TakeAll(connection))
        {
            Count(ref _broken, call.IsForClients);
            call.Complete(call.Batch >= filling ? new PeerReply.Unreachable(reason) : new PeerReply.Lost(reason));
        }
    }

    /// <summary>Returns a random pause between a half and the whole of <paramref name="longest"/>.</summary>
    public TimeSpan Jitter(TimeSpan longest)
    {
        lock (_gate)
        {
            return longest * (0.5 + (_random.NextDouble() / 2));
        }
    }

    private void Park(PeerLine line, in OutgoingRequest request)
    {
        if (line.TryPark(request, out var full))
        {
            return;
        }

        if (full)
        {
            End(request.Id, PeerReply.Overloaded.Instance);
        }
        else if (line.Connection is { } connection)
        {
            Send(connection, request);
        }
        else
        {
            End(request.Id, new PeerReply.Unreachable(line.Failure?.Problem ?? Ending));
        }
    }

    private void Expired(PendingCall call)
    {
        if (call.Connection is not { } connection)
        {
            Count(ref _timedOut, call.IsForClients);
            call.Complete(new PeerReply.Unreachable($"There was no connection to {_peer} in time."));
            return;
        }

        bool keepsTimingOut;
        lock (_gate)
        {
            _timedOut += call.IsForClients ? 1 : 0;
            keepsTimingOut = (call.IsBackground ? ++_backgroundTimeoutsInARow : ++_timeoutsInARow) >= Options.SuspectAfter;
        }

        call.Complete(new PeerReply.Lost($"{_peer} did not answer in time."));
        if (connection.LastHeard <= call.StartTimestamp || keepsTimingOut)
        {
            WatchSilence();
        }

        if (keepsTimingOut && Time.GetElapsedTime(connection.LastHeard) > Options.SilenceMax)
        {
            connection.Dispose();
        }
    }

    private void Count(ref long calls, bool isForClients)
    {
        lock (_gate)
        {
            calls += isForClients ? 1 : 0;
        }
    }

    private static bool MayBeLarge(PeerReply reply) =>
        reply
            is PeerReply.Held
                or PeerReply.Read
                or PeerReply.Keys
                or PeerReply.Members
                or PeerReply.Register
                or PeerReply.Channels
                or PeerReply.Scripts;

    private static PeerReply Refusal(Queued queued) =>
        queued switch
        {
            Queued.Full => PeerReply.Overloaded.Instance,
            _ => new PeerReply.Unreachable("The connection broke before the request was sent."),
        };
}
