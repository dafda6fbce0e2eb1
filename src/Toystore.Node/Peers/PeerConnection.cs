using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Peers;

/// <summary>One connection that this node has made to a peer, from the end of the handshake until it breaks.</summary>
internal sealed class PeerConnection : IDisposable
{
    private static readonly TimeSpan BetweenTriesOfTls = TimeSpan.FromMinutes(10);

    private readonly PeerWire _wire;
    private readonly PeerOptions _options;
    private readonly TimeProvider _time;
    private readonly KeyProof? _proof;

    private PeerConnection(PeerWire wire, Handshake handshake, PeerOptions options, TimeProvider time)
    {
        _proof = handshake.Proof;
        _wire = wire;
        _options = options;
        _time = time;
        Sender = new FrameSender(options.QueuedBytesMax, time) { Version = handshake.Version };
        LastHeard = time.GetTimestamp();
    }

    /// <summary>The sender of frames on this connection.</summary>
    public FrameSender Sender { get; }

    /// <summary>The time when the last bytes arrived, by the monotonic clock.</summary>
    public long LastHeard { get; private set; }

    /// <summary>True once an answer has arrived on this connection.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>The reason why the connection is plain although TLS was tried first; null for any other connection.</summary>
    public string? WhyPlain { get; private set; }

    /// <summary>The time until the next attempt to replace the connection with a new one; null if it may last for ever.</summary>
    public TimeSpan? TimeToReplacement => WhyPlain is not null ? BetweenTriesOfTls : (_wire as TlsWire)?.TimeToReplacement;

    /// <summary>
    /// Connects and shakes hands. Returns the connection, or the reason why there is none. Throws <see cref="OperationCanceledException"/>
    /// only for <paramref name="cancellationToken"/>.
    /// </summary>
    public static Task<(PeerConnection? Connection, PeerFailure? Failure)> OpenAsync(
        IPeerTransport transport,
        EndPoint endpoint,
        Hello mine,
        PeerOptions options,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        return options.Tls is { Connects: true, AllowsPlain: true } ? PreferTlsAsync() : TryAsync(options);

        // Tries TLS, and then a plain connection. Waiting requests see both tries as one attempt, so that no request is refused in between.
        async Task<(PeerConnection?, PeerFailure?)> PreferTlsAsync()
        {
            var first = await TryAsync(options);
            if (first.Failure is not { HadConnected: true, Problem: var why })
            {
                return first;
            }

            var (plain, failure) = await TryAsync(options with { Tls = null });
            plain?.WhyPlain = why;
            if (failure is null || failure.Problem == why)
            {
                return (plain, failure);
            }

            var code = failure.Code == RefusalCode.None ? first.Failure.Code : failure.Code;
            return (null, failure with { Problem = $"{why} Without TLS: {failure.Problem}", Code = code });
        }

        Task<(PeerConnection? Connection, PeerFailure? Failure)> TryAsync(PeerOptions with) =>
            OpenOnceAsync(transport, endpoint, mine, with, time, cancellationToken);
    }

    /// <summary>Sends and receives until the connection breaks, closes or is disposed; returns the reason.</summary>
    public async Task<string> RunAsync(Action<FrameHeader, PeerReply> answered)
    {
        var sending = ReasonOfEndAsync(Sender.RunAsync(_wire));
        var receiving = ReasonOfEndAsync(ReceiveAsync(answered));
        var reason = await await Task.WhenAny(sending, receiving);
        Dispose();
        await sending;
        await receiving;
        await _wire.Input.CompleteAsync();
        return reason;
    }

    /// <summary>True if this node's current keys admit the peer, by the proof that it gave in the handshake.</summary>
    public bool IsAdmitted(NodeId peer) => _options.Keys.Problem(_options.Self, peer, _proof) is null;

    /// <summary>Breaks the connection.</summary>
    public void Dispose()
    {
        Sender.Close();
        _wire.Dispose();
    }

