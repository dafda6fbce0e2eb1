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

    /// <summary>Returns the reply; null if it has to wait for loads. A batch that is alone leaves such keys unread instead.</summary>
    public Reply? Run(ReadOnlyMemory<byte> request, UnixTime now, Batch batch)
    {
        ReadKeys(request);
        _reply.ResetWrittenCount();
        var to = new ByteWriter(_reply);
        var isLoading = false;
        foreach (var key in _keys)
        {
            if (_reply.WrittenCount >= GatheredGets.ReplyBytesMax || cluster.Now.IsLocal(key.Span))
            {
                to.Count(GatheredGets.Unread);
                continue;
            }

            var slot = Slot.Of(key);
            var hot = keys.Find(key);
            if (hot is null && own.TryPeekValue(slot, key, keys.NeededIn(slot), now, _record, out var range))
            {
                Write(to, range is { } found ? _record.AsSpan(found) : default, isThere: range is not null);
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
                Write(to, value.GetValueOrDefault().Bytes.Span, isThere: value is not null);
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
