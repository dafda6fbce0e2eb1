using System.Runtime.CompilerServices;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Copies;

/// <summary>
/// The one path by which this node changes its copies of keys, whether they are its own (<see cref="Replica"/>) or hints that it keeps for
/// owners (<see cref="HintStore"/>): take the copy's turn (its per-key lock), read the copy, apply the change by <see cref="CopyRules"/>,
/// hand the result to the store. The next change builds on that result without waiting for the disk.
/// </summary>
/// <remarks>
/// The members marked <c>internal</c> are single steps of that path, for <see cref="WriteGroup"/> and <see cref="RecordSweep"/>, which take
/// them for many copies at once.
/// </remarks>
/// <typeparam name="THeld">The content of a copy.</typeparam>
/// <typeparam name="TTrace">The follow-up work of a write, to be done once the write has ended.</typeparam>
internal abstract partial class CopyWriter<THeld, TTrace>(IStore store, DotMint mint, CopyRules rules)
    where THeld : struct, IHeldCopy
    where TTrace : struct
{
    private volatile bool _anyOsWrites;
    private volatile bool _hasBeenWritable;

    /// <summary>The per-key locks of the copies that are being changed.</summary>
    protected KeyTurns<THeld> Turns { get; } = new();

    /// <summary>The store of the copies.</summary>
    protected IStore Store => store;

    /// <summary>The source of this node's dots.</summary>
    protected DotMint Mint => mint;

    /// <summary>The rules for changing a copy.</summary>
    protected CopyRules Rules => rules;

    /// <summary>Changes a copy. If the store refuses the write at once, it leaves no trace, and nobody has seen its dot.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected async ValueTask<LocalWrite> ChangeAsync<TChange>(StoreKey place, TChange change, Durability durability)
        where TChange : struct, ICopyChange
    {
        // Step 4 of a PUT (quorum-requests.md): the new version goes on top of this node's copy.
        if (change.IsNew && rules.Marks is { TakesNew: false })
        {
            return LocalWrite.Refused(CopyRefusal.NotHeard);
        }

        if (!await MayBeginAsync(durability))
        {
            return LocalWrite.Refused(CopyRefusal.NotWritable, StoreWrite.ReadOnly);
        }

        var turn = await Turns.EnterAsync(place);
        THeld? written = null;
        long number;
        LocalWrite changed;
        TTrace trace;
        try
        {
            var underway = Turns.Latest(turn);
            if (underway is not { } held && !TryReadToReplace(place, change, out held))
            {
                held = await ReadToChangeAsync(place);
            }

            if (held.Trouble == RecordTrouble.Unreadable)
            {
                return LocalWrite.Refused(CopyRefusal.Unreadable, StoreWrite.ReadOnly);
            }

            var elsewhere = change.IsNew ? await ReadElsewhereAsync(place) : null;
            changed = ApplyAndStore(place, held, elsewhere, underway is not null, change, durability, out written, out trace);
        }
        finally
        {
            number = Turns.Leave(turn, written);
        }

        return written is null
            ? changed
            : new LocalWrite(
                changed.Refusal,
                changed.Result,
                changed.Newest,
                FinishAsync(turn, number, changed.Stored, changed.Newest, trace)
            )
            {
                Seen = changed.Seen,
            };
    }

    /// <summary>Hands the new content of a copy to the store. The caller holds the copy's turn.</summary>
    protected ValueTask<StoreWrite> Begin(StoreKey place, in THeld held, in THeld next, Durability durability, out TTrace trace)
    {
        var change = ToChange(place, held, next, out var makesRoom, out trace);
        return Write(new StoreBatch { MakesRoom = makesRoom }.Add(change), durability);
    }

    /// <summary>Waits for a write, then runs its follow-up work.</summary>
    /// <param name="turn">The turn in which the write began.</param>
    /// <param name="number">The write's number, which was returned when it left the turn.</param>
    /// <param name="storing">The write.</param>
    /// <param name="newest">The dot that the write got here; <c>default</c> if it has none.</param>
    /// <param name="trace">The follow-up work.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected async ValueTask<StoreWrite> FinishAsync(
        KeyTurns<THeld>.Turn turn,
        long number,
        ValueTask<StoreWrite> storing,
        Dot newest,
        TTrace trace
    )
    {
        return Finish(turn, number, storing.IsCompletedSuccessfully ? storing.Result : await OutcomeOfAsync(storing), newest, trace);
    }

    /// <summary>Waits for a write. It counts as failed if the store is closed meanwhile.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    internal static async ValueTask<StoreWrite> OutcomeOfAsync(ValueTask<StoreWrite> storing)
    {
        try
        {
            return await storing;
        }
        catch (ObjectDisposedException)
        {
            return StoreWrite.Failed; // the store was closed meanwhile
        }
    }

    /// <summary>Runs the follow-up work of a completed write (see <see cref="FinishAsync"/>), and returns its outcome.</summary>
    internal StoreWrite Finish(KeyTurns<THeld>.Turn turn, long number, StoreWrite written, Dot newest, in TTrace trace)
    {
        NoteOutcome(written);
        if (written != StoreWrite.Done && newest != default)
        {
            // The dot was sent to other owners but is not stored here, and the actor's next dot would erase it there. So the actor changes
            // before anybody can write the key again.
            mint.Abandon(newest.Actor, $"a write that was sent to other nodes could not be stored here ({written})");
        }

        // A refused write may still reach the disk, as part of a later write that was built on it.
        var isLast = Turns.WriteEnded(turn, number, written == StoreWrite.Done, out var followsFailure);
        Ended(trace, written, followsFailure);
        return IsRefusal(written) && !isLast ? StoreWrite.Failed : written;
    }

    /// <summary>Remembers that the store is writable, if this write has succeeded.</summary>
    internal void NoteOutcome(StoreWrite written)
    {
        if (!_hasBeenWritable && written == StoreWrite.Done)
        {
            _hasBeenWritable = true;
        }
    }

    /// <summary>True if the copy is unchanged and already on disk, as durably as requested.</summary>
    protected bool IsOnDisk(in THeld held, in THeld next, Durability durability) =>
        IsSame(held, next) && AreReadsDurable() && (durability == Durability.Os || !_anyOsWrites);

    /// <summary>Remembers that the store may hold unsynced data, if the write that is about to begin needs no fsync.</summary>
    internal void NoteUnsynced(Durability durability)
    {
        if (durability == Durability.Os && !_anyOsWrites) // not `|=`: another thread may have set it between reading and writing
        {
            _anyOsWrites = true;
        }
    }

    /// <summary>Prepares the disk for a write with this durability. Returns false if that failed: the write then must not begin.</summary>
    internal virtual ValueTask<bool> MayBeginAsync(Durability durability) => new(true);

    /// <summary>
    /// Reads a copy for a change that replaces all its values, without their bytes. Returns false if that is not possible.
    /// </summary>
    protected virtual bool TryReadToReplace(StoreKey place, out THeld held)
    {
        held = default;
        return false;
    }

    /// <summary>Reads a copy that is about to change.</summary>
    protected abstract ValueTask<THeld> ReadToChangeAsync(StoreKey place);

    /// <summary>
    /// Reads this node's other copies of a key, such as its hints; null if there are none. A new dot has to build on them
    /// (docs/protocols/moves.md, rule 22).
    /// </summary>
    protected abstract ValueTask<Container?> ReadElsewhereAsync(StoreKey place);

    /// <summary>Returns the new content of a copy, after a change that has given it this container.</summary>
    protected abstract THeld Next(StoreKey place, in THeld held, in LocalWrite changed, bool completes, bool counts);

    /// <summary>True if the new content equals the stored content.</summary>
    protected abstract bool IsSame(in THeld held, in THeld next);

    /// <summary>Returns the reason why the new content exceeds a limit; null if it fits.</summary>
    protected virtual string? Excess(StoreKey place, in THeld held, in THeld next) => null;

    /// <summary>
    /// Returns the change of the store that replaces the content of a copy, and the work that follows it. <paramref name="makesRoom"/>: see
    /// <see cref="StoreBatch.MakesRoom"/>.
    /// </summary>
    internal abstract StoreChange ToChange(StoreKey place, in THeld held, in THeld next, out bool makesRoom, out TTrace trace);

    /// <summary>Does the work that follows a write.</summary>
    /// <param name="trace">The work.</param>
    /// <param name="written">The outcome of the write.</param>
    /// <param name="followsFailure">True if the write, or an earlier one, was built on one that failed.</param>
    internal abstract void Ended(in TTrace trace, StoreWrite written, bool followsFailure);

    private bool TryReadToReplace<TChange>(StoreKey place, in TChange change, out THeld held)
        where TChange : struct, ICopyChange
    {
        held = default;
        return change.MayReplaceAll && TryReadToReplace(place, out held) && change.Replaces(held.Container);
    }

    // Applies a change to the current record, and hands the result to the store. It must not await: raising the mark waits for every thread
    // to leave this method.
    private LocalWrite ApplyAndStore<TChange>(
        StoreKey place,
        in THeld held,
        Container? elsewhere,
        bool isUnderway,
        in TChange change,
        Durability durability,
        out THeld? written,
        out TTrace trace
    )
        where TChange : struct, ICopyChange
    {
        written = null;
        trace = default;
        var phase = rules.Marks?.Enter() ?? 0;
        try
        {
            var changed = Apply(place, held, elsewhere, isUnderway, change, durability, out var content);
            if (content is not { } next)
            {
                return changed;
            }

            var storing = Begin(place, held, next, durability, out trace);
            if (storing.IsCompletedSuccessfully)
            {
                var ended = storing.Result;
                if (IsRefusal(ended))
                {
                    Ended(trace, ended, followsFailure: false);
                    return LocalWrite.Refused(CopyRefusal.NotWritable, ended);
                }

                storing = new ValueTask<StoreWrite>(ended);
            }

            written = next;
            return changed with { Stored = storing };
        }
        finally
        {
            rules.Marks?.Leave(phase);
        }
    }

    // Computes a copy's new content. `content` is null if the change was refused, or is already on disk.
    private LocalWrite Apply<TChange>(
        StoreKey place,
        in THeld held,
        Container? elsewhere,
        bool isUnderway,
        in TChange change,
        Durability durability,
        out THeld? content
    )
        where TChange : struct, ICopyChange
    {
        content = null;

        // Merge `elsewhere` into the input only. `held` must remain the stored record, because the slot's tree is updated from it.
        var changed = change.ApplyTo(rules, place, elsewhere is null ? held.Container : held.Container.Merge(elsewhere));
        if (changed.Refusal != CopyRefusal.None)
        {
            return changed;
        }

        var next = Next(place, held, changed, change.Completes, change.Counts);
        if (!isUnderway && IsOnDisk(held, next, durability))
        {
            return changed;
        }

        if (Excess(place, held, next) is { } excess)
        {
            return LocalWrite.Refused(CopyRefusal.NotWritable, StoreWrite.Full, excess);
        }

        NoteUnsynced(durability);
        content = next;
        return changed;
    }

    /// <summary>Hands a batch to the store. It fails if the node has stopped.</summary>
    internal ValueTask<StoreWrite> Write(StoreBatch batch, Durability durability)
    {
        try
        {
            return store.TracedWriteAsync(batch, durability);
        }
        catch (ObjectDisposedException)
        {
            return new ValueTask<StoreWrite>(StoreWrite.Failed); // the node has stopped
        }
    }

    // True if data read from the store can be trusted to be durable. A store that was opened on a full or read-only disk serves its log,
    // which may never have been synced.
    private bool AreReadsDurable()
    {
        var writable = store.Writable;
        _hasBeenWritable |= writable == StoreWrite.Done;
        return _hasBeenWritable && writable is (StoreWrite.Done or StoreWrite.Full);
    }

    /// <summary>True if the outcome guarantees that nothing was written.</summary>
    internal static bool IsRefusal(StoreWrite written) => written is StoreWrite.Full or StoreWrite.ReadOnly or StoreWrite.Overloaded;
}

/// <summary>The parts of a copy that replicas and hints have in common.</summary>
internal interface IHeldCopy
{
    /// <summary>Everything that the copy has of the key.</summary>
    Container Container { get; }

    /// <summary>The problem with the record on the disk.</summary>
    RecordTrouble Trouble { get; }
}
