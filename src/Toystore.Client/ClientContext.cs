using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Toystore.Sockets;

namespace Toystore.Client;

/// <summary>The options, clock, credentials and lifetime that all parts of one client share. Safe to use from any thread.</summary>
internal sealed class ClientContext : IDisposable
{
    /// <summary>The time for a TLS handshake. The first one of a process takes a busy machine more than a second.</summary>
    public static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FirstLookupMax = TimeSpan.FromSeconds(12); // glibc waits 5 s for each silent name server
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(5); // so that a busy client sees changes of DNS too

    private readonly ILogger _logger;
    private readonly SslClientAuthenticationOptions _tls;
    private readonly AuthenticationHeaderValue? _authorization;
    private readonly CancellationTokenSource _disposed = new();
    private readonly Lazy<Task> _firstLookup;
    private readonly long _createdAt;
    private int _calls;

    /// <summary>Creates the context.</summary>
    /// <exception cref="ArgumentException">The options for TLS are wrong.</exception>
    public ClientContext(ToystoreHttpOptions options, ILogger logger)
    {
        Options = options;
        _logger = logger;
        _tls = ClientTls.Of(options);
        _createdAt = Time.GetTimestamp();
        Hosts = new HostAddresses(Time, Seams.LookUp, RunInBackground);
        _firstLookup = new Lazy<Task>(LookUpListedNodes);
        _authorization = options switch
        {
            { User: not null } or { Secret: not null } => Basic(options.Secret),
            { Token: { } token } => new AuthenticationHeaderValue("Bearer", token),
            _ => null,
        };
    }

    /// <summary>The options of the client.</summary>
    public ToystoreHttpOptions Options { get; }

    /// <summary>The ways to the outside world.</summary>
    public ClientSeams Seams => Options.Seams;

    /// <summary>The addresses of the nodes' host names.</summary>
    public HostAddresses Hosts { get; }

    /// <summary>Completes when DNS has answered for one of the listed nodes, or has had its time. Never fails.</summary>
    public Task FirstLookup => _firstLookup.Value;

    /// <summary>The clock.</summary>
    public TimeProvider Time => Options.TimeProvider;

    /// <summary>The time since the client was created.</summary>
    public TimeSpan Now => Time.GetElapsedTime(_createdAt);

    /// <summary>A token that is cancelled when the client is disposed of.</summary>
    public CancellationToken Disposed => _disposed.Token;

    /// <summary>True if the client was disposed of.</summary>
    public bool IsDisposed => _disposed.IsCancellationRequested;

    /// <summary>True if several calls that could share a connection are under way.</summary>
    public bool HasOverlappingCalls => Volatile.Read(ref _calls) > 1;

    /// <summary>Counts a call that could share a connection as begun (1) or ended (-1).</summary>
    public void CountCall(int change) => Interlocked.Add(ref _calls, change);

    /// <summary>Returns a random number that is not negative.</summary>
    public int DrawRank() => Seams.Random?.Next() ?? RandomNumberGenerator.GetInt32(int.MaxValue);

