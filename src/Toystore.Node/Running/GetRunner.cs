using System.Buffers;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>
/// Answers <see cref="GatheredGets"/> at the leader. A key that is not in memory is read from its own copy, and not kept.
/// </summary>
internal sealed class GetRunner(CurrentCluster cluster, HotKeys keys, KeyLoader loader, Owner own, IStore store)
{
    private readonly ArrayBufferWriter<byte> _reply = new();
    private readonly byte[] _record = new byte[RecordFormat.SmallBytesMax];
    private readonly List<Key> _keys = [];
    private int _namedBytes; // of the values for which the reply has a digest

    /// <summary>Returns the reply; null if it has to wait for loads. A batch that is alone leaves such keys unread instead.</summary>
    public Reply? Run(ReadOnlyMemory<byte> request, UnixTime now, Batch batch)
    {
        ReadKeys(request);
        _reply.ResetWrittenCount();
        _namedBytes = 0;
        var to = new ByteWriter(_reply);
        var isLoading = false;
        foreach (var key in _keys)
        {
            var slot = Slot.Of(key);
            if (_reply.WrittenCount + _namedBytes >= GatheredGets.ReplyBytesMax || cluster.Now.IsLocal(key.Span) || !keys.Holds(slot))
            {
                to.Count(GatheredGets.Unread);
                continue;
            }

            var hot = keys.Find(key);
            if (hot is null && own.TryPeekValue(slot, key, keys.NeededIn(slot), now, _record, out var range))
            {
                Write(to, range is { } found ? _record.AsSpan(found) : default, isThere: range is not null);
                continue;
            }

            if (hot is null && own.PeekLarge(slot, key, keys.NeededIn(slot), out var bytes) is { } head && TryName(to, head, bytes, now))
            {
                continue;
            }

            // Reading does not keep a key in memory if the copy will do.
            if (hot is not { HasRecord: true } || !own.Has(slot))
            {
                hot = keys.Use(key);
            }

            if (loader.TryLoadRecord(hot) && hot.HeadAt(now) is null)
            {
                batch.NeedsCommit |= !keys.IsCommitted(hot);
                var value = Presentation.OneValue(hot.Record, now);
                var shown = value.GetValueOrDefault().Bytes.Span;
                if (!(keys.IsDelivered(hot) && TryName(to, hot.Record, shown.Length, now)))
                {
                    Write(to, shown, isThere: value is not null);
                }
            }
            else
            {
                to.Count(GatheredGets.Unread);
                isLoading |= hot.State == HotKeyState.Loading;
            }
        }

        _keys.Clear();
        return isLoading && !batch.IsAlone ? null : new Reply.Bulk(_reply.WrittenSpan.ToArray());
    }

    // Writes the digest of a record that the sender can read from its own copy, if a GET shows its only version.
    private bool TryName(ByteWriter to, Container record, int valueBytes, UnixTime now)
    {
        if (
            valueBytes is <= GatheredGets.ValueBytesMax or > GatheredGets.NamedBytesMax
            || record.Siblings is not [{ Kind: ValueKind.Bytes }]
            || Presentation.OneValue(record, now) is null
        )
        {
            return false;
        }

        to.Count(GatheredGets.Named);
        to.U64(record.Digest);
        _namedBytes += valueBytes;
        return true;
    }

    private static void Write(ByteWriter to, ReadOnlySpan<byte> value, bool isThere)
    {
        if (value.Length > GatheredGets.ValueBytesMax)
        {
            to.Count(GatheredGets.Unread);
            return;
        }

        to.Count(isThere ? GatheredGets.Empty + value.Length : GatheredGets.Absent);
        to.Bytes(value);
    }

    private void ReadKeys(ReadOnlyMemory<byte> request)
    {
        var from = new ByteReader(request);
        var prefetching = new Prefetching(store);
        while (!from.IsAtEnd && !from.HasFailed)
        {
            var key = from.Key();
            if (!from.HasFailed)
            {
                _keys.Add(key);
                prefetching.Add(key);
            }
        }

        prefetching.Flush();
    }
}
