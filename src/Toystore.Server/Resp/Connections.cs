using System.Collections.Concurrent;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>The open connections of Redis clients.</summary>
internal sealed class Connections(TimeProvider time)
{
    private readonly ConcurrentDictionary<long, RespSession> _open = new();
    private long _last;
    private int _held;
    private volatile Pausing? _pausing;

    /// <summary>The counts of all connections.</summary>
    public RespStats Stats { get; init; } = new();

    /// <summary>The connections that are shown the requests of all.</summary>
    public Monitors Monitors { get; } = new(time);

    /// <summary>The keys that clients may have cached.</summary>
    public Tracker Tracker { get; init; } = new(static () => null);

    /// <summary>The lists of operations that can be used again. All connections share them, so that idle ones keep none.</summary>
    public ConcurrentQueue<PipelinedOperations> SpareOperations { get; } = new();

    /// <summary>The number of open connections.</summary>
    public int Count => _open.Count;

    /// <summary>The number of connections that wait for the end of a pause.</summary>
    public int Held => Volatile.Read(ref _held);

    /// <summary>The number of connections that were opened since the node started.</summary>
    public long Begun => Volatile.Read(ref _last);

    /// <summary>The open connections, oldest first.</summary>
    public IEnumerable<RespSession> All => _open.Values.OrderBy(session => session.Id);

    /// <summary>Adds a connection from one address to another.</summary>
    public RespSession Begin(string address, string localAddress, Caller caller)
    {
        var now = time.GetTimestamp();
        var session = new RespSession(Interlocked.Increment(ref _last), caller)
        {
            Address = address,
            LocalAddress = localAddress,
            Stats = Stats,
            Began = now,
            LastRequest = now,
        };
        _open[session.Id] = session;
        return session;
    }

    /// <summary>Runs an action for each open connection, which may end meanwhile.</summary>
    public void ForEach(Action<RespSession> action)
    {
        foreach (var (_, session) in _open)
        {
            try
            {
                action(session);
            }
            catch (Exception end) when (end is ObjectDisposedException or InvalidOperationException)
            {
                // the connection has ended
            }
        }
    }

    /// <summary>Returns the whole seconds since a timestamp of a session.</summary>
    public long SecondsSince(long moment) => (long)time.GetElapsedTime(moment).TotalSeconds;

    /// <summary>Removes a connection.</summary>
    public void End(RespSession session)
    {
        _open.TryRemove(session.Id, out _);
        Monitors.Remove(session);
        Tracker.End(session);
        session.HasEnded = true;
    }

    /// <summary>Makes requests of this node's Redis clients wait for a time, or only those that write.</summary>
    public void Pause(TimeSpan span, bool writesOnly)
    {
        var next = new Pausing(writesOnly);
        next.Timer = time.CreateTimer(static over => ((Pausing)over!).End(), next, span, Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _pausing, next)?.End();
    }

    /// <summary>Ends a pause before its time.</summary>
    public void Resume() => Interlocked.Exchange(ref _pausing, null)?.End();

    /// <summary>Waits until a pause or the connection ends, and counts the connection as held meanwhile. True if the pause ended.</summary>
    public async Task<bool> HoldAsync(Task pause, Task end)
    {
        Interlocked.Increment(ref _held);
        try
        {
            return await Task.WhenAny(pause, end) == pause;
        }
        finally
        {
            Interlocked.Decrement(ref _held);
        }
    }

    /// <summary>Returns a task that ends when a command may begin.</summary>
    public Task MayBegin(Command command) =>
        _pausing is { } pausing && (!pausing.WritesOnly || command.Writes || command.FollowsWrites) ? pausing.IsOver : Task.CompletedTask;

    private sealed class Pausing(bool writesOnly)
    {
        private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool WritesOnly => writesOnly;

        public Task IsOver => _over.Task;

        public ITimer? Timer { get; set; }

        public void End()
        {
            _over.TrySetResult();
            Timer?.Dispose();
        }
    }
}
