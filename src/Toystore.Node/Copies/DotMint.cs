using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Copies;

/// <summary>
/// The only source of this node's dots. Each process draws an actor of its own, and another one whenever dots of that actor may be lost, so
/// that no reading is ever given out twice under one actor.
/// </summary>
/// <remarks>
/// Dots that an actor sent may be missing on this disk, unless the actor's process is still running and has lost nothing. After a crash,
/// writes may not have reached the disk; after a clean stop, the directory may be an older copy of itself that was stopped as cleanly.
/// Reusing such an actor erases on other replicas what is missing here: a:3 was sent and acknowledged, but is lost here; the next dot a:9
/// carries a context that covers a:3. So no process reuses an earlier actor (docs/decisions/0008). A running process draws a new actor when
/// a local write fails for a dot that was already sent, and when another node shows a write of this node that is missing here.
/// basho/riak_kv#679 describes the problem.
/// </remarks>
internal sealed class DotMint
{
    private static readonly TimeSpan BetweenSkewWarnings = TimeSpan.FromSeconds(10);

    // Guards changes of all fields below. The actor and the last reading, which only rises, are read without it.
    private readonly Lock _lock = new();
    private readonly NodeId _self;
    private readonly TimeProvider _time;
    private readonly NodeRandom _random;
    private readonly TimeSpan _skewMax;
    private readonly ILogger _logger;
    private volatile HybridClock _clock;
    private long _warnedOfSkewAt;
    private SlotSet? _droppedSlots; // replaced, never modified; null for none

    public DotMint(NodeId self, TimeProvider time, NodeRandom random, TimeSpan skewMax, ILogger logger)
    {
        _self = self;
        _time = time;
        _random = random;
        _skewMax = skewMax;
        _logger = logger;
        _clock = new HybridClock(new ActorId(self, random.Next()), default, skewMax);
        _warnedOfSkewAt = time.GetTimestamp() - (long)(BetweenSkewWarnings.TotalSeconds * time.TimestampFrequency);
        Log.ActorTaken(logger, _clock.Actor);
    }

    /// <summary>The current actor.</summary>
    public ActorId Actor => _clock.Actor;

    /// <summary>The current reading of the clock. No dot minted here so far is later.</summary>
    public HybridTime Reading
    {
        get
        {
            var wall = HybridTime.At(Now);
            lock (_lock)
            {
                return wall > _clock.Last ? wall : _clock.Last;
            }
        }
    }

    /// <summary>The time by the wall clock.</summary>
    public UnixTime Now => UnixTime.From(_time.GetUtcNow());

    /// <summary>
    /// Mints a dot later than all that were minted or observed here, after it has observed <paramref name="seen"/>.
    /// <paramref name="now"/>: see <see cref="Now"/>; the writes of a batch share it.
    /// </summary>
    public Dot MintAbove(in VersionView seen, UnixTime now)
    {
        Observe(seen, now);
        lock (_lock)
        {
            return _clock.Mint(now);
        }
    }

    /// <summary>
    /// Advances the clock past the dots that others have seen. A dot too far ahead is ignored, and logged. <paramref name="now"/>: as for
    /// <see cref="MintAbove"/>; null to read the wall clock.
    /// </summary>
    public void Observe(in VersionView seen, UnixTime? now = null)
    {
        if (seen.Listed <= _clock.Last)
        {
            return;
        }

        lock (_lock)
        {
            _clock.Raise(seen.Floor);
            if (_clock.TryObserve(seen.Entries, now ?? Now) || _time.GetElapsedTime(_warnedOfSkewAt) < BetweenSkewWarnings)
            {
                return;
            }

            _warnedOfSkewAt = _time.GetTimestamp();
        }

        Log.ReadingFarAhead(_logger, seen.Entries.ToArray().Max());
    }

    /// <summary>Advances the clock past a reading made elsewhere, unless that is too far ahead.</summary>
    public void Observe(HybridTime reading)
    {
        if (reading <= _clock.Last)
        {
            return;
        }

        lock (_lock)
        {
            _clock.TryObserve(reading, Now);
        }
    }

    /// <summary>Advances the clock past a mark or a floor, however far ahead that is: the clocks of all members had passed it.</summary>
    public void Raise(HybridTime floor)
    {
        lock (_lock)
        {
            _clock.Raise(floor);
        }
    }

    /// <summary>Notes that this node's data of some slots is about to be dropped, including dots of the current actor.</summary>
    public void Forget(SlotSet slots)
    {
        lock (_lock)
        {
            Volatile.Write(ref _droppedSlots, slots.Union(_droppedSlots ?? new SlotSet()));
        }
    }

    /// <summary>
    /// Prepares a slot for minting; call it before each new dot there. Switches to another actor if dots of the current one were dropped
    /// there (docs/protocols/moves.md, rule 22).
    /// </summary>
    public void BeginIn(Slot slot)
    {
        if (Volatile.Read(ref _droppedSlots)?.Contains(slot) == true)
        {
            Abandon(Actor, $"its writes in slot {slot} now belong to the new owners");
        }
    }

    /// <summary>
    /// Switches to another actor because dots of <paramref name="lost"/> may be lost here. Does nothing if that is no longer the current
    /// actor.
    /// </summary>
    public void Abandon(ActorId lost, string reason)
    {
        ActorId actor;
        lock (_lock)
        {
            if (_clock.Actor != lost)
            {
                return;
            }

            actor = new ActorId(_self, _random.Next());
            _clock = new HybridClock(actor, _clock.Last, _skewMax);
            Volatile.Write(ref _droppedSlots, null);
        }

        Log.ActorAbandoned(_logger, reason, actor);
    }
}