    /// <summary>Returns the id of a new lane, which no other client has or can guess.</summary>
    public ulong DrawLane() => (ulong)(Seams.Random?.NextInt64() ?? BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))));

    /// <summary>Starts work that serves all callers, so it gets neither the trace nor the synchronization context of this one.</summary>
    public void RunInBackground(Func<Task> work)
    {
        if (Seams.Schedule is { } schedule)
        {
            schedule(() => _ = RunAsync(work));
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(state => _ = RunAsync(work), null);
        }
    }

    /// <summary>Creates a timer that is not armed, and that does not keep the context of the caller.</summary>
    public ITimer CreateTimer(Action tick)
    {
        using var suppressed = ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow();
        return Time.CreateTimer(static tick => ((Action)tick!)(), tick, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// Creates a pool of connections, which tries the address of a name with the index <paramref name="firstAddress"/> first.
    /// </summary>
    public HttpMessageHandler CreateHandler(int firstAddress) =>
        Seams.CreateHandler?.Invoke()
        ?? new SocketsHttpHandler
        {
            SslOptions = _tls,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            AutomaticDecompression = DecompressionMethods.None,
            ConnectTimeout = Options.ConnectTimeout + HandshakeMax,
            ConnectCallback = (context, cancellationToken) => ConnectAsync(context.DnsEndPoint, firstAddress, cancellationToken),
            PooledConnectionIdleTimeout = Options.IdleTimeout,
            PooledConnectionLifetime = ConnectionLifetime,
            MaxConnectionsPerServer = Options.ConnectionsPerNodeMax,
        };

    /// <summary>Returns the result for a node that has not answered, which may be the fault of DNS.</summary>
    public Sent.Unreached SilenceOf(Uri node) => Hosts.IsAwaited(node.IdnHost) ? Sent.Unreached.Unresolved : Sent.Unreached.Silent;

    /// <summary>Writes to the log, unless the client was disposed of. Never throws, since timers call it.</summary>
    public void Log(Action<ILogger> write)
    {
        try
        {
            if (!IsDisposed)
            {
                write(_logger);
            }
        }
        catch (Exception)
        {
            // Some providers throw once their host has stopped.
        }
    }

    /// <summary>Adds the credentials to a request.</summary>
    public void Sign(HttpRequestMessage request)
    {
        request.Headers.Authorization = Options.CurrentSecret is { } secret ? Basic(secret()) : _authorization;
        if (Options.Agent is { } agent)
        {
            request.Headers.UserAgent.ParseAdd(agent);
        }
    }

    /// <summary>Ends the calls, streams and probes that are under way.</summary>
    public void Dispose() => _disposed.CancelSafely();

    private Task<Task> LookUpListedNodes()
    {
        var first = Task.WhenAny([.. Options.Nodes.Select(node => Hosts.RefreshAsync(node.IdnHost))]);
        return first.IsCompleted ? first : Task.WhenAny(first, Task.Delay(FirstLookupMax, Time, Disposed));
    }

    private async Task RunAsync(Func<Task> work)
    {
        Untraced.Begin();
        try
        {
            if (!IsDisposed)
            {
                await work();
            }
        }
        catch (Exception problem)
        {
            Log(logger => logger.BackgroundWorkFailed(problem));
        }
    }

    private AuthenticationHeaderValue Basic(string? secret) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Options.User}:{secret}")));

    private async ValueTask<Stream> ConnectAsync(DnsEndPoint node, int firstAddress, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Options.ConnectTimeout, TimeProvider.System);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken, Disposed);
        try
        {
            return new NetworkStream(await HappyEyeballs.ConnectAsync(node, LookUpAsync, Time, linked.Token), ownsSocket: true);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            var seconds = FormattableString.Invariant($"{Options.ConnectTimeout.TotalSeconds:0.###}");
            throw new TimeoutException(Hosts.IsAwaited(node.Host) ? HostAddresses.NoAnswerYet : $"no connection within {seconds} s");
        }

        async Task<IPAddress[]> LookUpAsync(string host, CancellationToken token)
        {
            var addresses = await Hosts.ResolveAsync(host, token);
            var first = (int)((uint)firstAddress % addresses.Length);
            return [.. addresses[first..], .. addresses[..first]];
        }
    }
}

/// <summary>Arms the one-shot timers of a client.</summary>
internal static class TimerArming
{
    /// <summary>Makes a timer fire once, after a time that is rounded up to whole milliseconds, and to at least one.</summary>
    public static void Arm(this ITimer timer, TimeSpan due) => timer.Change(RoundUp(due), Timeout.InfiniteTimeSpan);

    /// <summary>Returns a time in whole milliseconds, at least one, so that a timer never fires before it.</summary>
    public static TimeSpan RoundUp(TimeSpan due) => TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(due.TotalMilliseconds)));
}
