using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Storage;

namespace Toystore.Node.Eviction;

/// <summary>
/// Keeps the caches within their size limits by deleting their least recently used keys (docs/protocols/eviction.md). Each node polls all
/// members for their sizes and oldest keys (a <see cref="CacheSurvey"/>). It finds the oldest keys of the whole cache that add up to the
/// excess, and evicts the ones in its own slots.
/// </summary>
internal sealed class Evictor(
    CurrentCluster current,
    IStore store,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time,
    MarkedCaches caches,
    CacheSurvey survey,
    ExpiredFields fields,
    ICommandRunner commands,
    IWays ways,
    OutsideVersions outside,
    ILogger logger
) : BackgroundLoop
{
    private const int ScannedPerEviction = 10; // keys, if the pool is partial; about one in N is assigned to this node

    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan LongPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(5);

    private static readonly Reply Undelivered = Errors.Of(ErrorCause.Busy, "The leader has yet to hear of the key.");

    private readonly CacheScanner _scanner = new(current, store, time, fields.Timers);
    private readonly Dictionary<KeyId, Task<Reply>> _underway = []; // the eviction of a large collection outlasts many surveys
    private Task _removingFields = Task.CompletedTask; // runs in parallel to the surveys, because writers wait for those
    private long _tidiedAt;
    private string? _lastFailure;

    // The outcomes of one turn of the loop.
    private enum Turn
    {
        Idle,
        Evicted,
        Unfinished,
        Failed,
    }

    private UnixTime Now => UnixTime.From(time.GetUtcNow());

    /// <inheritdoc/>
    public override void Start()
    {
        caches.Follow();
        base.Start();
    }

    /// <summary>Begins no further evictions, so that the node's requests come to an end.</summary>
    public override void Stop()
    {
        base.Stop();
        caches.SurveyDue.Set();
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        fields.Timers.Clear();
        await _removingFields;
    }

    /// <summary>Returns this node's keys among the oldest ones of all shares that together have the excess bytes.</summary>
    internal static IEnumerable<Candidate> Choose(IReadOnlyList<CachePortion> shares, long excess)
    {
        // A member lists only its oldest keys. Stop at the end of the list that ends first, since that member's unlisted keys may be older
        // than any key after it.
        var orderKnownUntil = shares
            .Where(static share => share.HasMore)
            .Min(static share => share.Oldest is [.., var last] ? last.Used : (UnixTime?)default(UnixTime));
        foreach (var key in shares.SelectMany(static share => share.Oldest).OrderBy(static key => key.Used.Milliseconds))
        {
            if (excess <= 0 || key.Used > orderKnownUntil)
            {
                yield break;
            }

            excess -= key.Bytes;
            if (key.Own is { } own)
            {
                yield return own;
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        try
        {
            await caches.SurveyDue.WaitAsync();
            while (!Stopping.IsCancellationRequested)
            {
                if (caches.Now is null)
                {
                    _scanner.Clear();
                    fields.Timers.Clear();
                    await caches.SurveyDue.WaitAsync();
                    continue;
                }

                await PauseAsync(await TryTurnAsync());
            }
        }
        finally
        {
            Array.ForEach(caches.Now?.All ?? [], static cache => cache.Gate.Open());
        }
    }

    private async Task PauseAsync(Turn turn)
    {
        if (turn == Turn.Evicted)
        {
            await Task.Yield();
        }
        else if (turn == Turn.Idle)
        {
            var pause = survey.HasManyReads ? LongPause : IdlePause;
            using var timer = time.CreateTimer(_ => caches.SurveyDue.Set(), null, pause, Timeout.InfiniteTimeSpan);
            await caches.SurveyDue.WaitAsync();
        }
        else
        {
            await Task.Delay(turn == Turn.Failed ? LongPause : ShortPause, time, Stopping);
        }
    }

    // A bug must not end eviction for good, since the disk would then fill up unnoticed.
    private async Task<Turn> TryTurnAsync()
    {
        try
        {
            return await TakeTurnAsync();
        }
        catch (Exception problem) when (problem is not (OperationCanceledException or ObjectDisposedException))
        {
            logger.EvictionFailed(problem);
            await Task.Delay(StallTime, time, Stopping);
            return Turn.Failed;
        }
    }

    private async Task<Turn> TakeTurnAsync()
    {
        if (caches.Now is not { } set)
        {
            return Turn.Idle;
        }

        Tidy(set);
        var measured = Array.ConvertAll(set.All, static cache => cache.Gate.BeginSurvey());
        await FlushAsync(set, measured);
        await _scanner.AdvanceAsync(set, Stopping);
        if (await survey.RunAsync(set, Stopping) is not { } answers || caches.Now != set || Stopping.IsCancellationRequested)
        {
            return Turn.Unfinished;
        }

        var evictions = new List<Task<Reply>>();
        foreach (var (index, cache) in set.All.Index())
        {
            var shares = answers.ConvertAll(each => (each.Member, Share: each.Answer.Shares[index]));
            var allowance = cache.Update(shares, time.GetTimestamp());
            CheckStall(cache);
            cache.Gate.EndSurvey(measured[index], cache.IsStalled ? long.MaxValue : allowance);
            if (cache.Excess > 0)
            {
                var overCount = set.All.Count(static each => each.Excess > 0);
                evictions.AddRange(BeginEvictions(cache, shares.ConvertAll(static each => each.Share), overCount));
            }
        }

        if (evictions.Count > 0)
        {
            await Alarm.EndsBeforeAsync(Task.WhenAll(evictions), Deadline.After(LongPause, time), wheel);
        }

        if (await CollectEvictionsAsync() is { } outcome)
        {
            return outcome;
        }

        var over = Array.FindAll(set.All, static cache => cache.Excess > 0);
        if (_scanner.IsInFullScan || Array.Exists(over, cache => !IsStuckFor(cache, IdlePause / 2)))
        {
            return Turn.Unfinished;
        }

        return over.Length > 0 ? Turn.Failed : Turn.Idle;
    }

    // A survey counts the copies. It must find this node's writes there, and a key that was just written must not look old. It goes on
    // without the log too, since writes then go straight to the copies.
    private async Task FlushAsync(CacheSet set, long[] measured)
    {
        if (Array.Exists(measured, static bytes => bytes > 0) || Array.Exists(set.All, static cache => cache.Excess > 0))
        {
            await ways.TryFlushAsync(FlushScope.Caches, Deadline.After(limits.Timeout, time));
        }
    }

    private bool IsStuckFor(Cache cache, TimeSpan span) => cache.StuckSince is { } since && time.GetElapsedTime(since) >= span;

    private void Tidy(CacheSet set)
    {
        if (time.GetElapsedTime(_tidiedAt) < IdlePause / 2)
        {
            return;
        }

        _tidiedAt = time.GetTimestamp();
        if (_removingFields.IsCompleted)
        {
            _removingFields = RemoveFieldsAsync();
        }

        foreach (var cache in set.All)
        {
            if (cache.Index.Tidy(current.Now, Now))
            {
                _scanner.Rescan(cache);
            }
        }
    }

    private async Task RemoveFieldsAsync()
    {
        try
        {
            await Task.Yield();
            await fields.RemoveAsync();
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            // the node stops
        }
        catch (Exception problem)
        {
            logger.EvictionFailed(problem);
        }
    }

    private void CheckStall(Cache cache)
    {
        var isStalled = IsStuckFor(cache, StallTime);
        if (isStalled && !cache.IsStalled)
        {
            logger.EvictionStalled(cache.Mark, _lastFailure ?? "none at this node");
        }
        else if (!isStalled && cache.IsStalled)
        {
            logger.EvictionResumed(cache.Mark);
        }

        cache.IsStalled = isStalled;
    }

    // The caches that are too large share one budget of concurrent evictions, since evictions count towards the node's request limit.
    private List<Task<Reply>> BeginEvictions(Cache cache, List<CachePortion> shares, int overCount)
    {
        var underwayMax = Math.Clamp(limits.RequestsMax / 4, 1, CachePortion.KeysMax);
        var countMax = Math.Min(underwayMax - _underway.Count, Math.Max(1, underwayMax / overCount));
        var evictions = new List<Task<Reply>>();
        foreach (var candidate in Choose(shares, cache.Excess).Where(each => !_underway.ContainsKey(each.Id)).Take(countMax))
        {
            evictions.Add(EvictAsync(cache, candidate));
            _underway.Add(candidate.Id, evictions[^1]);
        }

        if (cache.Index.IsPartial)
        {
            var isPoolLow = !shares.Exists(static share => share is { HasMore: true, Oldest: [] or [{ Own: not null }, ..] });
            _scanner.Refill((evictions.Count * ScannedPerEviction) + (isPoolLow ? CacheScanner.PageKeysMin : 0));
        }

        return evictions;
    }

    private async Task<Reply> EvictAsync(Cache cache, Candidate candidate)
    {
        // The leader does not find a key that was written without it and has yet to be delivered.
        var isKnownToLog = outside.IsClear(Slot.Of(candidate.Key));
        var reply = await commands.RunAsync(Words.Of(NodeCommands.Evict, candidate.Key));
        if (reply is Reply.Integer(0) && !isKnownToLog)
        {
            reply = Undelivered;
        }

        if (reply is not Reply.Integer(var deleted))
        {
            cache.Index.NoteFailed(candidate, Now);
            return reply;
        }

        cache.Index.NoteGone(candidate);
        if (deleted > 0)
        {
            cache.CountEviction();
        }

        return reply;
    }

    // Returns Evicted if any eviction has succeeded, Failed if all that have ended have failed, and null if none has ended.
    private async Task<Turn?> CollectEvictionsAsync()
    {
        Turn? turn = null;
        foreach (var (id, eviction) in _underway.Where(static each => each.Value.IsCompleted))
        {
            _underway.Remove(id);
            _lastFailure = (await eviction as Reply.Error)?.Text;
            turn = _lastFailure is null ? Turn.Evicted : turn ?? Turn.Failed;
        }

        return turn;
    }
}
