using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>The joint answer of a key's owners to a container of a former member.</summary>
internal enum OfferAnswer
{
    /// <summary>No answer yet from some owners: the container is offered again later.</summary>
    None,

    /// <summary>Accepted: at least one owner has the container now.</summary>
    Taken,

    /// <summary>Refused by all owners.</summary>
    SetAside,
}

/// <summary>
/// Offers the data of a former member to the present owners, since its store may hold writes that no owner has (docs/protocols/moves.md,
/// rule 24).
/// </summary>
/// <remarks>
/// Each container is sent whole, with its context and the floor that applied to it in its store. As with any late copy, the owner decides.
/// It accepts a container if it already knows every live write in it, or the write is newer than the owner's mark (the clock reading up to
/// which the owner refuses new writes). Containers that all owners refuse stay in the store.
/// </remarks>
/// <param name="store">The store that the former member left.</param>
/// <param name="offer">Offers a container to the owners of its key.</param>
/// <param name="refused">Called with the keys whose records all owners have refused.</param>
/// <param name="pace">Waits as long as this number of bytes requires.</param>
internal sealed class Offering(
    IStore store,
    Func<Key, Container, CancellationToken, Task<OfferAnswer>> offer,
    Action<IReadOnlyList<Key>> refused,
    Func<long, CancellationToken, ValueTask> pace
)
{
    private const int PageRecords = 128;
    private const int PageBytes = 1 << 20;
    private const int SlotsBetweenSaves = 1024;
    private static readonly StorePlace LastHint = StorePlace.Hints(new NodeId(ulong.MaxValue), new Slot(Slot.Count - 1));

    private readonly ulong[] _floors = new ulong[Slot.Count];

    /// <summary>The progress so far.</summary>
    public OfferProgress Progress { get; private set; } = new(new SlotSet(), false, default);

    /// <summary>True if nothing is left to be offered.</summary>
    public bool IsDone => Progress.HasHints && Progress.Slots.Count == Slot.Count;

    /// <summary>Reads the progress of earlier processes.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        Progress = await OfferProgress.ReadAsync(store, cancellationToken);
        for (var row = 0; row < FloorRecords.Rows; row++)
        {
            FloorRecords.TryRead(
                row,
                await store.GetAsync(FloorRecords.PlaceOf(row), cancellationToken),
                _floors.AsSpan(row * FloorRecords.SlotsOfARow, FloorRecords.SlotsOfARow)
            );
        }
    }

    /// <summary>Offers everything that is left, once. Slots whose owners did not all answer are left for another run.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async Task GoThroughAsync(CancellationToken cancellationToken)
    {
        var left = SlotSet.All().Except(Progress.Slots);
        var slotsDone = 0;
        foreach (var slot in left.ToArray())
        {
            var first = new StorePlace(StoreArea.Data, slot);
            var last = new StorePlace(StoreArea.Data, slot);
            if (await OfferAsync(first, last, record => ContainerOf(record, slot), cancellationToken) is { } tally)
            {
                Progress.Slots.Add(slot);
                Progress = Progress with { Tally = Progress.Tally + tally };
                if (++slotsDone % SlotsBetweenSaves == 0)
                {
                    await Progress.WriteAsync(store);
                }
            }
        }

        if (
            !Progress.HasHints
            && await OfferAsync(
                new StorePlace(StoreArea.Hints, default),
                LastHint,
                static record => HintFormat.Decode(record.Key, record.Bytes)?.Container,
                cancellationToken
            )
                is { } hints
        )
        {
            Progress = Progress with { HasHints = true, Tally = Progress.Tally + hints };
        }

        await Progress.WriteAsync(store);
    }

    // The floor adds the claim to have seen all writes below it. That claim is left out if the record is incomplete, or the floor is lost.
    private Container? ContainerOf(StoreRecord record, Slot slot)
    {
        if (!RecordFormat.TryDecode(record.Key, record.Bytes, out var container, out var flags))
        {
            return null;
        }

        var floor = _floors[slot.Index];
        return flags.HasFlag(RecordFlags.Incomplete) || floor == FloorRecords.Lost ? container : container.Under(new HybridTime(floor));
    }

    // Null if some owners did not answer.
    private async Task<OfferTally?> OfferAsync(
        StorePlace first,
        StorePlace last,
        Func<StoreRecord, Container?> read,
        CancellationToken cancellationToken
    )
    {
        var tally = default(OfferTally);
        var allAnswered = true;
        Key? after = null;
        var aside = new List<Key>();
        for (var isComplete = false; !isComplete; )
        {
            var page = await store.ScanAsync(first, after, last, PageRecords, PageBytes, cancellationToken);
            var asked = new List<(Key Key, Task<OfferAnswer> Answer)>();
            foreach (var record in page.Records)
            {
                first = record.Key.Place;
                after = record.Key.Key;
                if (read(record) is { } container)
                {
                    asked.Add((record.Key.Key, offer(record.Key.Key, container, cancellationToken)));
                }
                else
                {
                    tally += new OfferTally(0, 0, 1);
                }
            }

            foreach (var (key, answering) in asked)
            {
                var answer = await answering;
                if (answer == OfferAnswer.SetAside)
                {
                    aside.Add(key);
                }

                allAnswered &= answer != OfferAnswer.None;
                tally += new OfferTally(answer == OfferAnswer.Taken ? 1 : 0, answer == OfferAnswer.SetAside ? 1 : 0, 0);
            }

            await pace(page.Records.Sum(record => (long)record.Bytes.Length), cancellationToken);
            isComplete = page.Complete;
        }

        if (allAnswered && aside.Count > 0)
        {
            refused(aside);
        }

        return allAnswered ? tally : null;
    }
}
