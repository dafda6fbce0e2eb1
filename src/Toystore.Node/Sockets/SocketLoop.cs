using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Toystore.Storage;

namespace Toystore.Node.Sockets;

/// <summary>
/// A thread that serves sockets in iterations. An iteration reads all sockets that are ready, and only then writes to the log and to the
/// peers, so requests that arrive together share those system calls, even if they came on different connections
/// (docs/decisions/0017-sockets-are-served-in-rounds.md).
/// </summary>
/// <remarks>
/// A step is one queued callback, such as the reader of a socket that has become ready. An iteration runs steps, and then the actions that
/// those steps have deferred to its end. As a <see cref="SynchronizationContext"/> the loop brings code back to its thread, but does not
/// promise that nothing else runs at the same time: a thread that is held up, by a disk that hangs for example, is replaced.
/// </remarks>
internal sealed class SocketLoop : SynchronizationContext, IDisposable
{
    /// <summary>The interval of the watchdog. A thread that makes no progress is replaced after one to two intervals.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromMilliseconds(100);

    private const int EventsMax = 64;
    private const int StepsMax = 1024; // between two polls of the sockets
    private const int ActionsOfIterationMax = 128; // the objects of more operations would not stay in the processor's cache until they run
    private const int ThreadsMax = 16;

    [ThreadStatic]
    private static Queue<Action>? _afterIteration; // null unless the thread is taking steps

    private readonly Epoll _epoll = new();
    private readonly ConcurrentDictionary<long, WatchedSocket> _sockets = new();
    private readonly ConcurrentQueue<Step> _steps = new(); // a few for each socket, and for each request that is under way
    private readonly ConcurrentQueue<WatchedSocket> _unfinished = new(); // may have more to read; each socket once at most
    private readonly ITimer _watchdog;
    private volatile Thread? _thread; // null once the loop is disposed
    private long _lastId;
    private int _threads;
    private int _progress; // grows as the thread works; an even number while it waits for sockets, an odd one while it is busy
    private int _progressSeen = -1;
    private bool _isAsleep;

