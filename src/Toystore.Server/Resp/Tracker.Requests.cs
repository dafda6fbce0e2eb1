using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Watching;

namespace Toystore.Server.Resp;

/// <content>The stages of a <see cref="TrackedRequest"/>, in their order. They put the feed's reports in order with replies.</content>
internal sealed partial class Tracker
{
    private const int NoLoopKeysMax = 256; // of one request; each costs a quorum read
    private const int ReadsAtOnce = 8; // each brings the whole value

    /// <summary>Lets the feed catch up if earlier writes would be taken for changes during the request (rules 4 and 6).</summary>
    public async ValueTask PrepareAsync(TrackedRequest request)
    {
        if (request.Tracking is not { } tracking || Feed is not { } joined)
        {
            return;
        }

        // A local key is written without an operation, so NOLOOP can have no proof for it.
        List<Key> own;
        lock (_lock)
        {
            own = tracking.Options.HasNoLoop
                ? [.. request.MayWrite.Where(key => !joined.IsLocal(key) && ClientsOf(key).Contains(tracking)).Take(NoLoopKeysMax)]
                : [];
            if (own.Count == 0 && !request.MayRead.Any(key => _changes.AwaitsReport(key, joined.IsLocal(key))))
            {
                return;
            }
        }

        var states = new List<Container?>();
        foreach (var some in own.Chunk(ReadsAtOnce))
        {
            states.AddRange(await Task.WhenAll(some.Select(key => joined.ReadAsync(key).AsTask())));
        }

        if (await CatchUpAsync(own.Count == 0 && AreLocal(request.MayRead)) == CatchUp.Lagging)
        {
            return;
        }

        lock (joined.Lock)
        {
            foreach (var (key, state) in own.Zip(states))
            {
                if (state is not null && !joined.Keys.HasUnreported(key))
                {
                    (request.ToldBefore ??= [])[key] = state.Digest;
                }
            }
        }
    }

    /// <summary>Notes that a request begins to run. A read with a large reply may run again.</summary>
    public void NoteBegun(TrackedRequest request)
    {
        request.Began = _changes.Now;
        NoteRunning(request, isRunning: true);

        // The flush goes first, and spares the clients a push for each key. Keys that they read meanwhile are registered as usual.
        if (request.Flushes)
        {
            lock (_lock)
            {
                request.HoldsFlush = true;
                FlushAll(except: request.Tracking);
            }
        }
    }

    /// <summary>Makes a client's own write hold back invalidations, or sends those that it has held back (rule 5).</summary>
    public void NoteRunning(TrackedRequest request, bool isRunning)
    {
        if (request is not { Writes: true, Tracking: { } tracking })
        {
            return;
        }

        lock (_lock)
        {
            if (isRunning)
            {
                tracking.Writes.Add(request);
            }
            else
            {
                Release(request, stale: []);
            }
        }
    }

    /// <summary>Completes when a write that has ended may be answered.</summary>
    public async ValueTask AfterWriteAsync(TrackedRequest request)
    {
        await AfterWriteAsync(request.KeysWritten, request);

        // Another connection's pushes have no order with this reply, which may wait for its client to read.
        if (request.Tracking is { Target: not null })
        {
            NoteRunning(request, isRunning: false);
        }
    }

    /// <summary>Completes when the clients at this node have been told of the keys of writes that have ended (rule 3).</summary>
    public async ValueTask AfterWriteAsync(IReadOnlyCollection<Key> keys, TrackedRequest? request = null)
    {
        var mustCatchUp = request is not null && (request.HasUnknownWrites || request.KeysRead.Any(keys.Contains));
        lock (_lock)
        {
            if (!mustCatchUp && keys.All(key => ClientsOf(key).Count == 0))
            {
                foreach (var key in keys)
                {
                    _changes.NoteWrite(key);
                }

                return;
            }
        }

        var isComplete = await CatchUpAsync(request?.HasUnknownWrites != true && AreLocal(keys)) == CatchUp.Complete;
        if (Feed is not { } joined)
        {
            return;
        }

        lock (joined.Lock)
        {
            lock (_lock)
            {
                foreach (var key in keys)
                {
                    var isReported = isComplete || (request?.OwnWriteOf(key) is { } own && own.After == joined.Keys.ReportedDigestOf(key));
                    if (!isReported || joined.Keys.HasUnreported(key))
                    {
                        Report(key, digest: null);
                    }
                }
            }
        }
    }

    /// <summary>Registers the keys of a request whose reply has just been written, and sends the pushes that follow it (rule 1).</summary>
    public void NoteAnswered(TrackedRequest request, Reply reply)
    {
        if (request.Tracking is null && request.Session.Tracking is null)
        {
            return;
        }

        lock (_lock)
        {
            var stale = new List<Key>();
            if (request.Session.Tracking is { } tracking)
            {
                foreach (var key in request.KeysRead.Where(key => !tracking.Options.IsBroadcast || ClientsOf(key).Contains(tracking)))
                {
                    // A transaction turns tracking on only after it has read its keys.
                    if (tracking != request.Tracking || _changes.HasChanged(key, request.Began, except: request.OwnWriteOf(key)?.After))
                    {
                        stale.Add(CopyOf(key));
                    }
                    else if (!tracking.Options.IsBroadcast)
                    {
                        Register(tracking, key);
                    }
                }
            }

            request.HoldsFlush |= request.HasUnknownReads && reply is not (Reply.Error or Reply.NullArray);
            Release(request, stale);
            Trim();
        }
    }

    // Invalidates the keys that a request has held back, and these others.
    private void Release(TrackedRequest request, List<Key> stale)
    {
        request.Tracking?.Writes.Remove(request);
        stale.AddRange(request.TakeHeld());
        if (request.Session.Tracking is not { } tracking)
        {
            return;
        }

        if (request.HoldsFlush)
        {
            request.HoldsFlush = false;
            Flush(tracking);
        }
        else if (stale.Count > 0)
        {
            Invalidate(tracking, [.. stale.Select(NameOf).Distinct()]);
        }
    }

    // A request for local keys must not wait for the notices of another region (regions.md, rule 4).
    private bool AreLocal(IEnumerable<Key> keys) => Feed is { } joined && keys.All(joined.IsLocal);

    private async ValueTask<CatchUp> CatchUpAsync(bool onlyLocal)
    {
        var began = _changes.Now;
        var result = Feed is { } joined ? await joined.CatchUpAsync(onlyLocal) : CatchUp.Lagging;
        lock (_lock)
        {
            _changes.NoteCaughtUp(began, onlyLocal);
        }

        return result;
    }
}
