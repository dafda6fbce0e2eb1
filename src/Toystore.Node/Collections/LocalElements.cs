using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>Reads this node's records of a collection's elements, in the order of their keys.</summary>
internal sealed class LocalElements(IStore store, Replica replica)
{
    private const int PageRecords = 2048;

    /// <summary>
    /// Returns the next keys of records that begin with a prefix, from a key on, and the key from which to go on; null at the end.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<(IReadOnlyList<Key> Keys, byte[]? Next)> KeysAsync(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from)
    {
        var keys = await store.NamesAsync(prefix, from, PageRecords, CancellationToken.None)
            ?? throw new StoreException("This node has not put the names of its keys in order yet; it does so after an upgrade.");
        return (keys, keys.Count < PageRecords ? null : KeyGroups.After(keys[^1]));
    }

    /// <summary>
    /// Reads the records of some keys that have an element, or may have one. Values lack their bytes unless they are wanted.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<List<HeldKey>> ReadAsync(IReadOnlyList<Key> keys, bool wantsValues)
    {
        var (found, others) = (new List<HeldKey>(), new List<Key>());
        await store.ShowKeysAsync(keys, See, CancellationToken.None);
        foreach (var key in others)
        {
            var held = await replica.ReadRecordAsync(key, CancellationToken.None);
            found.Add(new HeldKey(key, wantsValues ? held.Container : held.Container.WithoutValues(), held.Unknowing));
        }

        return found;

        // Large and damaged records are read one by one afterwards.
        void See(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            var key = StoreKey.Data(Key.From(name.ToArray()));
            var isRead = wantsValues
                ? RecordFormat.TryDecode(key, bytes.ToArray(), out var container, out var flags)
                : RecordFormat.TryDecodeWithoutValues(key, bytes, out container, out flags);
            if (!isRead || flags != RecordFlags.None)
            {
                others.Add(key.Key);
            }
            else if (container.Has(ValueKind.Element))
            {
                found.Add(new HeldKey(key.Key, container, Unknowing: false));
            }
        }
    }

    /// <summary>Returns the next records of a collection, to compare them with those of other owners.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<PeerReply.Keys> PageAsync(PeerRequest.ScanElements scan)
    {
        var (keys, next) = await KeysAsync(ElementKeys.PrefixOf(scan.Key), scan.From);
        var page = await ReadAsync(keys, wantsValues: false);
        return next is null ? new PeerReply.Keys(page, null) : PeerReply.Keys.UpTo(page, keys[^1]);
    }

    /// <summary>Answers another owner that compares a collection.</summary>
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.ScanElements scan)
    {
        if (replica.Known?.Knows(Slot.Of(scan.Key)) == false)
        {
            return new PeerReply.Failed("it may have lost some keys of the slot");
        }

        try
        {
            return await PageAsync(scan);
        }
        catch (StoreException problem)
        {
            return new PeerReply.Failed(problem.Message);
        }
    }
}
