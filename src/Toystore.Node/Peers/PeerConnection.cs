using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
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

    private PeerConnection(PeerWire wire, ushort version, PeerOptions options, TimeProvider time)
    {
        _wire = wire;
        _options = options;
        _time = time;
        Sender = new FrameSender(options.QueuedBytesMax, time) { Version = version };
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
            return (
                plain,
                failure is null || failure.Problem == why ? failure : failure with { Problem = $"{why} Without TLS: {failure.Problem}" }
            );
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

            var (problem, version) = await (
                wire is TlsWire secure
                    ? ShakeHandsWithTlsAsync(secure, mine, options, time, cancellationToken)
                    : ShakeHandsAsync(wire, mine, time, either.Token)
            );
            if (problem is null)
            {
                return (new PeerConnection(wire, version, options, time), null);
            }

            var isOutdated = version > 0 && version < mine.VersionMin;
            failure = new PeerFailure(PeerState.Refusing, problem) { IsOutdated = isOutdated, HadConnected = true };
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
                        throw new PeerProtocolException(FrameDecoder.Farewell(header, payload) ?? "a farewell without a reason");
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
    private static async Task<(string? Problem, ushort Version)> ShakeHandsWithTlsAsync(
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
            ? (problem, default)
            : await ShakeHandsAsync(wire, mine, time, either.Token);
    }

    // Returns the problem that keeps the two nodes from talking, or the version that they use.
    private static async Task<(string? Problem, ushort Version)> ShakeHandsAsync(
        PeerWire wire,
        Hello mine,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var writer = new FrameWriter();
        writer.Hello(mine with { VersionMin = FrameFormat.VersionToGreet, Sent = (ulong)Lateness.Clock(time.GetTimestamp(), time) });
        var input = wire.Input;
        await wire.WriteAsync(writer.Written, cancellationToken);
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            if (FrameDecoder.TryTake(ref buffer, FrameFormat.HelloBytesMax, out var header, out var payload, out var malformed))
            {
                var farewell = FrameDecoder.Farewell(header, payload);
                var theirs = default(Hello);
                var problem =
                    farewell is not null ? $"{mine.Expected} refuses: {farewell}"
                    : FrameDecoder.TryHello(header, payload, out theirs) ? Hello.Problem(mine, theirs)
                    : "The other side is not a Toystore node.";
                input.AdvanceTo(buffer.Start);
                if (problem is not null && farewell is null)
                {
                    writer.Clear();
                    writer.Farewell(problem);
                    await wire.WriteAsync(writer.Written, cancellationToken);
                }

                return (problem, Hello.CommonVersion(mine, theirs));
            }

            if (malformed is not null)
            {
                return ($"The other side is not a Toystore node: {malformed}.", default);
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                throw new IOException("closed during the handshake");
            }
        }
    }
}

/// <summary>The reason why there is no connection.</summary>
/// <param name="State"><see cref="PeerState.Refusing"/> if the machine or the node there refused the connection;
/// <see cref="PeerState.Suspect"/> if the peer may be alive.</param>
/// <param name="Problem">The reason in a sentence.</param>
internal sealed record PeerFailure(PeerState State, string Problem)
{
    /// <summary>
    /// True if the peer runs a release that is too old for this node. Only an upgrade helps; after that, the peer connects by itself.
    /// </summary>
    public bool IsOutdated { get; init; }

    /// <summary>True if the connection was accepted, and the handshake was refused, timed out, or failed at TLS.</summary>
    public bool HadConnected { get; init; }
}

/// <summary>
/// Signals that the other side broke the protocol or sent a farewell, so the connection is closed. Never leaves this folder.
/// </summary>
internal sealed class PeerProtocolException(string problem) : Exception(problem);
