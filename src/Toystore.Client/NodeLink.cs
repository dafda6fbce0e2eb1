using System.Collections.Concurrent;

namespace Toystore.Client;

/// <summary>The ways in which an attempt can travel to its node.</summary>
internal enum Transport
{
    /// <summary>On the shared connection if that takes it, and otherwise as a request.</summary>
    Any,

    /// <summary>As a request, on a pooled connection.</summary>
    Request,

    /// <summary>As a request, on one of a few pooled connections, because its reply is large.</summary>
    LargeRead,

    /// <summary>As a request, on a connection that is opened for it.</summary>
    NewConnection,
}

/// <summary>
/// A client's connections to one address, and the state of the node there. After trouble the connections are replaced, since new ones may
/// lead past a NAT that has forgotten the old ones, or to another node behind a load balancer. Safe to use from any thread.
/// </summary>
internal sealed class NodeLink : IDisposable
{
    private readonly ClientContext _context;
    private readonly NameWatch? _name;
    private readonly ConcurrentDictionary<RequestPool, bool> _open = []; // also the retired pools that still have requests

    private readonly Lock _lock = new(); // guards all fields below; _pool may be read without it
    private volatile RequestPool? _pool; // null until a request needs one
    private CancellationTokenSource _silence = new();
    private int _pools;
    private bool _isDisposed;

    /// <summary>Creates a link, which connects with its first attempt.</summary>
    /// <param name="address">The address of the node.</param>
    /// <param name="context">The parts that the whole client shares.</param>
    /// <param name="events">The receiver of changes; null for a node that is asked only once.</param>
    public NodeLink(Uri address, ClientContext context, INodeEvents? events)
    {
        Address = address;
        Rank = context.DrawRank();
        Monitor = new NodeMonitor(address, context, events, ProbeAsync);
        Sharing = new ConnectionSharing(this, context);
        Posts = new PostedWrites(context);
        _context = context;
        _name = address.HostNameType == UriHostNameType.Dns && events is not null ? new NameWatch(address.IdnHost, context, DropAll) : null;
    }

    /// <summary>The address of the node.</summary>
    public Uri Address { get; }

    /// <summary>A random number by which a client prefers one owner, and different clients prefer different ones.</summary>
    public int Rank { get; }

    /// <summary>The state of the node.</summary>
    public NodeMonitor Monitor { get; }

    /// <summary>The connection that small calls share.</summary>
    public ConnectionSharing Sharing { get; }

    /// <summary>The method with which the node gets writes.</summary>
    public PostedWrites Posts { get; }

    /// <summary>A token that is cancelled when the node is next found silent, so that its streams move.</summary>
    public CancellationToken NextSilence
    {
        get
        {
            lock (_lock)
            {
                return _silence.Token;
            }
        }
    }

    /// <summary>The connections for requests.</summary>
    public RequestPool Pool
    {
        get
        {
            if (_pool is { } current)
            {
                return current;
            }

            lock (_lock)
            {
                var pool = _pool ??= CreatePool();
                if (_isDisposed)
                {
                    pool.Retire();
                }

                return pool;
            }
        }
    }

    /// <summary>Sends an attempt, and completes it in the background.</summary>
    public void Send(Attempt attempt, Transport transport)
    {
        _name?.CheckIfDue();
        if (transport == Transport.NewConnection)
        {
            var single = CreatePool();
            single.Send(attempt);
            single.Retire();
        }
        else if (transport == Transport.LargeRead)
        {
            Pool.SendLargeRead(attempt);
        }
        else if (transport == Transport.Request || !Sharing.TrySend(attempt))
        {
            Pool.Send(attempt);
        }
    }

    /// <summary>Avoids the node, which has shown trouble on the connections <paramref name="used"/>.</summary>
    public void Leave(string reason, IAttemptCarrier? used)
    {
        // While the trouble lasts, probes try new connections, and calls keep the ones that they have.
        var isNew = !Monitor.IsInTrouble;
        Monitor.Leave(reason);
        if (isNew && IsCurrent(used))
        {
            DropAll();
        }
    }

    /// <summary>Stops all calls to the node, unless the connections that are silent have been replaced already.</summary>
    public void NoteSilence(IAttemptCarrier? silent)
    {
        if (!IsCurrent(silent))
        {
            return;
        }

        var pool = _pool;
        var shared = Sharing.Connection;
        Monitor.NoteSilence(); // first, since dropping the connections makes their waiting calls choose again
        Drop(pool);
        Drop(shared);
        StallRequests();
        shared?.Stall();
        MoveStreams();
    }

    /// <summary>
    /// Replaces the connections, because another node has fallen silent. Unless this one has just been heard, it gets no calls until it
    /// answers on a new one.
    /// </summary>
    public void Verify()
    {
        if (Monitor.State == NodeState.Silent)
        {
            return;
        }

        var pool = _pool;
        var shared = Sharing.Connection;
        var isHeard = pool?.Watch.IsHeard == true || shared?.Watch.IsHeard == true;
        if (!isHeard)
        {
            Monitor.Verify();
            StallRequests();
            shared?.Stall();
        }

        Drop(pool);
        Drop(shared);
    }

    /// <summary>Sends no new attempts on some connections, and closes them once they are idle.</summary>
    public void Drop(IAttemptCarrier? carrier)
    {
        if (carrier is SharedConnection shared)
        {
            shared.Retire();
        }
        else if (carrier is RequestPool pool)
        {
            Interlocked.CompareExchange(ref _pool, null, pool);
            pool.Retire();
        }
    }

    /// <summary>Notes that a pool has closed its connections.</summary>
    public void NoteClosed(RequestPool pool) => _open.TryRemove(pool, out _);

    /// <summary>Stops the probes, and closes the connections once their calls have ended.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        Monitor.Dispose();
        Sharing.Dispose();
        DropAll();
    }

    private bool IsCurrent(IAttemptCarrier? carrier) => carrier is not null && (carrier == _pool || carrier == Sharing.Connection);

    private void DropAll()
    {
        Drop(_pool);
        Drop(Sharing.Connection);
    }

    private RequestPool CreatePool()
    {
        var pool = new RequestPool(this, _context, firstAddress: Interlocked.Increment(ref _pools) - 1);
        _open[pool] = true;
        return pool;
    }

    private void StallRequests()
    {
        foreach (var pool in _open.Keys)
        {
            pool.Stall();
        }
    }

    private void MoveStreams()
    {
        CancellationTokenSource silence;
        lock (_lock)
        {
            silence = _silence;
            _silence = new CancellationTokenSource();
        }

        silence.Cancel();
    }

    // The connection that a node answers on is known to be good, so calls go on with it.
    private async Task<Sent> ProbeAsync()
    {
        var pool = CreatePool();
        var result = await pool.ProbeAsync("/health/writable");
        if (result is Sent.Answered({ IsUnready: false }) && Monitor.IsInTrouble)
        {
            DropAll();
        }
        else if (result is Sent.Unreached { IsSilent: true } && Monitor.State == NodeState.Silent)
        {
            MoveStreams();
        }

        if (result is not Sent.Answered || !TryAdopt(pool))
        {
            pool.Retire();
        }

        return result;
    }

    private bool TryAdopt(RequestPool pool)
    {
        lock (_lock)
        {
            return !_isDisposed && Interlocked.CompareExchange(ref _pool, pool, null) is null;
        }
    }
}
