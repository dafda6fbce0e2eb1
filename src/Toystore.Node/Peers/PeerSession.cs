using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Peers;

/// <summary>
/// Serves one accepted connection. Starts all requests that have arrived together on the thread that read them. Answers that are ready at
/// once leave together; the others follow when they are ready. An invalid frame ends this connection and nothing else.
/// </summary>
#pragma warning disable CA1001 // RunAsync, which is all of its life, disposes of what it owns
internal sealed class PeerSession
#pragma warning restore CA1001
{
    private const int ReserveBytes = 1 << 20;

    private readonly PeerServer _server;
    private readonly string _remote;
    private readonly FrameSender _sender;
    private readonly CancellationTokenSource _closed;
    private readonly Signal _drained = new();
    private readonly Lock _gate = new(); // guards the pool
    private readonly Stack<ServedCall> _pool = new();
    private PeerWire _wire; // replaced once, before the hello, if the peer begins with TLS
    private int _receivingThreadId; // the thread that is serving a batch of requests, and flushes the answers after it; 0 for none
    private Hello _peer;
    private KeyProof? _proof;
    private KeyRing? _admittedUnder; // the keys that the proof was last checked against
    private PeerDirectory? _directory; // the directory that _isMember was looked up in
    private volatile bool _isMember;
    private Lateness _lateness; // used only by the receive loop
    private int _served; // the number of requests whose handlers have not finished
    private long _servedBytes;
    private bool _isEnding;

    public PeerSession(PeerServer server, PeerWire wire)
    {
        _server = server;
        _wire = wire;
        _remote = wire.Remote;
        _sender = new FrameSender(server.Options.QueuedBytesMax, server.Time);
        _closed = CancellationTokenSource.CreateLinkedTokenSource(wire.Closed, server.Stopping);
    }

    /// <summary>The node at the other end; known once the handshake is over.</summary>
    public NodeId Caller => _peer.Node;

    public async Task RunAsync()
    {
        try
        {
            if (await GreetAsync(_server.Options.ConnectTimeout))
            {
                _server.Add(this);
                Follow(_server.Directory()); // which may have changed during the handshake
                try
                {
                    await ServeAsync();
                }
                finally
                {
                    _server.Remove(this);
                }
            }
        }
        catch (PeerProtocolException e)
        {
            _server.Logger.Closed(_peer.Node, _remote, e.Message);
        }
        catch (AuthenticationException e)
        {
            _server.Refused(default, _remote, $"its TLS handshake failed: {e.GetBaseException().Message}");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The connection broke, or this node is stopping: that is how connections end.
        }
        catch (Exception e)
        {
            _server.Logger.SessionFailed(e, _peer.Node, _remote);
        }
        finally
        {
            _closed.Dispose();
            (_wire as TlsWire)?.Dispose();
        }
    }

    /// <summary>Returns the reply to a request whose handler threw, and logs the exception.</summary>
    private PeerReply.Failed Failed(FrameType request, Exception exception)
    {
        if (exception is OperationCanceledException && _closed.IsCancellationRequested)
        {
            return new PeerReply.Failed("The connection was closed.");
        }

        _server.Logger.HandlerFailed(exception, request.ToString(), _peer.Node);
        return new PeerReply.Failed(exception.Message);
    }

    /// <summary>Sends the answer of a handler that did not finish at once.</summary>
    private void Finished(ServedCall call, in FrameHeader header, int bytes, PeerReply reply)
    {
        Answer(header.RequestId, reply);
        if (Volatile.Read(ref _receivingThreadId) != Environment.CurrentManagedThreadId)
        {
            _sender.Flush();
        }

        lock (_gate)
        {
            _pool.Push(call);
        }

        Interlocked.Add(ref _servedBytes, -bytes);
        if (Interlocked.Decrement(ref _served) == 0 && Volatile.Read(ref _isEnding))
        {
            _drained.Set();
        }
    }

    /// <summary>Ends the connection if this directory drops the peer as a member, or needs a newer version than the peer speaks.</summary>
    public void Follow(PeerDirectory now)
    {
        if ((_isMember && !now.Members.ContainsKey(_peer.Node)) || _sender.Version < now.VersionMin)
        {
            _wire.Abort();
        }
    }

    private async Task<bool> GreetAsync(TimeSpan within)
    {
        var options = _server.Options;
        var directory = _server.Directory();
        using var timeout = new CancellationTokenSource(within, _server.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, timeout.Token);
        if (_wire is TlsWire secure)
        {
            await secure.AcceptAsync(either.Token);
        }

        var input = _wire.Input;
        while (true)
        {
            var read = await input.ReadAsync(either.Token);
            var arrived = _server.Time.GetTimestamp();
            var buffer = read.Buffer;
            if (_wire is not TlsWire && TlsWire.Begins(buffer))
            {
                input.AdvanceTo(buffer.Start);
                if (options.Tls is not { } tls)
                {
                    _server.Refused(default, _remote, "it begins with TLS, and this node has no certificate (--peer-certificate)");
                    return false;
                }

                _wire = new TlsWire(_wire, tls, _server.Time);
                return await GreetAsync(options.TlsTimeout);
            }

            if (FrameDecoder.TryTake(ref buffer, FrameFormat.HelloBytesMax, out var header, out var payload, out var malformed))
            {
                var isHello = FrameDecoder.TryHello(header, payload, out _peer);
                _lateness = new Lateness(_peer.Sent, Lateness.Clock(arrived, _server.Time));
                input.AdvanceTo(buffer.Start);
                if (!isHello)
                {
                    _server.Refused(default, _remote, "it did not send a Toystore greeting");
                    return false;
                }

                return await AdmitAsync(directory);
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (malformed is not null)
            {
                _server.Refused(default, _remote, "it is not a Toystore node");
            }

            if (malformed is not null || read.IsCompleted)
            {
                return false;
            }
        }
    }

    private async Task<bool> AdmitAsync(PeerDirectory directory)
    {
        var problem = ConnectionRefusal.Of(TlsProblem());
        if (problem is null)
        {
            problem = await AnswerHelloAsync(directory);
            _server.Handler.NoteGreeting(new PeerGreeting(_peer, _remote, TrustIn(isAdmitted: problem is null)));
        }

        if (problem is null)
        {
            return true;
        }

        if (!_server.TryTakeOwnHello(_peer))
        {
            _server.Refused(_peer.Node, _remote, problem.Detail);
        }

        var writer = new FrameWriter();
        writer.Farewell(problem);
        await _wire.WriteAsync(writer.Written, _closed.Token);
        return false;
    }

    // Returns the reason why the peer is refused; null if it is admitted.
    private async Task<ConnectionRefusal?> AnswerHelloAsync(PeerDirectory directory)
    {
        var options = _server.Options;
        var ring = options.Keys.Ring;
        var mine = options.HelloIn(directory, expected: default, _peer.Lane, _peer.Session) with { Nonce = options.Keys.NonceFor(ring) };
        var hellos = new HelloPair(_peer, mine);
        var problem = Hello.Problem(mine, _peer)
            ?? ConnectionRefusal.Of(hellos.HasProofs ? null : options.Keys.Problem(options.Self, _peer.Node, proof: null));
        if (problem is not null && !hellos.IsForeignCall)
        {
            return problem;
        }

        _sender.Version = Hello.CommonVersion(mine, _peer);
        var writer = new FrameWriter();
        writer.Hello(mine);
        if (hellos.HasProofs)
        {
            writer.Proof(KeyProof.Tags(ConnectionSide.Answerer, hellos, ring));
        }

        await _wire.WriteAsync(writer.Written, _closed.Token);
        var keyProblem = hellos.HasProofs ? await CheckProofAsync(hellos) : null;
        return problem ?? ConnectionRefusal.Of(keyProblem);
    }

    private CallerTrust TrustIn(bool isAdmitted)
    {
        var keys = _server.Options.Keys;
        return isAdmitted || _proof?.ProvesKeyOf(keys.Ring) == true ? CallerTrust.Proved
            : keys.IsExposed ? CallerTrust.Stranger
            : CallerTrust.SameMachine;
    }

    private async Task<string?> CheckProofAsync(HelloPair hellos)
    {
        var options = _server.Options;
        using var timeout = new CancellationTokenSource(options.TlsTimeout, _server.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, timeout.Token);
        var frame = await HandshakeFrame.ReadAsync(_wire.Input, either.Token);
        _proof = frame.ProofBy(ConnectionSide.Caller, hellos);
        return _proof is not null ? options.Keys.Problem(options.Self, _peer.Node, _proof)
            : frame.Farewell is { } farewell ? $"{_peer.Node} says: {farewell.Detail}"
            : $"{_peer.Node} did not prove the cluster key.";
    }

    // Checked before the hello, so that a stranger learns nothing about the cluster.
    private string? TlsProblem() =>
        _wire is TlsWire secure ? secure.Problem(_server.Options.Cluster, _peer.Node)
        : _server.Options.Tls is { AllowsPlain: false }
            ? $"This node requires TLS, and {_peer.Node} connected without it: give that node a certificate, and --peer-tls prefer or require."
        : null;

    private async Task ServeAsync()
    {
        _server.Logger.Accepted(_peer.Node, _remote, _peer.Lane);
        if (_peer.Lane == PeerLane.Bulk)
        {
            _server.Join(_peer.Node, _peer.Session, this);
        }

        var sending = SendAsync();
        try
        {
            await ReceiveAsync();
        }
        finally
        {
            if (_peer.Lane == PeerLane.Bulk)
            {
                _server.Leave(_peer.Node, _peer.Session, this);
            }

            Volatile.Write(ref _isEnding, true);
            _closed.Cancel();
            _sender.Close();
            _wire.Abort();
            while (Volatile.Read(ref _served) > 0)
            {
                await _drained.WaitAsync();
            }

            await sending;
            _server.Logger.Gone(_peer.Node, _remote, _peer.Lane);
        }
    }

    private async Task SendAsync()
    {
        try
        {
            await _sender.RunAsync(_wire);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or InvalidOperationException)
        {
            _wire.Abort();
        }
    }

    private async Task ReceiveAsync()
    {
        var input = _wire.Input;
        long? began = null; // when the first bytes of an incomplete frame came
        while (true)
        {
            var read = await input.ReadAsync(_closed.Token);
            var arrived = _server.Time.GetTimestamp();
            var buffer = read.Buffer;
            string? problem;
            _receivingThreadId = Environment.CurrentManagedThreadId;
            try
            {
                using (GatheredWrites.Begin())
                {
                    while (FrameDecoder.TryTake(ref buffer, _server.Options.FrameBytesMax, out var header, out var payload, out problem))
                    {
                        Serve(header, payload, arrived, began ?? arrived);
                        began = null;
                    }
                }
            }
            finally
            {
                _receivingThreadId = 0;
                _sender.FlushHere(_wire);
            }

            if (problem is not null)
            {
                throw new PeerProtocolException(problem);
            }

            began = buffer.IsEmpty ? null : began ?? arrived;
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    private void Serve(in FrameHeader header, ReadOnlySequence<byte> payload, long arrived, long began)
    {
        if (header.Type == FrameType.Farewell)
        {
            throw new PeerProtocolException("the peer says: " + (FrameDecoder.Farewell(header, payload)?.Detail ?? "nothing sensible"));
        }

        if (header.Type is < FrameType.ReadContainer or >= FrameType.Held)
        {
            throw new PeerProtocolException($"a frame of type {(byte)header.Type} is not a request");
        }

        RequireAdmission();
        var late = header.Sent is not { } sent
            ? 0
            : _lateness.Of(sent, Lateness.Clock(arrived, _server.Time), Lateness.Clock(began, _server.Time))
                ?? throw new PeerProtocolException("the clock of one side has stalled, so the age of requests is unknown");
        var deadline = new Deadline(arrived + (long)((header.MicrosecondsLeft - late) * (_server.Time.TimestampFrequency / 1e6)));
        if (deadline.HasPassed(_server.Time))
        {
            return; // the sender has stopped waiting
        }

        var caller = default(ActivityContext);
        if (header.IsTraced && !PeerSpans.TryTake(ref payload, out caller))
        {
            throw new PeerProtocolException($"a frame of type {(byte)header.Type} is too short for its time span");
        }

        var options = _server.Options;
        var bytes = (int)payload.Length;
        var served = Volatile.Read(ref _served);
        if (served >= options.ServedMax || (served > 0 && Volatile.Read(ref _servedBytes) + bytes > options.ServedBytesMax))
        {
            Answer(header.RequestId, PeerReply.Overloaded.Instance);
            return;
        }

        if (MessageTable.Request(header.Type) is null)
        {
            Answer(header.RequestId, new PeerReply.Failed($"This release does not know requests of type {(byte)header.Type}."));
            return;
        }

        var request = FrameDecoder.Request(header.Type, payload)
            ?? throw new PeerProtocolException($"a frame of type {(byte)header.Type} is malformed");
        if (!IsMember() && !Guests.MayAsk(_directory!, request))
        {
            Answer(header.RequestId, Guests.Refusal(_directory!, _peer.Node));
            return;
        }

        ValueTask<PeerReply> answer;
        try
        {
            var call = new PeerCall(_peer.Node, header.Epoch, deadline, request);
            answer = !caller.IsRemote
                ? _server.Handler.HandleAsync(call, _closed.Token)
                : PeerSpans.HandleAsync(_server.Handler, options.Self, call, caller, _closed.Token);
        }
        catch (Exception e)
        {
            answer = new(Failed(header.Type, e));
        }

        if (answer.IsCompletedSuccessfully)
        {
            Answer(header.RequestId, answer.Result);
            return;
        }

        Interlocked.Increment(ref _served);
        Interlocked.Add(ref _servedBytes, bytes);
        RentCall().Await(header, bytes, answer);
    }

    // Ends a connection that was admitted without a key, or by a key that has been removed since.
    private void RequireAdmission()
    {
        var options = _server.Options;
        var ring = options.Keys.Ring;
        if (ReferenceEquals(ring, _admittedUnder))
        {
            return;
        }

        if (options.Keys.Problem(options.Self, _peer.Node, _proof) is not null)
        {
            throw new PeerProtocolException("it has proved none of the present cluster keys");
        }

        _admittedUnder = ring;
    }

    // Looked up once for each directory, because every request needs the result.
    private bool IsMember()
    {
        var now = _server.Directory();
        if (!ReferenceEquals(now, _directory))
        {
            _directory = now;
            _isMember = now.Members.ContainsKey(_peer.Node);
        }

        return _isMember;
    }

    private ServedCall RentCall()
    {
        lock (_gate)
        {
            return _pool.TryPop(out var call) ? call : new ServedCall(this);
        }
    }

    private void Answer(ulong requestId, PeerReply reply)
    {
        if (requestId == FrameFormat.Unanswered)
        {
            return;
        }

        try
        {
            var size = reply.SizeBound;
            if (size > _server.Options.FrameBytesMax)
            {
                reply = new PeerReply.Failed(
                    $"The answer has up to {size} bytes, more than the {_server.Options.FrameBytesMax} a frame can have."
                );
                size = reply.SizeBound;
            }

            if (size > FrameFormat.BulkBytesMin)
            {
                AnswerLarge(requestId, reply, size);
            }
            else
            {
                AnswerSmall(requestId, reply, size);
            }
        }
        catch (Exception e)
        {
            var failed = Failed(default, e);
            AnswerSmall(requestId, failed, failed.SizeBound);
        }
    }

    private void AnswerLarge(ulong requestId, PeerReply reply, long size)
    {
        var epoch = _server.Directory().Epoch;
        if (
            _peer.Lane == PeerLane.Data
            && _server.BulkOf(_peer.Node, _peer.Session) is { } bulk
            && bulk._sender.Append(requestId, epoch, reply, size) == Queued.Done
        )
        {
            bulk._sender.Flush();
            return;
        }

        // Keeps room for small answers behind large ones: without it, the connection would have to be closed.
        if (_sender.Append(requestId, epoch, reply, size + Math.Min(ReserveBytes, _server.Options.QueuedBytesMax / 4)) == Queued.Full)
        {
            var failed = new PeerReply.Failed("Too many answers are waiting to be read.");
            AnswerSmall(requestId, failed, failed.SizeBound);
        }
    }

    private void AnswerSmall(ulong requestId, PeerReply reply, long size)
    {
        if (_sender.Append(requestId, _server.Directory().Epoch, reply, size) == Queued.Full)
        {
            _server.Logger.Closed(_peer.Node, _remote, "it does not read its answers");
            _wire.Abort();
        }
    }

    /// <summary>
    /// A request whose handler did not finish at once. Pooled by its session, so that waiting for the handler allocates nothing.
    /// </summary>
    private sealed class ServedCall
    {
        private readonly PeerSession _session;
        private readonly Action _finished;
        private ValueTaskAwaiter<PeerReply> _answer;
        private FrameHeader _header;
        private int _bytes;

        public ServedCall(PeerSession session)
        {
            _session = session;
            _finished = Finish;
        }

        public void Await(in FrameHeader header, int bytes, ValueTask<PeerReply> answer)
        {
            _header = header;
            _bytes = bytes;
            _answer = answer.GetAwaiter();
            _answer.UnsafeOnCompleted(_finished);
        }

        private void Finish()
        {
            var header = _header;
            var bytes = _bytes;
            var answer = _answer;
            _answer = default;
            PeerReply reply;
            try
            {
                reply = answer.GetResult();
            }
            catch (Exception e)
            {
                reply = _session.Failed(header.Type, e);
            }

            _session.Finished(this, header, bytes, reply);
        }
    }
}
