using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Requests;
using Toystore.Node.Sockets;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// The batches that the plain requests of all connections join. In a round of a <see cref="SocketLoop"/> a batch stays open until all
/// sockets have been read, so fifty clients with one request each cost as little as one pipeline. Elsewhere it is one connection's alone.
/// </summary>
/// <remarks>
/// A batch ends as a whole, so each <see cref="Kind"/> has its own: no read waits for the disk, and no write of this node for another
/// coordinator, which may hang.
/// </remarks>
internal sealed class SharedBatches(ToystoreNode node)
{
    private const int RequestsMax = 128;
    private const int SparesMax = 64;

    [ThreadStatic]
    private static Batch?[]? _open; // by kind

    private readonly ConcurrentQueue<Batch> _spares = new();

    /// <summary>The kinds of requests.</summary>
    public enum Kind
    {
        Reads,
        OwnWrites,
        ForeignWrites,
    }

    /// <summary>
    /// Returns the batch for the thread's next request; null if the node takes none. The caller holds it (<see cref="Batch.Hold"/>), and
    /// calls <see cref="Batch.EndAsync"/> before it awaits anything else.
    /// </summary>
    public Batch? Open(Key key, bool writes)
    {
        var kind =
            !writes ? Kind.Reads
            : node.MayOwn(key) ? Kind.OwnWrites
            : Kind.ForeignWrites;
        ref var open = ref (_open ??= new Batch?[Enum.GetValues<Kind>().Length])[(int)kind];
        while (open is not null && (open.Count == RequestsMax || open.Owner != this))
        {
            open.Close();
        }

        if (open is null && node.BatchAfter(_spares.TryDequeue(out var spare) ? spare.Requests : null) is { } requests)
        {
            open = spare?.Requests == requests ? spare : new Batch(this, requests);
            open.Kind = kind;
            open.Hold(); // until it has ended
        }

        return open;
    }

    private static void CloseAll()
    {
        foreach (var open in _open!)
        {
            open?.Close();
        }
    }

    /// <summary>A batch of one kind. It is used again once all who hold it have released it.</summary>
    internal sealed class Batch(SharedBatches owner, RequestBatch requests)
    {
        private TaskCompletionSource? _ended; // null unless somebody has to wait
        private int _holders;

        /// <summary>The batches that this one belongs to.</summary>
        public SharedBatches Owner => owner;

        /// <summary>The requests, and their outcomes.</summary>
        public RequestBatch Requests => requests;

        /// <summary>The kind of the requests.</summary>
        public Kind Kind { get; set; }

        /// <summary>The number of requests that have joined.</summary>
        public int Count { get; set; }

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
            (Count, _ended) = (0, null);
            if (owner._spares.Count < SparesMax)
            {
                owner._spares.Enqueue(this);
            }
        }

        /// <summary>Has the requests carried out, at once if waiting for more would save nothing. Completes with their outcomes.</summary>
        public Task EndAsync()
        {
            if (_ended is null && this == _open![(int)Kind])
            {
                if ((Kind != Kind.Reads || requests.NeedsOthers) && SocketLoop.TryRunAfterRound(CloseAll))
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

        /// <summary>Carries out the requests of an open batch.</summary>
        public void Close()
        {
            _open![(int)Kind] = null;
            using (GatheredWrites.Pause()) // these are gathered already
            {
                _ = RunAsync();
            }
        }

        private async Unawaited RunAsync()
        {
            try
            {
                var ending = requests.EndAsync();
                _ended ??= ending.IsCompleted ? null : new TaskCompletionSource();
                await ending;
            }
            catch (Exception problem)
            {
                (_ended ??= new TaskCompletionSource()).SetException(problem);
                return; // it is not used again
            }

            _ended?.SetResult();
            Release();
        }
    }
}
