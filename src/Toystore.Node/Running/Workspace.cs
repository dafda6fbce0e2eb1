using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Running;

/// <summary>
/// The keyspace in which the operations of one turn run, with the hot keys that they have opened. However often they change a key, it gets
/// one effect.
/// </summary>
internal sealed class Workspace
{
    private static readonly TimeSpan ExpiryNoticeTime = TimeSpan.FromSeconds(5); // until watchers have heard of an expiry

    private readonly HotKeys _hot;
    private readonly Admission _admission;
    private readonly KeyLoader _loader;
    private readonly EffectPlanner _planner;
    private readonly Announcer _announcer;
    private UnixTime _now;

    public Workspace(
        Keyspace keys,
        HotKeys hot,
        Admission admission,
        KeyLoader loader,
        EffectPlanner planner,
        Announcer announcer,
        Action<Key> noteUse
    )
    {
        Keys = keys;
        _hot = hot;
        _admission = admission;
        _loader = loader;
        _planner = planner;
        _announcer = announcer;
        keys.SpansSlots = true;
        keys.Opener = key =>
        {
            noteUse(key); // the client's node knows only the keys that a script names
            return !ElementKeys.Has(key.Span) && TryOpen(key, out _);
        };
    }

    /// <summary>The open keys.</summary>
    public Keyspace Keys { get; }

    /// <summary>The moment at which the operations run.</summary>
    public UnixTime Now => _now;

    /// <summary>Sets the moment of the next operations. The keyspace must be empty.</summary>
    public void Begin(DateTimeOffset now)
    {
        Keys.Now = now;
        Keys.NotesEvents = _announcer.AreEventsWanted;
        _now = UnixTime.From(now);
    }

    /// <summary>
    /// Opens a key if memory has it, and otherwise begins to load it. <paramref name="failure"/>: the error if that has failed.
    /// </summary>
    public bool TryOpen(Key key, out Reply? failure)
    {
        failure = null;
        if (Keys.IfOpen(key) is not null)
        {
            return true;
        }

        if (TryLoad(key, out failure) is not { } hot)
        {
            return false;
        }

        hot.IsAwaited = false;
        Keys.Open(hot.Open(_now));
        return true;
    }

    /// <inheritdoc cref="Loans.Holds"/>
    public bool Holds(Slot slot) => _hot.Holds(slot);

    /// <summary>Keeps the collections of an operation that waits, since each load could otherwise evict another of them for ever.</summary>
    public void Await(IEnumerable<Key> keys)
    {
        foreach (var key in keys)
        {
            _hot.Find(key)?.IsAwaited = true;
        }
    }

    /// <summary>Returns a key if memory has it, without opening it. Otherwise begins to load it.</summary>
    public HotKey? TryLoad(Key key, out Reply? failure)
    {
        if (!_admission.TryUse(key, out failure))
        {
            return null;
        }

        var hot = _hot.Use(key);
        var isLoaded = _loader.TryLoad(hot, _now);
        failure = hot.Failure;
        return isLoaded ? hot : null;
    }

    /// <summary>
    /// Adds the changes so far to the next entry (<see cref="HotKeys.Log"/>), and closes all keys, so that their records can be read and
    /// written directly. Nothing is written to a disk yet.
    /// </summary>
    /// <param name="footprint">The footprint of the one operation that has made these changes, if it wants them noted.</param>
    public void Flush(Footprint? footprint = null)
    {
        if (Keys.Journal.Count > 0)
        {
            Log(Keys, _planner.Plan(Keys), footprint);
        }

        Keys.End();
        Keys.Clear();
    }

    /// <summary>Logs the effects that were planned for a keyspace, and gives its hot keys their new records.</summary>
    public void Log(Keyspace keys, PlannedEffects planned, Footprint? footprint)
    {
        var (effects, plan) = planned;
        foreach (var (key, cached) in plan.Changed)
        {
            var hot = _hot.Find(key)!;
            if (cached is not null || hot.Elements is not null)
            {
                _hot.SetElements(hot, cached);
            }

            _announcer.NoteChanged(key);
        }

        HotKey? collection = null;
        foreach (var effect in effects)
        {
            if (!ElementKeys.TryGetCollection(effect.Key, out var key))
            {
                var hot = _hot.Find(effect.Key)!;
                var isPacked = hot.Elements is null && effect.Container.LastWrite!.Kind == ValueKind.Collection;
                _announcer.NoteReplaced(hot.Key, hot.Record, UnixTime.From(keys.Now));
                _hot.Write(hot, effect.Container, isPacked ? keys.IfOpen(effect.Key)!.Content.Collection : null);
                continue;
            }

            if (collection is null || collection.Key != key)
            {
                collection = _hot.Find(key)!;
            }

            _hot.Log(collection, effect);
        }

        foreach (var (key, _) in footprint is null ? [] : plan.Changed)
        {
            var stored = (StoredKey)keys.IfOpen(key)!;
            var mayHideExpiry = MayHideExpiry(stored, keys.Now);
            footprint!.Changed[key] = mayHideExpiry ? null : new SoleWrite(stored.Record.Digest, _hot.Find(key)!.Record.Digest);
        }

        if (plan.Events is not null || plan.Messages is not null)
        {
            _announcer.Announce(plan.Events, plan.Messages);
        }
    }

    // True if the write of a key may hide the expiry of its value, or of some fields.
    private static bool MayHideExpiry(StoredKey key, DateTimeOffset now)
    {
        var end = key.Record.LastWrite?.ExpiresAt;
        return key.Found.Collection is { ExpiredCount: > 0 } || (end <= UnixTime.From(now) && end > UnixTime.From(now - ExpiryNoticeTime));
    }
}
