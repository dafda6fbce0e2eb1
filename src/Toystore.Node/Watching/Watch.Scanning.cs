using Toystore.Core.Placement;

namespace Toystore.Node.Watching;

/// <content>
/// Keeps each slot <em>covered</em> by a stream that has missed nothing since the cursor (watch.md, rule 5). A slot that loses its last
/// such stream gets another one, whose owner scans it for the changes since the cursor.
/// </content>
internal sealed partial class Watch
{
    private const int ReadsAtOnce = 64;

    private readonly Dictionary<FeedStream, SlotSet> _covers = [];
    private SlotSet _unscanned = new(); // covered from now on, and not yet for the time before
    private Scan? _scan;
    private bool _hasNoGaps; // true if CloseGaps has found no gap, and no stream has changed since
    private bool _needsReportedKeys;
    private bool _isScanPaused;

    /// <inheritdoc/>
    public override void Follow(FeedStream stream)
    {
        if (_covers.TryGetValue(stream, out var covered))
        {
            var count = covered.Count;
            covered.IntersectWith(stream.KnownIn(view));
            if (_scan?.Stream == stream && covered.Count < count)
            {
                _scan = null;
            }

            if (covered.Count == 0)
            {
                _covers.Remove(stream);
            }
        }

        _hasNoGaps = false;
        _isScanPaused = false;
        _wake.Set();
    }

    /// <inheritdoc/>
    public override void Pass(FeedStream stream)
    {
        if (_covers.TryGetValue(stream, out var covered))
        {
            var since = _position.Since.Copy();
            var passed = covered.Copy();
            passed.ExceptWith(_unscanned);
            passed.ExceptWith(_position.Unlisted);
            since.Raise(stream.Floors.Within(passed));
            _position = _position with { Since = since };
            _wake.Set();
        }
    }

    private static SlotSet Common(SlotSet one, SlotSet other)
    {
        var common = one.Copy();
        common.IntersectWith(other);
        return common;
    }

    private void Uncover()
    {
        _covers.Clear();
        CompleteAfter = feed.Keys.Serial;
        _unscanned = new SlotSet();
        _scan = null;
        _hasNoGaps = false;
        _needsReportedKeys = true;
    }

    private void End()
    {
        lock (feed.Lock)
        {
            Uncover();
            _bytes = 0;
            _takenBytes = 0;
            CountMemory();
        }
    }

    // Goes on with the next page of a scan, if one is needed. Returns true if every slot is covered, scanned and listed.
    private bool CloseGaps()
    {
        if (_hasNoGaps || _isScanPaused || _scan is { IsRunning: true })
        {
            return _hasNoGaps;
        }

        var gaps = SlotSet.All();
        foreach (var covered in _covers.Values)
        {
            gaps.ExceptWith(covered);
        }

        foreach (var stream in feed.StreamsFor(this))
        {
            if (Common(gaps, stream.KnownIn(view)) is { Count: > 0 } taken)
            {
                (_covers.GetValueOrDefault(stream) ?? (_covers[stream] = new SlotSet())).UnionWith(taken);
                _unscanned.UnionWith(taken);
                gaps.ExceptWith(taken);
            }
        }

        _scan ??= NextScan();
        if (_scan is { } scan)
        {
            scan.IsRunning = true;
            _ = ScanPageAsync(scan);
        }

        return _hasNoGaps = _scan is null && gaps.Count == 0;
    }

    private Scan? NextScan()
    {
        foreach (var stream in feed.StreamsFor(this).Where(_covers.ContainsKey))
        {
            var unscanned = Common(_covers[stream], _unscanned);
            var unlisted = Common(_covers[stream], _position.Unlisted);
            var slots = unscanned.Count > 0 ? unscanned : unlisted;
            if (slots.Count == 0)
            {
                continue;
            }

            // From now on only this stream covers these slots. A key that this owner gets after its scan comes on this stream, but may
            // never come on another.
            foreach (var (_, covered) in _covers.Where(each => each.Key != stream))
            {
                covered.ExceptWith(slots);
            }

            // The feed ignores an observation that it remembers having reported, perhaps before this watch took changes. So the remembered
            // states are queued here. The feed bounds their memory; if they counted here too, they could overflow the queue again and
            // again.
            if (_needsReportedKeys)
            {
                _needsReportedKeys = false;
                foreach (var change in feed.Keys.Reported.Where(change => Covers(change.Key)))
                {
                    _queue[change.Key] = change;
                }

                _wake.Set();
            }

            var since = unscanned.Count > 0 ? _position.Since.Within(slots) : null;
            return new Scan(stream, new WatchRequest.Scan(slots, Prefix, since, Common(slots, unlisted).Count > 0, null));
        }

        return null;
    }

    private async Task ScanPageAsync(Scan scan)
    {
        await Task.Yield(); // out of the lock
        var reply = await feed.CallAsync(scan.Stream.Owner, scan.Next);
        var isRead = reply is WatchReply.Page;
        foreach (var some in (reply as WatchReply.Page)?.Observations.Where(found => Covers(found.Key)).Chunk(ReadsAtOnce) ?? [])
        {
            // Owners may refuse some of many reads at once, every time. Those are repeated one by one, so that the page gets done.
            var reads = isRead ? await Task.WhenAll(some.Select(found => ReadAsync(scan, found))) : [];
            foreach (var (found, isDone) in some.Zip(reads))
            {
                isRead = isRead && (isDone || await ReadAsync(scan, found));
            }
        }

        lock (feed.Lock)
        {
            scan.IsRunning = false;
            if (scan != _scan)
            {
                return;
            }

            if (reply is WatchReply.Purged)
            {
                Array.ForEach(_watchesOfWatcher, static watch => watch.StartNow(resets: true));
            }
            else if (!isRead)
            {
                _isScanPaused = true; // until the next tick
            }
            else if (((WatchReply.Page)reply!).Next is { } next)
            {
                scan.Next = scan.Next with { After = next };
            }
            else
            {
                Finish(scan);
            }
        }

        _wake.Set();
    }

    private async Task<bool> ReadAsync(Scan scan, Observation found)
    {
        FeedKeys keys;
        lock (feed.Lock)
        {
            if (scan != _scan)
            {
                return false;
            }

            (keys = feed.Keys).BeginScanRead(found.Key);
        }

        var read = await feed.ReadAsync(found.Key);
        lock (feed.Lock)
        {
            if (keys.EndScanRead(found, read) is { } change && scan == _scan)
            {
                Take(change);
            }
        }

        return read is not null;
    }

    private void Finish(Scan scan)
    {
        var unlisted = _position.Unlisted.Copy();
        unlisted.ExceptWith(scan.Next.Slots);
        _unscanned.ExceptWith(scan.Next.Slots);
        _position = _position with { Unlisted = unlisted };
        _scan = null;
        Pass(scan.Stream);
    }

    private sealed class Scan(FeedStream stream, WatchRequest.Scan first)
    {
        public FeedStream Stream => stream;

        public WatchRequest.Scan Next { get; set; } = first;

        public bool IsRunning { get; set; }
    }
}
