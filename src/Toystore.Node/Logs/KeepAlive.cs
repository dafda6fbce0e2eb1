using System.Collections.Concurrent;
using Toystore.Core;

namespace Toystore.Node.Logs;

/// <summary>Repeats a leader's last heartbeats while its loop sends none. Safe to call from any thread.</summary>
/// <remarks>
/// The loop may be replaying a long log, or writing a collection of a million elements. The next leader would have to do the same, and
/// would be replaced in its turn. A process that hangs as a whole sends nothing, and is still replaced within a second.
/// </remarks>
internal sealed class KeepAlive : IDisposable
{
    private static readonly TimeSpan BusyMax = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<NodeId, ReadOnlyMemory<byte>> _heartbeats = new();
    private readonly Action<NodeId, ReadOnlyMemory<byte>> _send;
    private readonly TimeSpan _interval;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _sentAt;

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
            _timer.Change(_interval, _interval / 2);
        }

        _heartbeats[follower] = heartbeat;
        Volatile.Write(ref _sentAt, _time.GetTimestamp());
    }

    /// <summary>Notes that this node no longer leads.</summary>
    public void Clear()
    {
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _heartbeats.Clear();
    }

    public void Dispose() => _timer.Dispose();

    private void Repeat()
    {
        var busy = _time.GetElapsedTime(Volatile.Read(ref _sentAt));
        if (busy > _interval * 1.25 && busy < BusyMax)
        {
            foreach (var (follower, heartbeat) in _heartbeats)
            {
                _send(follower, heartbeat);
            }
        }
    }
}
