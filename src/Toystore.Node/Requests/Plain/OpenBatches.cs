using System.Collections.Concurrent;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// The batches that the plain requests of all connections join. During one iteration of a <see cref="SocketLoop"/> a batch stays open until
/// all sockets have been read, so fifty clients with one request each cost as little as one pipeline. Outside such a loop, each connection
/// has its own batch.
/// </summary>
/// <remarks>
/// A batch ends as a whole, so each <see cref="Kind"/> has its own: no read waits for the disk, and no write that this node coordinates
/// waits for another coordinator, which may hang. And a full disk takes only a batch that has nothing but deletes. Local keys have batches
/// of their own, too (regions.md, rule 4).
/// <para>
/// A batch that waits for the disk or for other nodes costs about as much as fifteen requests. So while eight or more requests of its kind
/// are under way, a batch stays open until it has as many requests as are under way, for two milliseconds at most. A few clients never wait
/// for each other.
/// </para>
/// </remarks>
/// <param name="batchAfter">Creates a batch, reusing the given spare one if it can; returns null if the node accepts no batches.</param>
/// <param name="time">The clock for the time that a batch stays open.</param>
internal sealed class OpenBatches(Func<RequestBatch?, RequestBatch?> batchAfter, TimeProvider time)
{
    private const int RequestsMax = 224;
    private const int BytesMax = 256 << 10;
    private const int SparesMax = 64;
    private const int BusyMin = 8;
    private static readonly TimeSpan LingerMax = TimeSpan.FromMilliseconds(1);

    [ThreadStatic]
    private static Lanes? _lanes;

    private readonly ConcurrentQueue<Batch> _spares = new();

    /// <summary>The kinds of requests, in the order in which a loop iteration ends their batches: only the last three may block.</summary>
    public enum Kind
    {
        Reads,
        SingleReads,
        ForeignWrites,
        OwnWrites,
        SingleWrites,
        Deletes,
    }

    /// <summary>
    /// Returns the batch for the thread's next request; null if the node takes none. The caller holds it (<see cref="Batch.Hold"/>), and
    /// calls <see cref="Batch.EndAsync"/> before it awaits anything else. <paramref name="within"/>: the request's deadline; null for the
    /// default timeout. Sharing a batch shortens it by at most a sixteenth.
    /// </summary>
    public Batch? Open(Kind kind, Deadline? within = null, bool isLocal = false)
    {
        var lane = (_lanes ??= new Lanes())[kind, isLocal];
        while (lane.Open is { } open && (open.IsFull || open.Owner != this || !open.TryShare(within)))
        {
            open.Close();
        }

        if (lane.Open is null && batchAfter(_spares.TryDequeue(out var spare) ? spare.Requests : null) is { } requests)
        {
            lane.Open = spare?.Requests == requests ? spare : new Batch(this, requests);
            lane.Open.Begin(lane, kind, within);
        }

        return lane.Open;
    }

    private TimeProvider Time => time;

    /// <summary>The batches that a thread has begun.</summary>
    private sealed class Lanes
    {
        private readonly Lane[] _byKind = [.. Enumerable.Range(0, 2 * Enum.GetValues<Kind>().Length).Select(static _ => new Lane())];
        private readonly Action _endIteration;
        private bool _isDue; // true while the loop is to call EndIteration

        public Lanes() => _endIteration = EndIteration;

        public Lane this[Kind kind, bool isLocal] => _byKind[(2 * (int)kind) + (isLocal ? 0 : 1)];

        /// <summary>Schedules the open batches to end with the current loop iteration. Returns false if the thread is not in one.</summary>
        public bool TryEndWithIteration()
        {
            if (!SocketLoop.IsInIteration)
            {
                return false;
            }

            _isDue = _isDue || SocketLoop.TryRunAfterIteration(_endIteration);
            return _isDue;
        }

        private bool TryEndWithNextIteration()
        {
            _isDue = _isDue || SocketLoop.TryRunAfterNextIteration(_endIteration);
            return _isDue;
        }

        private void EndIteration()
        {
            _isDue = false;
            foreach (var lane in _byKind)
            {
                if (lane.Open is { } open && !(open.MayLinger() && TryEndWithNextIteration()))
                {
                    open.Close();
                }
            }
        }
    }

    /// <summary>The batches of one kind that a thread has begun.</summary>
    internal sealed class Lane
    {
        private int _underway;

        /// <summary>The batch that requests join; null if there is none.</summary>
        public Batch? Open { get; set; }

        /// <summary>The number of requests in batches that are closed and have not ended.</summary>
        public int Underway => Volatile.Read(ref _underway);

        /// <summary>Adds to <see cref="Underway"/>, on any thread.</summary>
        public void Count(int requests) => Interlocked.Add(ref _underway, requests);
    }

