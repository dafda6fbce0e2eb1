using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Toystore.Sockets;

namespace Toystore.Client;

/// <summary>The result of sending a request.</summary>
internal abstract record Sent
{
    private Sent() { }

    /// <summary>A node sent a complete answer.</summary>
    public sealed record Answered(Answer Answer) : Sent;

    /// <summary>A node sent the outcome of a call that has succeeded, on a shared connection.</summary>
    public sealed record Succeeded(object Outcome) : Sent;

    /// <summary>A node has begun the stream of events that was asked for. The receiver disposes of the response.</summary>
    public sealed record Streaming(HttpResponseMessage Response, Uri Node) : Sent
    {
        /// <summary>The media type of such a stream.</summary>
        public const string MediaType = "text/event-stream";

        /// <summary>The types that a request for a stream accepts. Unlike a browser, the client can read why it was refused.</summary>
        public const string Accept = MediaType + ", application/problem+json";
    }

    /// <summary>No complete answer came, for the reason in <paramref name="Detail"/>.</summary>
    public abstract record Unanswered(string Detail) : Sent;

    /// <summary>No node accepted a connection: nothing has happened.</summary>
    public sealed record Nowhere(string Detail) : Unanswered(Detail);

    /// <summary>A node may have received the request, but no complete answer came back.</summary>
    public sealed record Lost(string Detail) : Unanswered(Detail);
}

/// <summary>
/// Sends one request to the first node that accepts it. A node that accepts no connection has seen nothing, so the next one is tried. After
/// a connection, only reads are retried, since a write may have been done.
/// </summary>
internal sealed partial class NodeSender : IDisposable
{
    // The first TLS handshake of a process loads libraries and certificates, which takes a busy machine more than a second.
    private static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    private readonly ToystoreHttpOptions _options;
    private readonly NodeTurns _turns;
    private readonly HttpMessageInvoker _http;
    private readonly AuthenticationHeaderValue? _authorization;

    /// <summary>
    /// Creates a sender. <paramref name="lookUp"/> finds the addresses of a name; null for the system's resolver.
    /// </summary>
    public NodeSender(ToystoreHttpOptions options, Func<string, CancellationToken, Task<IPAddress[]>>? lookUp = null)
    {
        _options = options;
        _turns = new NodeTurns(options.Nodes, options.AvoidFor, options.TimeProvider) { Probe = AnswersAsync };
        _authorization =
            options is { User: not null } or { Secret: not null } ? Basic(options.Secret)
            : options.Token is { } token ? new AuthenticationHeaderValue("Bearer", token)
            : null;
        _http = new HttpMessageInvoker(
            new SocketsHttpHandler
            {
                SslOptions = ClientTls.Of(options),
                AllowAutoRedirect = false,
                UseCookies = false,
                UseProxy = false,
                AutomaticDecompression = DecompressionMethods.None,
                ConnectTimeout = options.ConnectTimeout + HandshakeMax,
                ConnectCallback = (context, cancellationToken) => ConnectAsync(context.DnsEndPoint, lookUp, cancellationToken),
                PooledConnectionIdleTimeout = options.IdleTimeout,
                MaxConnectionsPerServer = options.ConnectionsPerNodeMax,
            }
        );
    }

