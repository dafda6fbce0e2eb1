using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Toystore.Node.Sockets;

/// <summary>A socket that a <see cref="SocketLoop"/> watches.</summary>
internal sealed class WatchedSocket(Socket socket, long id, SocketLoop loop)
{
    private volatile bool _hasEnded;

    /// <summary>The socket, which does not block.</summary>
    public Socket Socket => socket;

    /// <summary>The number under which its events are reported.</summary>
    public long Id => id;

    /// <summary>The signal that bytes may have arrived.</summary>
    public Readiness Readable { get; } = new(loop);

    /// <summary>The signal that the socket may take bytes.</summary>
    public Readiness Writable { get; } = new(loop);

    /// <summary>True if nothing more arrives. No further signal tells the reader so.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>Sets the signals for what has happened.</summary>
    public void Notice(Epoll.Events events)
    {
        if ((events & Epoll.Events.Ended) != 0)
        {
            _hasEnded = true;
        }

        if ((events & ~Epoll.Events.Writable) != 0)
        {
            Readable.Set();
        }

        if ((events & ~Epoll.Events.Readable) != 0)
        {
            Writable.Set();
        }
    }
}

/// <summary>
/// A signal that one method awaits, and that is remembered once if nobody waits. The waiter always resumes as a new step of the loop, so a
/// busy socket lets the others take their turns.
/// </summary>
internal sealed class Readiness(SocketLoop loop) : INotifyCompletion
{
    private static readonly Action Remembered = static () => { };

    private Action? _waiter;

    /// <summary>Wakes the waiter, or the next one.</summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref _waiter, Remembered) is { } waiter && !ReferenceEquals(waiter, Remembered))
        {
            loop.Run(waiter);
        }
    }

    /// <summary>Returns this signal, for the compiler.</summary>
    public Readiness GetAwaiter() => this;

    /// <summary>Always false, so that every await yields to the loop.</summary>
    public bool IsCompleted { get; }

    /// <summary>Resets the signal: the waiter is about to look at the socket.</summary>
    public void GetResult() => Interlocked.Exchange(ref _waiter, null);

    /// <inheritdoc/>
    public void OnCompleted(Action continuation)
    {
        if (Interlocked.CompareExchange(ref _waiter, continuation, null) is not null)
        {
            loop.Run(continuation);
        }
    }
}