    /// <summary>A batch of one kind. It is reused after its last holder releases it.</summary>
    internal sealed class Batch(OpenBatches owner, RequestBatch requests)
    {
        private TaskCompletionSource? _ended; // null unless somebody has to wait
        private readonly List<TaskCompletionSource> _waiters = []; // see EndInlineAsync
        private Lane _lane = null!;
        private Deadline? _within;
        private Kind _kind;
        private long? _lingersSince;
        private int _holders;

        /// <summary>The batches that this one belongs to.</summary>
        public OpenBatches Owner => owner;

        /// <summary>The requests, and their outcomes.</summary>
        public RequestBatch Requests => requests;

        /// <summary>The number of requests that have joined.</summary>
        public int Count { get; set; }

        /// <summary>True if further requests need another batch.</summary>
        public bool IsFull => Count == RequestsMax || requests.Bytes >= BytesMax;

        /// <summary>True if requests of the current thread may still join.</summary>
        public bool IsOpen => this == _lane.Open;

        /// <summary>Opens the batch, and holds it until it has ended.</summary>
        public void Begin(Lane lane, Kind kind, Deadline? within)
        {
            _lane = lane;
            _kind = kind;
            _within = within;
            _lingersSince = null;
            Hold();
        }

        /// <summary>Takes on the earlier of a request's deadline and the batch's. False if they lie too far apart.</summary>
        public bool TryShare(Deadline? within)
        {
            if (within is not { Timestamp: var theirs } || _within is not { Timestamp: var ours })
            {
                return within == _within;
            }

            var earlier = Math.Min(ours, theirs);
            if (Math.Abs(ours - theirs) > (earlier - owner.Time.GetTimestamp()) / 16)
            {
                return false;
            }

            _within = new Deadline(earlier);
            return true;
        }

        /// <summary>Keeps the outcomes until <see cref="Release"/>.</summary>
        public void Hold() => Interlocked.Increment(ref _holders);

        /// <summary>Ends a <see cref="Hold"/>.</summary>
        public void Release()
        {
            if (Interlocked.Decrement(ref _holders) > 0)
            {
                return;
            }

            requests.Clear();
            Count = 0;
            _ended = null;
            if (owner._spares.Count < SparesMax)
            {
                owner._spares.Enqueue(this);
            }
        }

        /// <summary>
        /// Runs the requests, immediately if waiting for more would save nothing. Completes when their outcomes are known.
        /// </summary>
        public Task EndAsync()
        {
            if (_ended is null && IsOpen)
            {
                if ((_kind is not (Kind.Reads or Kind.SingleReads) || requests.NeedsOthers) && _lanes!.TryEndWithIteration())
                {
                    _ended = new TaskCompletionSource();
                }
                else
                {
                    Close();
                }
            }

            return _ended?.Task ?? Task.CompletedTask;
        }

        /// <summary>
        /// Does what <see cref="EndAsync"/> does, for one of many callers without a synchronization context. A task would resume only the
        /// first of them on the thread that ends the batch, and hand all others to the pool.
        /// </summary>
        public Task EndInlineAsync()
        {
            var ending = EndAsync();
            if (!IsOpen)
            {
                return ending;
            }

            _waiters.Add(new TaskCompletionSource());
            return _waiters[^1].Task;
        }

        /// <summary>True if an open batch should wait for more requests instead of ending with this loop iteration.</summary>
        public bool MayLinger()
        {
            var underway = _lane.Underway;
            if (underway < BusyMin || Count >= underway)
            {
                return false;
            }

            _lingersSince ??= owner.Time.GetTimestamp();
            return owner.Time.GetElapsedTime(_lingersSince.Value) < LingerMax;
        }

        /// <summary>Carries out the requests of an open batch.</summary>
        public void Close()
        {
            _lane.Open = null;
            _ = RunAsync();
        }

        private async Unawaited RunAsync()
        {
            _lane.Count(Count);
            try
            {
                var ending = requests.EndAsync(_within);
                _ended ??= ending.IsCompleted ? null : new TaskCompletionSource();
                await ending;
            }
            catch (Exception problem)
            {
                (_ended ??= new TaskCompletionSource()).SetException(problem);
                _waiters.ForEach(waiter => waiter.SetException(problem));
                return; // it is not used again
            }
            finally
            {
                _lane.Count(-Count);
            }

            _ended?.SetResult();
            ResumeWaiters();
            Release();
        }

        // A task does not run continuations inline on a thread with a synchronization context.
        private void ResumeWaiters()
        {
            var context = SynchronizationContext.Current;
            SynchronizationContext.SetSynchronizationContext(null);
            _waiters.ForEach(static waiter => waiter.SetResult());
            _waiters.Clear();
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