    /// <summary>
    /// Sends the request that <paramref name="make"/> creates anew for each node. Throws only if <paramref name="cancellationToken"/> is
    /// cancelled.
    /// </summary>
    /// <remarks>
    /// Tries <paramref name="owners"/> first, if any are known: reads begin at each of them in turn, writes at the first.
    /// </remarks>
    public async Task<Sent> SendAsync(
        Func<Uri, HttpRequestMessage> make,
        bool repeatable,
        TimeSpan limit,
        CancellationToken cancellationToken,
        IReadOnlyList<Uri>? owners = null
    )
    {
        using var deadline = new CancellationTokenSource(limit, _options.TimeProvider);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var refusals = new List<string>();
        string? lost = null;
        string? remedy = null;
        foreach (var uri in _turns.Next(owners ?? [], inTurn: repeatable))
        {
            try
            {
                using var request = make(uri);
                Sign(request);
                var received = await _http.SendAsync(request, linked.Token);
                if (
                    received is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: Sent.Streaming.MediaType }
                    && request.Headers.Accept.Any(static type => type.MediaType == Sent.Streaming.MediaType)
                )
                {
                    _turns.Answered(uri);
                    return new Sent.Streaming(received, uri);
                }

                using var response = received;
                var answer = new Answer(
                    response.StatusCode,
                    response.Headers,
                    response.Content.Headers,
                    await ReadBodyAsync(response, linked.Token),
                    uri
                );
                if (response.Headers.ConnectionClose == true || IsBetterAvoided(response.StatusCode))
                {
                    _turns.Avoid(uri);
                }
                else
                {
                    _turns.Answered(uri);
                }

                return new Sent.Answered(answer);
            }
            catch (OperationCanceledException) when (linked.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return TimedOut(uri, limit);
            }
            catch (OperationCanceledException)
            {
                _turns.NoteHung(uri);
                refusals.Add($"{uri} (no TLS handshake within {HandshakeMax.TotalSeconds:0} s)");
            }
            catch (HttpRequestException e) when (IsRedisError(e))
            {
                _turns.Avoid(uri);
                refusals.Add($"{uri} (it speaks the Redis protocol)");
                remedy = "Use the node's HTTP port, 8101 by default.";
            }
            catch (HttpRequestException e) when (NeverConnected(e) && e.GetBaseException() is TimeoutException timeout)
            {
                _turns.NoteHung(uri);
                refusals.Add($"{uri} ({timeout.Message})");
            }
            catch (HttpRequestException e) when (NeverConnected(e))
            {
                _turns.Avoid(uri);
                refusals.Add($"{uri} ({e.GetBaseException().Message})");
                remedy ??= TlsRemedy(e);
            }
            catch (Exception e) when (e is HttpRequestException or IOException or SocketException) // a SocketException if a node is killed just as it accepts the connection
            {
                _turns.Avoid(uri);
                lost = $"The connection to {uri} broke before the answer was complete ({e.GetBaseException().Message}).";
                if (e is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse })
                {
                    lost += " If that happens every time, check that this is the node's HTTP port, and whether it needs https://.";
                }

                if (!repeatable)
                {
                    return new Sent.Lost(lost);
                }
            }
        }

        return lost is not null
            ? new Sent.Lost(lost)
            : new Sent.Nowhere(
                $"No node accepts a connection: {string.Join(", ", refusals)}. {remedy ?? "Check that the cluster is running and that these are its HTTP addresses."}"
            );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        CloseShared();
        _http.Dispose();
    }

    /// <summary>Has other nodes tried first for a while.</summary>
    public void Avoid(Uri node) => _turns.Avoid(node);

    // The node is stopping, is overloaded, or cannot do it: another one may.
    private static bool IsBetterAvoided(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests or HttpStatusCode.Gone;

    private static bool NeverConnected(HttpRequestException e) =>
        e.HttpRequestError
            is HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError;

    // A Redis server answers the request line with an error, and hangs up at the Host header: it has run nothing.
    private static bool IsRedisError(HttpRequestException e) =>
        e.HttpRequestError == HttpRequestError.InvalidResponse
        && (e.Message.Contains("'-ERR ", StringComparison.Ordinal) || e.Message.Contains("'-NOAUTH ", StringComparison.Ordinal));

    // .NET gives the cause only in its message, by the names of these constants.
    private static string? TlsRemedy(HttpRequestException e)
    {
        var cause = e.GetBaseException().Message;
        return e.HttpRequestError != HttpRequestError.SecureConnectionError ? null
            : Names(nameof(X509ChainStatusFlags.UntrustedRoot)) || Names(nameof(X509ChainStatusFlags.PartialChain))
                ? "Trust the authority that issued the node's certificate: --ca FILE for toystore, ca=FILE in a connection string."
            : Names(nameof(SslPolicyErrors.RemoteCertificateNameMismatch)) ? "Use a host name or address that the node's certificate lists."
            : Names("certificate") ? "Check the node's certificate."
            : "If the node does not use TLS, use http:// instead of https://.";

        bool Names(string word) => cause.Contains(word, StringComparison.Ordinal);
    }

    private void Sign(HttpRequestMessage request)
    {
        request.Headers.Authorization = _options.CurrentSecret is { } secret ? Basic(secret()) : _authorization;
        if (_options.Agent is { } agent)
        {
            request.Headers.UserAgent.ParseAdd(agent);
        }
    }

    private Sent.Lost TimedOut(Uri node, TimeSpan limit)
    {
        _turns.NoteHung(node);
        return new Sent.Lost($"{node} did not answer within {limit.TotalSeconds:0.###} s.");
    }

    private async Task<bool> AnswersAsync(Uri node)
    {
        try
        {
            using var deadline = new CancellationTokenSource(_options.Timeout, _options.TimeProvider);
            using var request = Requests.To(node, HttpMethod.Get, "/health/live");
            using var response = await _http.SendAsync(request, deadline.Token);
            return true;
        }
        catch (Exception) // also if the client was disposed of
        {
            return false;
        }
    }

    private AuthenticationHeaderValue Basic(string? secret) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_options.User}:{secret}")));

    private async ValueTask<Stream> ConnectAsync(
        DnsEndPoint node,
        Func<string, CancellationToken, Task<IPAddress[]>>? lookUp,
        CancellationToken cancellationToken
    )
    {
        using var limit = new CancellationTokenSource(_options.ConnectTimeout, TimeProvider.System);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            return new NetworkStream(await HappyEyeballs.ConnectAsync(node, lookUp, _options.TimeProvider, linked.Token), ownsSocket: true);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            throw new TimeoutException($"no connection within {_options.ConnectTimeout.TotalSeconds:0.###} s");
        }
    }

    private async Task<byte[]> ReadBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var announced = response.Content.Headers.ContentLength;
        Refuse(announced ?? 0);
        await using var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        if (announced is { } length)
        {
            var exact = length == 0 ? [] : GC.AllocateUninitializedArray<byte>((int)length);
            await stream.ReadExactlyAsync(exact, cancellationToken);
            return exact;
        }

        using var collected = new MemoryStream();
        var part = new byte[16 * 1024];
        for (int read; (read = await stream.ReadAsync(part, cancellationToken)) > 0; )
        {
            Refuse(collected.Length + read);
            collected.Write(part, 0, read);
        }

        return collected.ToArray();
    }

    private void Refuse(long length)
    {
        if (length > _options.AnswerBytesMax)
        {
            throw new IOException($"the answer has more than {_options.AnswerBytesMax} bytes");
        }
    }
}
