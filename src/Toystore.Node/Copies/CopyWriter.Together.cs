using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Copies;

/// <content>Changes to several copies in one batch, which is atomic at least within each slot.</content>
internal abstract partial class CopyWriter<THeld, TTrace>
{
    /// <summary>
    /// Changes copies, each at most once, in one batch. <paramref name="isKnown"/>: called once a copy is readable, to ask whether the
    /// writer's cache already has the change; null if the writer has no cache.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected async ValueTask<LocalWrites> ChangeTogetherAsync<TChange>(
        StoreKey[] places,
        TChange[] changes,
        Durability durability,
        Predicate<Key>? isKnown
    )
        where TChange : struct, ICopyChange
    {
        if (changes[0].IsNew && rules.Marks is { TakesNew: false })
        {
            return new([LocalWrite.Refused(CopyRefusal.NotHeard)]);
        }

        if (!await MayBeginAsync(durability))
        {
            return new([LocalWrite.Refused(CopyRefusal.NotWritable, StoreWrite.ReadOnly)]);
        }

        var parts = await EnterAllAsync(places);
        LocalWrite[]? results = null;
        ValueTask<StoreWrite>? storing = null;
        try
        {
            for (var index = 0; index < parts.Length; index++)
            {
                parts[index].Held ??= TryReadToReplace(places[index], changes[index], out var held)
                    ? held
                    : await ReadToChangeAsync(places[index]);
                parts[index].Elsewhere = changes[index].IsNew ? await ReadElsewhereAsync(places[index]) : null;
            }

            results = ApplyAndStoreAll(places, changes, parts, durability, out storing);
        }
        finally
        {
            for (var index = 0; index < parts.Length; index++)
            {
                parts[index].Number = Turns.Leave(parts[index].Turn, storing is null ? null : parts[index].Next);
            }
        }

        return storing is { } begun ? new Begun(this, parts, results, begun, isKnown) : new LocalWrites(results);
    }

    /// <summary>
    /// Returns the follow-up work of a batched write, adjusted for whether the writer's cache already has the change (see
    /// <see cref="ChangeTogetherAsync"/>).
    /// </summary>
    protected virtual TTrace Knowing(in TTrace trace, Predicate<Key>? isKnown) => trace;

    private async ValueTask<Part[]> EnterAllAsync(StoreKey[] places)
    {
        var parts = new Part[places.Length];
        for (var index = 0; index < places.Length; index++)
        {
            if (!Turns.TryEnter(places[index], out var turn, out var underway))
            {
                Array.ForEach(parts[..index], taken => Turns.Leave(taken.Turn, null));
                return await EnterInOrderAsync(places, parts);
            }

            parts[index] = new Part(turn, underway);
        }

        return parts;
    }

    // Takes the turns in key order, to avoid deadlock. Releasing them all before each wait could livelock: two writes of one key would pass
    // its turn back and forth.
    private async ValueTask<Part[]> EnterInOrderAsync(StoreKey[] places, Part[] parts)
    {
        var order = Enumerable.Range(0, places.Length).OrderBy(index => places[index].Key).ToArray();
        for (var taken = 0; taken < order.Length; taken++)
        {
            var entering = taken == 0 ? Turns.EnterAsync(places[order[0]]).AsTask() : Turns.EnterUnlessBarredAsync(places[order[taken]]);
            if (entering is null)
            {
                Array.ForEach(order[..taken], index => Turns.Leave(parts[index].Turn, null));
                Turns.Leave(await Turns.EnterAsync(places[order[taken]]), null); // waits until the bar is lifted
                taken = -1; // starts again with the first key
                continue;
            }

            var turn = await entering;
            parts[order[taken]] = new Part(turn, Turns.Latest(turn));
        }

        return parts;
    }

    // Like ApplyAndStore, for several copies. `storing` is null if nothing was handed to the store.
    private LocalWrite[] ApplyAndStoreAll<TChange>(
        StoreKey[] places,
        TChange[] changes,
        Part[] parts,
        Durability durability,
        out ValueTask<StoreWrite>? storing
    )
        where TChange : struct, ICopyChange
    {
        storing = null;
        var results = new LocalWrite[parts.Length];
        var phase = rules.Marks?.Enter() ?? 0;
        try
        {
            for (var index = 0; index < parts.Length; index++)
            {
                ref var part = ref parts[index];
                results[index] =
                    part.Held!.Value.Trouble == RecordTrouble.Unreadable
                        ? LocalWrite.Refused(CopyRefusal.Unreadable, StoreWrite.ReadOnly)
                        : Apply(places[index], part.Held.Value, part.Elsewhere, part.IsUnderway, changes[index], durability, out part.Next);
                if (results[index].Refusal != CopyRefusal.None)
                {
                    return [results[index]];
                }
            }

            var writing = Write(BatchOf(places, parts, changes[0].UsesReserve), durability);
            var ended = writing.IsCompletedSuccessfully ? writing.Result : default(StoreWrite?);
            if (ended is { } outcome && IsRefusal(outcome))
            {
                foreach (var part in parts)
                {
                    Ended(part.Trace, outcome, followsFailure: false);
                }

                return [LocalWrite.Refused(CopyRefusal.NotWritable, outcome)];
            }

            storing = ended is { } known ? new ValueTask<StoreWrite>(known) : writing;
            return results;
        }
        finally
        {
            rules.Marks?.Leave(phase);
        }
    }

    private StoreBatch BatchOf(StoreKey[] places, Part[] parts, bool usesReserve)
    {
        var batch = new StoreBatch { MakesRoom = true, Expected = parts.Length };
        for (var index = 0; index < parts.Length; index++)
        {
            if (parts[index] is { Held: { } held, Next: { } next })
            {
                batch.Add(ToChange(places[index], held, next, out var makesRoom, out parts[index].Trace), makesRoom || usesReserve);
            }
        }

        return batch;
    }

    private sealed class Begun(
        CopyWriter<THeld, TTrace> writer,
        Part[] parts,
        LocalWrite[] results,
        ValueTask<StoreWrite> storing,
        Predicate<Key>? isKnown
    ) : LocalWrites(results)
    {
        public override async Task<StoreWrite> FinishAsync()
        {
            var written = storing.IsCompletedSuccessfully ? storing.Result : await OutcomeOfAsync(storing);
            var outcome = written;
            for (var index = 0; index < parts.Length; index++)
            {
                ref var part = ref parts[index];
                if (part.Next is not null)
                {
                    var trace = writer.Knowing(part.Trace, isKnown);
                    if (writer.Finish(part.Turn, part.Number, written, Each[index].Newest, trace) != written)
                    {
                        outcome = StoreWrite.Failed;
                    }
                }
            }

            return outcome;
        }
    }

    // The state of one copy of the batch while it is being changed.
    private struct Part(KeyTurns<THeld>.Turn turn, THeld? underway)
    {
        public KeyTurns<THeld>.Turn Turn = turn;
        public THeld? Held = underway;
        public THeld? Next; // null if the copy stays as it is
        public Container? Elsewhere;
        public bool IsUnderway = underway is not null;
        public TTrace Trace;
        public long Number;
    }
}
