using System.Collections.Concurrent;
using Toystore.Core;

namespace Toystore.Node.Logs;

/// <summary>Repeats a leader's last heartbeats while its loop is in a long turn. Safe to call from any thread.</summary>
/// <remarks>
/// Such a turn replays a long log, or writes a collection of a million elements. The next leader would have to do the same, and would be
/// replaced in its turn. A process that hangs as a whole sends nothing, and is still replaced within a second.
/// </remarks>
internal sealed class KeepAlive : IDisposable
{
    private const long Idle = long.MaxValue;
    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<NodeId, ReadOnlyMemory<byte>> _heartbeats = new();
    private readonly Action<NodeId, ReadOnlyMemory<byte>> _send;
    private readonly TimeSpan _interval;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _turnBegan = Idle;

    public KeepAlive(Action<NodeId, ReadOnlyMemory<byte>> send, TimeSpan interval, TimeProvider time)
    {
        _send = send;
        _interval = interval;
        _time = time;
        _timer = time.CreateTimer(_ => Repeat(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Notes a message to a follower that is short enough to be repeated.</summary>
    public void Note(NodeId follower, ReadOnlyMemory<byte> heartbeat)
    {
        if (_heartbeats.IsEmpty)
        {
            _timer.Change(_interval, _interval);
        }

        _heartbeats[follower] = heartbeat;
    }

    /// <summary>Notes that this node no longer leads.</summary>
    public void Clear()
    {
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _heartbeats.Clear();
    }

    /// <summary>Notes that a turn begins.</summary>
    public void BeginTurn() => Volatile.Write(ref _turnBegan, _time.GetTimestamp());

    /// <summary>Notes that the turn has ended, and returns how long it took.</summary>
    public TimeSpan EndTurn() => _time.GetElapsedTime(Interlocked.Exchange(ref _turnBegan, Idle));

    public void Dispose() => _timer.Dispose();

    private void Repeat()
    {
        var began = Volatile.Read(ref _turnBegan);
        var busy = began == Idle ? TimeSpan.Zero : _time.GetElapsedTime(began);
        if (busy > _interval / 2 && busy < TurnMax)
        {
            foreach (var (follower, heartbeat) in _heartbeats)
            {
                _send(follower, heartbeat);
            }
        }
    }
}
