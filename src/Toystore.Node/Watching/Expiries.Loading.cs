using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Watching;

/// <content>
/// Sets the timers for keys and fields that were written before their prefix was watched, or that a full queue has dropped.
/// </content>
internal sealed partial class Expiries
{
    private readonly ConcurrentQueue<Load> _loads = []; // one for each new prefix; the first is the one in progress

    /// <summary>Schedules the load of a prefix that no stream has watched until now.</summary>
    public void Schedule(ReadOnlyMemory<byte> prefix) => _loads.Enqueue(new Load(prefix, (local.Now, default), (local.Now, default)));

    /// <summary>Runs the loads that are scheduled or due.</summary>
    public async Task LoadAsync()
    {
        var now = local.Now;
        var keysFrom = _keys.TakeDropped(now);
        var fieldsFrom = _fields.Timers.TakeDropped(now);
        if (keysFrom is not null || fieldsFrom is not null)
        {
            foreach (var prefix in streams.Prefixes())
            {
                _loads.Enqueue(new Load(prefix, keysFrom ?? (now, default), fieldsFrom ?? (now, default)));
            }
        }

        for (; _loads.TryPeek(out var load); _loads.TryDequeue(out _))
        {
            try
            {
                var byName = !load.Prefix.IsEmpty && await local.Records.HasNamesAsync();
                if (byName)
                {
                    await LoadByNameAsync(load, load.Prefix);
                }
                else
                {
                    await LoadBySlotAsync(load);
                }
            }
            catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
            {
                // The other owners have timers for the same keys.
            }
        }
    }

    private async Task LoadByNameAsync(Load load, ReadOnlyMemory<byte> prefix)
    {
        Key? after = null;
        do
        {
            var hashes = new List<Key>();
            after = await local.Records.ShowByNameAsync(prefix, after, (in place, name, bytes) => See(load, place, name, bytes, hashes));
            foreach (var hash in hashes)
            {
                await LoadByNameAsync(load, ElementKeys.PrefixOf(hash));
            }
        } while (after is not null && IsWanted(load));
    }

    private async Task LoadBySlotAsync(Load load)
    {
        var slots = new SlotSet(SlotSet.All().ToArray().Where(slot => MayHaveExpiries(slot, load.KeysFrom.Due)));
        Key? after = null;
        do
        {
            after = await local.Records.ShowBySlotAsync(slots, after, (in place, name, bytes) => See(load, place, name, bytes, null));
        } while (after is not null && IsWanted(load));
    }

    // A narrower watch that began meanwhile has no load of its own, and relies on this one.
    private bool IsWanted(Load load) =>
        streams.Watches(load.Prefix.Span) || streams.Prefixes().Exists(prefix => prefix.Span.StartsWith(load.Prefix.Span));

    // A slot has no counts until its tree is built. Records that do not count as permanent keys may be fields, or keys that expire.
    private bool MayHaveExpiries(Slot slot, UnixTime from) =>
        !store.Trees.TryReadRoot(slot, out _)
        || store.Trees.KeysOf(slot) > store.Trees.CountDatabases(slot, from).Sum(static count => count.Keys - count.Expiring);

    // Sets the timer for a record, and adds its key to `hashes` if it may be the head of one.
    private void See(Load load, in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes, List<Key>? hashes)
    {
        var key = Key.From(name.ToArray());
        var record = new StoreKey(place.Area, place.Slot, key);
        if (ElementKeys.TryGetCollection(key, out var collection))
        {
            if (collection.Span.StartsWith(load.Prefix.Span))
            {
                SeeElement(load, record, bytes);
            }
        }
        else if (
            name.StartsWith(load.Prefix.Span)
            && !ElementKeys.Has(name)
            && RecordFormat.TryDecodeWithoutValues(record, bytes, out var container, out _)
        )
        {
            if (local.ExpiryOf(key, container) is { At: var end } && load.KeysFrom.CompareTo((end, key)) <= 0)
            {
                _keys.Add(key, end);
            }

            if (hashes is not null && container.Has(ValueKind.Collection) && MayHaveFieldRecords(record, bytes))
            {
                hashes.Add(key);
            }
        }
    }

    private void SeeElement(Load load, in StoreKey record, ReadOnlySpan<byte> bytes)
    {
        if (!RecordFormat.TryDecode(record, bytes.ToArray(), out var container, out _))
        {
            _fields.Timers.Add(record.Key, local.Now); // a scan omits the value of a large record, so the timer reads it
        }
        else if (ExpiringFields.ExpiryOf(container) is { } end && load.FieldsFrom.CompareTo((end, record.Key)) <= 0)
        {
            _fields.Timers.Add(record.Key, end);
        }
    }

    // A field that expires is never packed.
    private static bool MayHaveFieldRecords(in StoreKey record, ReadOnlySpan<byte> bytes) =>
        !RecordFormat.TryDecode(record, bytes.ToArray(), out var container, out _)
        || container.Siblings is not [var head]
        || (ExpiringFields.IsHeadOfHash(head) && head.ContentType != MediaTypes.OfPackedHead);

    // A prefix to read, and the first entry of each queue that is wanted.
    private sealed record Load(ReadOnlyMemory<byte> Prefix, (UnixTime Due, Key Key) KeysFrom, (UnixTime Due, Key Key) FieldsFrom);
}