    public SocketLoop(TimeProvider time)
    {
        StartThread();
        _watchdog = time.CreateTimer(
            static loop => ((SocketLoop)loop!).ReplaceThreadIfStuck(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _watchdog.Change(WaitTimeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// An awaitable that resumes at the end of the current thread's iteration, after the actions deferred so far. Outside an iteration it
    /// completes at once.
    /// </summary>
    public static IterationEnd EndOfIteration => default;

    /// <summary>Runs one iteration on the current thread, for a loop without sockets, such as the simulator's.</summary>
    public static void RunIteration(Action takeSteps)
    {
        var afterIteration = new Queue<Action>();
        try
        {
            _afterIteration = afterIteration;
            takeSteps();
            _afterIteration = null;
            while (afterIteration.TryDequeue(out var action))
            {
                action();
            }
        }
        finally
        {
            _afterIteration = null;
        }
    }

    /// <summary>Watches a socket that does not block, until <see cref="Forget"/>.</summary>
    /// <exception cref="IOException">The system has no room for another socket.</exception>
    public WatchedSocket Watch(Socket socket)
    {
        var watched = new WatchedSocket(socket, Interlocked.Increment(ref _lastId), this);
        _sockets[watched.Id] = watched;
        try
        {
            _epoll.Watch(socket.SafeHandle, watched.Id, Epoll.Events.Readable | Epoll.Events.Writable | Epoll.Events.Ended);
            return watched;
        }
        catch
        {
            Forget(watched);
            throw;
        }
    }

    /// <summary>Stops watching a socket, before it is closed.</summary>
    public void Forget(WatchedSocket watched)
    {
        if (_sockets.TryRemove(watched.Id, out _))
        {
            _epoll.Forget(watched.Socket.SafeHandle);
        }
    }

    /// <summary>
    /// Schedules another read in the next iteration, for a socket that may hold more bytes. Call it only from a step of the loop.
    /// </summary>
    public void ReadAgain(WatchedSocket watched) => _unfinished.Enqueue(watched);

    /// <inheritdoc/>
    public override void Post(SendOrPostCallback d, object? state) => Add(new Step(d, state, this));

    /// <summary>
    /// Runs an action on the loop's thread, but not in its context: after an await, the action may continue on any thread.
    /// </summary>
    public void Run(Action action) => Add(new Step(static action => ((Action)action!)(), action, null));

    /// <summary>Ends the loop. Its sockets have to be closed before.</summary>
    public void Dispose()
    {
        _watchdog.Dispose();
        _thread = null;
        _epoll.Wake();
    }

    private void Add(Step step)
    {
        _steps.Enqueue(step);
        if (Thread.CurrentThread != _thread && Interlocked.Exchange(ref _isAsleep, false))
        {
            _epoll.Wake();
        }
    }

    private void StartThread()
    {
        Interlocked.Increment(ref _threads);
        (_thread = new Thread(Work) { IsBackground = true, Name = "toystore-loop" }).UnsafeStart();
    }

    private void ReplaceThreadIfStuck()
    {
        var progress = Volatile.Read(ref _progress);
        var isStuck = progress == _progressSeen && progress % 2 != 0;
        if (isStuck && _threads < ThreadsMax && _thread is not null)
        {
            StartThread();
        }

        _progressSeen = progress;
        _watchdog.Change(WaitTimeout, Timeout.InfiniteTimeSpan);
    }

    private void Work()
    {
        Span<int> events = stackalloc int[EventsMax * Epoll.EventLength];
        var afterIteration = new Queue<Action>();
        while (Thread.CurrentThread == _thread)
        {
            Volatile.Write(ref _progress, (_progress | 1) + 1); // the next even number: waiting
            Interlocked.Exchange(ref _isAsleep, true);
            var waitMilliseconds = _steps.IsEmpty && _unfinished.IsEmpty ? Timeout.Infinite : 0;
            var count = _epoll.Wait(events, waitMilliseconds);
            Volatile.Write(ref _isAsleep, false);
            Volatile.Write(ref _progress, _progress | 1);
            for (var index = 0; index < count; index++)
            {
                var (id, happened) = Epoll.Read(events, index);
                if (_sockets.TryGetValue(id, out var watched))
                {
                    watched.Notice(happened);
                }
            }

            while (_unfinished.TryDequeue(out var socket))
            {
                socket.Readable.Set();
            }

            TakeSteps(afterIteration, StepsMax);
        }

        Interlocked.Decrement(ref _threads);
        _epoll.Wake(); // the replacement thread may be asleep although this thread has cleared _isAsleep, so Add would not wake it
    }

    private void TakeSteps(Queue<Action> afterIteration, int left)
    {
        var clean = ExecutionContext.Capture()!;
        do
        {
            using var writes = GatheredWrites.Begin();
            _afterIteration = afterIteration;
            for (; left > 0 && afterIteration.Count < ActionsOfIterationMax && _steps.TryDequeue(out var step); left--)
            {
                SetSynchronizationContext(step.Context);
                step.Callback(step.State);
                ExecutionContext.Restore(clean);
                Interlocked.Add(ref _progress, 2);
            }

            SetSynchronizationContext(this);
            _afterIteration = null;
            while (afterIteration.TryDequeue(out var action))
            {
                action();
                ExecutionContext.Restore(clean);
                Interlocked.Add(ref _progress, 2);
            }

            SetSynchronizationContext(null);
        } while (left > 0 && !_steps.IsEmpty);
    }

    /// <summary>The awaiter of <see cref="EndOfIteration"/>.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "The compiler asks an instance.")]
    internal readonly struct IterationEnd : INotifyCompletion
    {
        public bool IsCompleted => _afterIteration is null;

        public IterationEnd GetAwaiter() => this;

        public void OnCompleted(Action continuation) => _afterIteration!.Enqueue(continuation);

        public void GetResult() { }
    }

    private readonly record struct Step(SendOrPostCallback Callback, object? State, SynchronizationContext? Context);
}
