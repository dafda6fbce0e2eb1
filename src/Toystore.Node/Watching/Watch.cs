using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <summary>
/// One watch of a prefix: its queue of events, and its cursor (docs/protocols/watch.md). The queue has the latest state of each key. If it
/// overflows it is dropped, and the owners scan for what was missed once the watcher reads again. Guarded by the lock of the feed.
/// </summary>
/// <remarks>
/// The <em>cursor</em> is the time up to which all changes have been reported, from which a watcher can resume. It is the lowest
/// <em>floor</em> of all slots, and a slot's floor is the time up to which all its owners have all writes. A watch follows the keys of one
/// group of owners. A prefix with both global and local keys has two watches.
/// </remarks>
internal sealed partial class Watch(Feed feed, ReadOnlyMemory<byte> prefix, OwnerView view, Signal wake, IWatcherMemory? memory)
    : FeedListener(prefix)
{
    /// <summary>The memory of the events that may wait for a watcher, in bytes.</summary>
    public const int BytesMax = 32 << 20;

    private const int EventBytes = 128;

    private readonly Signal _wake = wake;
    private Dictionary<Key, WatchEvent.OfKey> _queue = [];
    private Watch[] _watchesOfWatcher = []; // the watches of the same watcher, including this one
    private long _bytes;
    private long _takenBytes; // of the events that have left the queue, until the watcher has got the last of them
    private long _countedBytes; // in its memory account
    private Position _position = new(new SlotReadings(), new SlotSet()); // of the end of the queue
    private Position? _takenPosition; // of its start; null until the watch has begun
    private bool _isReset;
    private bool _isCaughtUp;
    private bool _hasOverflowed;

    /// <inheritdoc/>
    public override OwnerView? View => view;

    /// <inheritdoc/>
    public override void Take(WatchEvent.OfKey change)
    {
        if (_takenPosition is null || _hasOverflowed || !Covers(change.Key))
        {
            return;
        }

        var count = _queue.Count;
        _queue[change.Key] = change;
        _bytes += (_queue.Count - count) * (EventBytes + change.Key.Length);
        if (_bytes > BytesMax)
        {
            _queue = [];
            _bytes = 0;
            _position = _takenPosition;
            _hasOverflowed = true;
            Uncover();
        }

        CountMemory();
        _wake.Set();
    }

    /// <inheritdoc/>
    public override void Tick()
    {
        lock (feed.Lock)
        {
            _isScanPaused = false;
        }

        _wake.Set();
    }

    private bool Covers(Key key) => WatchRules.Covers(Prefix.Span, key.Span) && feed.IsLocal(key) == (view == OwnerView.Local);

    private void Begin(HybridTime? since, bool resets)
    {
        lock (feed.Lock)
        {
            if (since is { } reading)
            {
                var readings = new SlotReadings();
                for (var row = 0; row < SlotSet.RowLength; row++)
                {
                    readings.Raise(row, UInt128.MaxValue, reading);
                }

                _takenPosition = _position = _position with { Since = readings };
                Uncover();
            }
            else
            {
                StartNow(resets);
            }
        }
    }

    // Each open stream carries all changes from now on, so no slot that one knows needs a scan for changes.
    private void StartNow(bool resets)
    {
        var since = new SlotReadings();
        Uncover();
        foreach (var stream in feed.StreamsFor(this))
        {
            _covers[stream] = stream.KnownIn(view).Copy();
            since.Raise(stream.Floors);
        }

        _takenPosition = _position = new Position(since, resets ? SlotSet.All() : new SlotSet());
        _queue = [];
        _bytes = 0;
        _isReset = resets;
        _isCaughtUp = !resets;
        _needsReportedKeys = resets;
        _wake.Set();
    }

    // The cursor is null until the watch has caught up.
    private (bool IsReset, IReadOnlyCollection<WatchEvent.OfKey> Changes, HybridTime? Cursor) TakeQueue(bool takesChanges)
    {
        lock (feed.Lock)
        {
            if (feed.IsStopped)
            {
                throw Feed.Stopped();
            }

            if (!takesChanges)
            {
                return (false, [], null);
            }

            if (_hasOverflowed)
            {
                CompleteAfter = feed.Keys.Serial;
            }

            var isReset = _isReset;
            var changes = _queue.Values;
            _queue = [];
            _bytes = 0;
            _isReset = false;
            _hasOverflowed = false;
            _takenPosition = _position;
            _takenBytes = changes.Sum(static change => (long)EventBytes + change.Key.Length);
            CountMemory();
            _isCaughtUp |= CloseGaps();
            return (isReset, changes, _isCaughtUp ? _position.Cursor : null);
        }
    }

    private void NoteDelivered()
    {
        lock (feed.Lock)
        {
            _takenBytes = 0;
            CountMemory();
        }
    }

    private void CountMemory()
    {
        memory?.Add(_bytes + _takenBytes - _countedBytes);
        _countedBytes = _bytes + _takenBytes;
    }

    /// <summary>The progress of a watch. Its parts are replaced, never modified.</summary>
    /// <param name="Since">The reading for each slot up to which all changes have been reported.</param>
    /// <param name="Unlisted">The slots whose present keys have yet to be reported.</param>
    private sealed record Position(SlotReadings Since, SlotSet Unlisted)
    {
        private static readonly SlotSet All = SlotSet.All();

        // The lowest floor (rule 3).
        public HybridTime Cursor => Since.LowestOf(All);
    }
}
