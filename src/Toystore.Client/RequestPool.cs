using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;

namespace Toystore.Client;

/// <summary>
/// The pooled HTTP connections to one node, on which each attempt is a request of its own. A pool that is retired closes them when its last
/// request has ended. Calls that block have connections of their own, so they hold up no others. Safe to use from any thread.
/// </summary>
internal sealed class RequestPool : IAttemptCarrier
{
    private const int LargeReadsMax = 16; // under way; more would only divide the bandwidth

    private static readonly TimeSpan ProbeLimit = TimeSpan.FromSeconds(5);

    private readonly NodeLink _link;
    private readonly ClientContext _context;
    private readonly int _firstAddress;

    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<Attempt, CancellationTokenSource> _attempts = [];
    private readonly Queue<Attempt> _largeReads = []; // the ones that wait
    private int _largeReadsUnderway;
    private HttpMessageInvoker? _http; // null while the pool is not in use
    private HttpMessageInvoker? _blockingHttp;
    private int _requests; // with probes and upgrades
    private int _blockingRequests;
    private bool _isRetired;

    /// <summary>Creates a pool.</summary>
    /// <param name="link">The node.</param>
    /// <param name="context">The parts that the whole client shares.</param>
    /// <param name="firstAddress">Which of the addresses of a host name to try first, so that a new pool may reach another node.</param>
    public RequestPool(NodeLink link, ClientContext context, int firstAddress)
    {
        _link = link;
        _context = context;
        _firstAddress = firstAddress;
        Watch = new SilenceWatch(context, () => context.RunInBackground(ProbeForSilenceAsync), FallSilent);
    }

    /// <inheritdoc/>
    public SilenceWatch Watch { get; }

    /// <summary>The number of requests under way that do not block.</summary>
    public int Underway => Volatile.Read(ref _requests);

    /// <summary>Sends an attempt, and completes it in the background.</summary>
    public void Send(Attempt attempt) => _ = SendAsync(attempt);

    /// <summary>Sends a read whose reply is known to be large, after those that came before it.</summary>
    public void SendLargeRead(Attempt attempt)
    {
        lock (_lock)
        {
            _largeReads.Enqueue(attempt);
            if (_largeReadsUnderway == LargeReadsMax)
            {
                return;
            }

            _largeReadsUnderway++;
        }

        _ = SendLargeReadsAsync();
    }

    /// <summary>
    /// Sends a request that has no body and is no call. A node that does not answer within five seconds counts as silent.
    /// </summary>
    public async Task<Sent> AskAsync(HttpRequestMessage request)
    {
        using var owned = request;
        using var limit = new CancellationTokenSource(ProbeLimit, _context.Time);
        return await ExchangeAsync(request, attempt: null, limit);
    }

    /// <summary>Asks for a health route, which needs no login.</summary>
    public Task<Sent> ProbeAsync(string path) => AskAsync(Requests.To(_link.Address, HttpMethod.Get, path));

    /// <inheritdoc/>
    public void Abandon(Attempt attempt)
    {
        CancellationTokenSource? stop;
        lock (_lock)
        {
            stop = _attempts.GetValueOrDefault(attempt);
        }

        stop?.Cancel();
    }

    /// <summary>Tells all attempts that their node is silent.</summary>
    public void Stall()
    {
        List<Attempt> attempts;
        lock (_lock)
        {
            attempts = [.. _attempts.Keys, .. _largeReads];
        }

        attempts.ForEach(static attempt => attempt.Stall());
    }

