using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <summary>The changes that wait at an owner for one node with watchers. Guarded by the lock of <see cref="ChangeStreams"/>.</summary>
internal sealed class OwnerStream(ulong id)
{
    /// <summary>The memory of the waiting keys, and again of the waiting events, in bytes.</summary>
    public const int BytesMax = 8 << 20;

    private const int EntryBytes = 64;
    private const int ExpiredBytes = 256; // with its container
    private const int ObservationsMax = 2048; // of one reply
    private const int ObservationBytesMax = 512 << 10;

    private readonly HashSet<Key> _changed = [];
    private readonly Queue<Observation> _waitingKeys = []; // a changed key has an empty container, since the poll reads it
    private readonly TaskCompletionSource<bool> _scansByName = new();
    private List<KeyEvent> _events = [];
    private (List<Observation> Keys, List<KeyEvent> Events)? _lastReply; // kept until the next poll, if events are wanted
    private PrefixTable<OwnerStream> _prefixes = new();
    private Signal? _waiting;
    private long _bytes;
    private long _eventBytes;
    private bool _isWoken;

    /// <summary>The id that the watching node has given the stream.</summary>
    public ulong Id => id;

    /// <summary>The number that the next poll must have.</summary>
    public ulong Number { get; private set; }

    /// <summary>The number of polls that have begun, including repeated ones. Only the last may be answered.</summary>
    public long Polls { get; private set; }

    /// <summary>The timestamp of the last poll.</summary>
    public long PolledAt { get; set; }

    /// <summary>The timestamp of the last report.</summary>
    public long ReportedAt { get; set; }

    /// <summary>The slots of which a change was left out since the last report.</summary>
    public SlotSet Skipped { get; set; } = new();

    /// <summary>True if the events of commands are wanted.</summary>
    public bool WantsEvents { get; private set; }

    /// <summary>True once a change was dropped, or the stream has ended.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>True if no key waits.</summary>
    public bool IsDrained => _waitingKeys.Count == 0;

    /// <summary>True if so much waits that the timers should pause.</summary>
    public bool IsCrowded => !IsBroken && _bytes > BytesMax / 4;

    /// <summary>The watched prefixes.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Prefixes { get; private set; } = [];

    /// <summary>
    /// Returns true if scans go in the order of names. The first answer holds for the life of the stream, since a scan would miss keys if
    /// its order changed between two pages. Needs no lock.
    /// </summary>
    public async ValueTask<bool> ScansByNameAsync(RecordPages records)
    {
        if (!_scansByName.Task.IsCompleted)
        {
            _scansByName.TrySetResult(await records.HasNamesAsync());
        }

        return await _scansByName.Task;
    }

    /// <summary>True if the observations fill a reply, so that more may wait at their owner.</summary>
    public static bool MayHaveMore(IReadOnlyList<Observation> observations) =>
        observations.Count >= ObservationsMax || observations.Sum(BytesOf) >= ObservationBytesMax;

    /// <summary>
    /// Begins the next poll, or the last one again, whose observations and events then wait again. Returns false for any other number.
    /// </summary>
    public bool TryBeginPoll(ulong number)
    {
        var isRepeated = WantsEvents && number + 1 == Number;
        if (number != Number && !isRepeated)
        {
            return false;
        }

        if (isRepeated && _lastReply is var (keys, events))
        {
            AddEarlier(keys, events);
        }

        _lastReply = null;
        Number = number + 1;
        Polls++;
        return true;
    }

    /// <summary>Takes over the observations and events that the stream before this one has never sent.</summary>
    public void TakeOver(OwnerStream replaced) => AddEarlier(replaced._waitingKeys, replaced._events);

    /// <summary>Replaces the interests.</summary>
    public void Follow(Interests interests)
    {
        _prefixes = new();
        WantsEvents = interests.WantsEvents;
        Prefixes = interests.Prefixes;
        foreach (var prefix in interests.Prefixes)
        {
            _prefixes.Add(prefix, this);
        }
    }

    /// <summary>True if a key is watched, or every key with this prefix.</summary>
    public bool Watches(ReadOnlySpan<byte> key) => _prefixes.Find(key);

    /// <summary>Notes that a key, whose bytes do not change, needs an observation of its present copy.</summary>
    public void Add(Key key) => Add(new Observation(key, Container.Empty, ObservationKind.Changed));

    /// <summary>Adds the observation of an expired copy, or notes that of a changed one.</summary>
    public void Add(Observation observation)
    {
        if (IsBroken || (!observation.IsOfExpiry && !_changed.Add(observation.Key)))
        {
            return;
        }

        _waitingKeys.Enqueue(observation);
        _bytes += BytesOf(observation);
        if (_bytes > BytesMax)
        {
            Break();
        }

        SignalWaitingPoll();
    }

    /// <summary>Adds an event if the stream wants events, unless too many are waiting.</summary>
    public void Add(KeyEvent happened)
    {
        if (WantsEvents && !IsBroken && _eventBytes < BytesMax)
        {
            _events.Add(happened);
            _eventBytes += EntryBytes + happened.Key.Length;
            SignalWaitingPoll();
        }
    }

    /// <summary>Returns a task that completes when a poll has something to answer.</summary>
    public async Task WaitAsync()
    {
        if (!_isWoken && !IsBroken && IsDrained && _events.Count == 0)
        {
            await (_waiting = new Signal()).WaitAsync();
        }
    }

    /// <summary>Takes the keys and the events of one reply.</summary>
    public (List<Observation> Keys, List<KeyEvent> Events) Take()
    {
        var keys = new List<Observation>();
        var events = _events;
        var least = _bytes - ObservationBytesMax;
        while (keys.Count < ObservationsMax && _bytes > least && _waitingKeys.TryDequeue(out var next))
        {
            if (!next.IsOfExpiry)
            {
                _changed.Remove(next.Key);
            }

            _bytes -= BytesOf(next);
            keys.Add(next);
        }

        _events = [];
        _eventBytes = 0;
        _isWoken = false;
        _lastReply = WantsEvents ? (keys, events) : null;
        return (keys, events);
    }

    /// <summary>True if this node does not know a slot, as while it is refilled. The next report then leaves the slot out.</summary>
    public bool Skips(Slot slot, LocalChanges local)
    {
        if (local.Knows(slot))
        {
            return false;
        }

        Skipped.Add(slot);
        return true;
    }

    /// <summary>Makes the waiting poll return at once, or the next poll if none waits.</summary>
    public void Wake()
    {
        _isWoken = true;
        SignalWaitingPoll();
    }

    /// <summary>Ends the stream.</summary>
    public void Break()
    {
        IsBroken = true;
        _changed.Clear();
        _waitingKeys.Clear();
        _events.Clear();
        _lastReply = null;
        SignalWaitingPoll();
    }

    private static int BytesOf(Observation observation) => observation.Key.Length + (observation.IsOfExpiry ? ExpiredBytes : EntryBytes);

    private void AddEarlier(IEnumerable<Observation> keys, List<KeyEvent> events)
    {
        var later = _events;
        _events = [];
        _eventBytes = 0;
        events.ForEach(Add);
        later.ForEach(Add);
        foreach (var observation in keys)
        {
            Add(observation);
        }
    }

    private void SignalWaitingPoll()
    {
        _waiting?.Set();
        _waiting = null;
    }
}