    private static async Task<(PeerConnection? Connection, PeerFailure? Failure)> OpenOnceAsync(
        IPeerTransport transport,
        EndPoint endpoint,
        Hello mine,
        PeerOptions options,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(options.ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        PeerWire? wire = null;
        PeerFailure failure;
        try
        {
            wire = await transport.ConnectAsync(endpoint, either.Token);
            if (options.Tls is { Connects: true } tls)
            {
                wire = new TlsWire(wire, tls, time);
            }

            var handshake = await (
                wire is TlsWire secure
                    ? ShakeHandsWithTlsAsync(secure, mine, options, time, cancellationToken)
                    : ShakeHandsAsync(wire, mine, options.Keys, time, either.Token)
            );
            if (handshake.Problem is not { } problem)
            {
                return (new PeerConnection(wire, handshake, options, time), null);
            }

            var isOutdated = handshake.Version > 0 && handshake.Version < mine.VersionMin;
            failure = new PeerFailure(PeerState.Refusing, problem.Detail)
            {
                Code = problem.Code,
                IsOutdated = isOutdated,
                HadConnected = true,
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var symptom = wire is not null ? "accepts connections but does not greet" : "does not answer";
            var waited = wire is TlsWire ? options.TlsTimeout : options.ConnectTimeout;
            var problem = $"{mine.Expected} at {endpoint} {symptom} within {waited.TotalSeconds:0.##} s.";
            failure = new PeerFailure(PeerState.Suspect, problem) { HadConnected = wire is not null };
        }
        catch (Exception e) when (wire is TlsWire && e is SocketException or IOException or AuthenticationException)
        {
            var cause = e is AuthenticationException ? $" {e.GetBaseException().Message}" : "";
            var problem =
                $"{mine.Expected} at {endpoint} did not complete the TLS handshake: it is stopping, or has no --peer-certificate.{cause}";
            failure = new PeerFailure(PeerState.Suspect, problem) { HadConnected = true };
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            var error = (e as SocketException ?? e.InnerException as SocketException)?.SocketErrorCode;
            failure =
                wire is not null
                    ? new PeerFailure(PeerState.Suspect, $"{mine.Expected} at {endpoint} closed the connection instead of greeting.")
                : error is SocketError.ConnectionRefused
                    ? new PeerFailure(PeerState.Refusing, $"Nothing listens at {endpoint}, where {mine.Expected} should be.")
                    {
                        IsPortClosed = true,
                    }
                : new PeerFailure(PeerState.Suspect, $"{mine.Expected} at {endpoint} cannot be reached: {e.Message}");
        }
        catch
        {
            wire?.Dispose();
            throw;
        }

        wire?.Dispose();
        return (null, failure);
    }

    private static async Task<string> ReasonOfEndAsync(Task loop)
    {
        try
        {
            await loop;
            return "The peer closed the connection.";
        }
        catch (PeerProtocolException e)
        {
            return "The connection was closed here: " + e.Message + ".";
        }
        catch (Exception e)
        {
            return "The connection broke: " + e.Message;
        }
    }

    private async Task ReceiveAsync(Action<FrameHeader, PeerReply> answered)
    {
        var input = _wire.Input;
        while (true)
        {
            var read = await input.ReadAsync();
            LastHeard = _time.GetTimestamp();
            var buffer = read.Buffer;
            string? problem;
            using (GatheredWrites.Begin())
            {
                while (FrameDecoder.TryTake(ref buffer, _options.FrameBytesMax, out var header, out var payload, out problem))
                {
                    if (header.Type == FrameType.Farewell)
                    {
                        throw new PeerProtocolException(FrameDecoder.Farewell(header, payload)?.Detail ?? "a farewell without a reason");
                    }

                    var reply = FrameDecoder.Reply(header, payload)
                        ?? throw new PeerProtocolException($"a frame of type {(byte)header.Type} is not a valid answer");
                    HasAnswered = true;
                    answered(header, reply);
                }
            }

            if (problem is not null)
            {
                throw new PeerProtocolException(problem);
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    // Checks the certificate before it sends the hello, so that only the expected node receives the hello.
    private static async Task<Handshake> ShakeHandsWithTlsAsync(
        TlsWire wire,
        Hello mine,
        PeerOptions options,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(options.TlsTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        await wire.ConnectAsync(either.Token);
        return wire.Problem(mine.Cluster, mine.Expected) is { } problem
            ? new Handshake(new ConnectionRefusal(problem))
            : await ShakeHandsAsync(wire, mine, options.Keys, time, either.Token);
    }

    // The peer proves its keys first, with its hello. This node's proof then leaves ahead of its first request, and costs no round trip.
    private static async Task<Handshake> ShakeHandsAsync(
        PeerWire wire,
        Hello mine,
        PeerKeys keys,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var ring = keys.Ring;
        var sent = mine with
        {
            VersionMin = FrameFormat.VersionToGreet,
            Sent = (ulong)Lateness.Clock(time.GetTimestamp(), time),
            Nonce = keys.NonceFor(ring),
        };
        var writer = new FrameWriter();
        writer.Hello(sent);
        await wire.WriteAsync(writer.Written, cancellationToken);
        writer.Clear();

        var answer = await HandshakeFrame.ReadAsync(wire.Input, cancellationToken);
        if (answer.Malformed is { } malformed)
        {
            return new Handshake(new ConnectionRefusal($"The other side is not a Toystore node: {malformed}."));
        }

        if (answer.Farewell is { } farewell)
        {
            return new Handshake(farewell with { Detail = $"{mine.Expected} refuses: {farewell.Detail}" });
        }

        var isHello = FrameDecoder.TryHello(answer.Header, answer.Payload, out var theirs);
        var problem = isHello ? Hello.Problem(mine, theirs) : new("The other side is not a Toystore node.");
        var hellos = new HelloPair(sent, theirs);
        var exchangesProofs = problem is null ? hellos.HasProofs : hellos.IsForeignCall;
        KeyProof? proof = null;
        if (exchangesProofs)
        {
            var frame = await HandshakeFrame.ReadAsync(wire.Input, cancellationToken);
            proof = frame.ProofBy(ConnectionSide.Answerer, hellos);
        }

        var keyProblem = keys.Problem(mine.Node, theirs.Node, proof);
        problem ??= ConnectionRefusal.Of(keyProblem);
        if (exchangesProofs && keyProblem is null)
        {
            writer.Proof(KeyProof.Tags(ConnectionSide.Caller, hellos, ring));
            await wire.WriteAsync(writer.Written, cancellationToken);
        }
        else if (problem is not null)
        {
            writer.Farewell(problem);
            await wire.WriteAsync(writer.Written, cancellationToken);
        }

        return new Handshake(problem, Hello.CommonVersion(mine, theirs), proof);
    }

    // The outcome of a handshake: the problem that keeps the two nodes from talking, or their version and the peer's proof.
    private sealed record Handshake(ConnectionRefusal? Problem, ushort Version = 0, KeyProof? Proof = null);
}

/// <summary>The reason why there is no connection.</summary>
/// <param name="State"><see cref="PeerState.Refusing"/> if the machine or the node there refused the connection;
/// <see cref="PeerState.Suspect"/> if the peer may be alive.</param>
/// <param name="Problem">The reason in a sentence.</param>
internal sealed record PeerFailure(PeerState State, string Problem)
{
    /// <summary>The number of the refusal, if the handshake was refused.</summary>
    public RefusalCode Code { get; init; }

    /// <summary>
    /// True if the peer runs a release that is too old for this node. Only an upgrade helps; after that, the peer connects by itself.
    /// </summary>
    public bool IsOutdated { get; init; }

    /// <summary>True if the peer's machine has answered that nothing listens at the port.</summary>
    public bool IsPortClosed { get; init; }

    /// <summary>True if the connection was accepted, and the handshake was refused, timed out, or failed at TLS.</summary>
    public bool HadConnected { get; init; }
}

/// <summary>
/// Signals that the other side broke the protocol or sent a farewell, so the connection is closed. Never leaves this folder.
/// </summary>
internal sealed class PeerProtocolException(string problem) : Exception(problem);