    /// <summary>Closes the connections once the requests under way have ended.</summary>
    public void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
            CloseIfDone();
        }
    }

    private static bool IsStream(HttpRequestMessage request, HttpResponseMessage response) =>
        response switch
        {
            { StatusCode: HttpStatusCode.SwitchingProtocols } => request.Headers.Upgrade.Count > 0,
            { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: Sent.Streaming.MediaType } =>
                request.Headers.Accept.Any(static type => type.MediaType == Sent.Streaming.MediaType),
            _ => false,
        };

    // A write that blocks could not move anyway, unless its caller repeats it.
    private static bool IsWatched(Attempt attempt) => attempt.Call is not { MayBlock: true, Kind: CallKind.Write, OnlyWaits: false };

    private async Task SendLargeReadsAsync()
    {
        while (TakeLargeRead() is { } attempt)
        {
            Activity.Current = attempt.Span is { IsStopped: false } span ? span : null;
            if (attempt.Result is null)
            {
                await SendAsync(attempt);
            }
        }
    }

    private Attempt? TakeLargeRead()
    {
        lock (_lock)
        {
            if (_largeReads.TryDequeue(out var attempt))
            {
                return attempt;
            }

            _largeReadsUnderway--;
            CloseIfDone();
            return null;
        }
    }

    private async Task SendAsync(Attempt attempt)
    {
        var stop = new CancellationTokenSource(); // has no timer, and may be cancelled at any time, so it is not disposed of
        attempt.Carrier = this;
        lock (_lock)
        {
            _attempts.Add(attempt, stop);
        }

        if (IsWatched(attempt))
        {
            Watch.Begin();
        }

        var result = await TrySendAsync(attempt, stop);
        if (IsWatched(attempt))
        {
            Watch.End();
        }

        lock (_lock)
        {
            _attempts.Remove(attempt);
        }

        attempt.Complete(result);
    }

    private async Task<Sent> TrySendAsync(Attempt attempt, CancellationTokenSource stop)
    {
        try
        {
            var call = attempt.Call;
            using var request = call.Request?.Invoke(_link.Address)
                ?? Requests.Of(_link.Address, call.Shared!, _context.Options.AnnouncedBytesMin);
            _context.Sign(request);
            Requests.Number(request, attempt.TakeNumber());
            var isPosted = _link.Posts.TryConvert(request);
            if (request.Content is { } body)
            {
                request.Content = new GatedContent(body, () => attempt.TryMarkSent(_context.Now));
            }
            else if (!attempt.TryMarkSent(_context.Now))
            {
                return Sent.Unreached.Silent;
            }

            var result = await ExchangeAsync(request, attempt, stop);
            return isPosted && _link.Posts.NoteIfRefused(result) ? new Sent.SendAlone() : result;
        }
        catch (Exception problem)
        {
            return new Sent.Faulted(ExceptionDispatchInfo.Capture(problem));
        }
    }

    private async Task<Sent> ExchangeAsync(HttpRequestMessage request, Attempt? attempt, CancellationTokenSource stop)
    {
        using var whenDisposed = _context.Disposed.UnsafeRegister(static stop => ((CancellationTokenSource)stop!).Cancel(), stop);
        var mayBlock = attempt is { Call.MayBlock: true };
        var http = Enter(mayBlock);
        try
        {
            var response = await http.SendAsync(request, stop.Token);
            Watch.Hear();
            attempt?.IsAnswering = true;
            if (IsStream(request, response))
            {
                return new Sent.Streaming(response) { Link = _link };
            }

            using (response)
            {
                return await Answer.ReadAsync(response, _link.Address, _context.Options.AnswerBytesMax, Watch, stop.Token);
            }
        }
        catch (Exception problem) when (problem is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            if (stop.IsCancellationRequested)
            {
                return attempt?.TryWithdraw() == false ? ConnectionFailures.Broken(_link.Address, problem) : Sent.Unreached.Silent;
            }

            var failure = ConnectionFailures.Of(problem, _link.Address, wasSent: attempt?.TryWithdraw() != true);
            if (failure is not Sent.Unreached { IsSilent: true })
            {
                Watch.Hear();
            }

            return failure;
        }
        finally
        {
            Leave(mayBlock);
        }
    }

    // The probe takes a pooled connection, so that it meets what the calls have met. It must not wait for one, though.
    private async Task ProbeForSilenceAsync()
    {
        if (Underway < _context.Options.ConnectionsPerNodeMax)
        {
            await ProbeAsync("/health/live");
            return;
        }

        var spare = new RequestPool(_link, _context, _firstAddress);
        spare.Retire();
        if (await spare.ProbeAsync("/health/live") is not Sent.Unreached { IsSilent: true })
        {
            Watch.Hear();
        }
    }

    private void FallSilent()
    {
        _link.NoteSilence(this);
        Stall();
    }

    private HttpMessageInvoker Enter(bool mayBlock)
    {
        lock (_lock)
        {
            if (mayBlock)
            {
                _blockingRequests++;
                return _blockingHttp ??= new HttpMessageInvoker(_context.CreateHandler(_firstAddress));
            }

            _requests++;
            return _http ??= new HttpMessageInvoker(_context.CreateHandler(_firstAddress));
        }
    }

    private void Leave(bool mayBlock)
    {
        lock (_lock)
        {
            ref var requests = ref mayBlock ? ref _blockingRequests : ref _requests;
            requests--;
            CloseIfDone();
        }
    }

    // Streams and upgraded connections have left the pool, and stay open. Requires the lock.
    private void CloseIfDone()
    {
        if (_isRetired && _requests == 0 && _blockingRequests == 0 && _largeReadsUnderway == 0)
        {
            _http?.Dispose();
            _http = null;
            _blockingHttp?.Dispose();
            _blockingHttp = null;
            Watch.Dispose();
            _link.NoteClosed(this);
        }
    }
}
