using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>Answers the requests of other nodes, on the connections that it is handed.</summary>
/// <param name="options">The identity of this node, and the bounds of its connections.</param>
/// <param name="directory">Returns the current directory; called for each connection.</param>
/// <param name="handler">Carries out the requests.</param>
/// <param name="time">The clock of deadlines.</param>
/// <param name="logger">Logs connections that come and go, and why others are refused.</param>
internal sealed class PeerServer(
    PeerOptions options,
    Func<PeerDirectory> directory,
    IPeerHandler handler,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    private const int RefusalsRememberedMax = 256;

    private readonly ConcurrentDictionary<(NodeId, ulong), PeerSession> _bulk = new();
    private readonly ConcurrentDictionary<(NodeId Node, string Problem), bool> _refusals = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new(); // guards the sessions
    private readonly List<PeerSession> _sessions = [];
    private volatile OwnHello? _ownHello;

    public PeerOptions Options => options;

    public Func<PeerDirectory> Directory => directory;

    public IPeerHandler Handler => handler;

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    /// <summary>A token that is cancelled when all connections are to end.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Serves one connection until it ends.</summary>
    public Task ServeAsync(PeerWire wire) => new PeerSession(this, wire).RunAsync();

    /// <summary>
    /// Adopts a directory. Connections of nodes that are no longer members end; such a node may connect again as a guest.
    /// </summary>
    public void Follow(PeerDirectory now)
    {
        PeerSession[] sessions;
        lock (_gate)
        {
            sessions = [.. _sessions];
        }

        foreach (var session in sessions)
        {
            session.Follow(now);
        }
    }

    /// <summary>Returns the nodes that have a connection to this one.</summary>
    public List<NodeId> Callers()
    {
        lock (_gate)
        {
            return _sessions.ConvertAll(static session => session.Caller);
        }
    }

    public void Add(PeerSession session)
    {
        lock (_gate)
        {
            _sessions.Add(session);
        }
    }

    public void Remove(PeerSession session)
    {
        lock (_gate)
        {
            _sessions.Remove(session);
        }
    }

    /// <summary>Returns a task that completes if a hello with this node's own id and this session number arrives here.</summary>
    public Task ExpectOwnHello(ulong session)
    {
        var expected = new OwnHello(session, new TaskCompletionSource());
        _ownHello = expected;
        return expected.Arrived.Task;
    }

    /// <summary>Notes the arrival of the hello that this process has sent to itself; false for any other hello.</summary>
    public bool TryTakeOwnHello(in Hello hello)
    {
        if (hello.Node != options.Self || _ownHello is not { } expected || hello.Session != expected.Session)
        {
            return false;
        }

        expected.Arrived.TrySetResult();
        return true;
    }

    /// <summary>Ends all connections.</summary>
    public void Stop() => _stopping.Cancel();

    public void Dispose() => _stopping.Dispose();

    /// <summary>Returns the bulk lane that belongs to a data lane; null if there is none.</summary>
    public PeerSession? BulkOf(NodeId node, ulong session) => _bulk.TryGetValue((node, session), out var bulk) ? bulk : null;

    public void Join(NodeId node, ulong session, PeerSession bulk) => _bulk[(node, session)] = bulk;

    public void Leave(NodeId node, ulong session, PeerSession bulk) =>
        _bulk.TryRemove(new KeyValuePair<(NodeId, ulong), PeerSession>((node, session), bulk));

    /// <summary>
    /// Logs why a node was refused: as a warning once, then for debugging only, because the other side tries again every second.
    /// </summary>
    public void Refused(NodeId node, string remote, string problem)
    {
        if (_refusals.Count >= RefusalsRememberedMax)
        {
            _refusals.Clear();
        }

        if (_refusals.TryAdd((node, problem), true))
        {
            logger.Refused(remote, problem);
        }
        else
        {
            logger.RefusedAgain(remote, problem);
        }
    }

    private sealed record OwnHello(ulong Session, TaskCompletionSource Arrived);
}
