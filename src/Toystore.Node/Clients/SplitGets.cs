using System.Buffers;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>Splits the request of <see cref="GatheredGets"/> by the homes of its keys, and joins the replies.</summary>
internal static class SplitGets
{
    /// <summary>Returns the reply for all keys. Those of a log that has not answered are unread.</summary>
    public static async ValueTask<ReadOnlyMemory<byte>> RunAsync(
        LogCalls calls,
        LogClients logs,
        ClusterSnapshot now,
        ReadOnlyMemory<byte> request,
        Deadline deadline
    )
    {
        var parts = new Dictionary<LogId, Part>();
        var partOfEach = Split(logs, now, request, parts);
        foreach (var part in parts.Values)
        {
            part.Asking = calls
                .RunAsync(RecordCommands.Values(part.Keys.WrittenMemory) with { RoutedBy = part.RoutedBy }, deadline)
                .AsTask();
        }

        foreach (var part in parts.Values)
        {
            part.Results = (await part.Asking as Reply.Bulk)?.Bytes ?? default;
        }

        var joined = new ArrayBufferWriter<byte>(partOfEach.Count + parts.Values.Sum(static part => part.Results.Length));
        partOfEach.ForEach(part => part.MoveResultTo(new ByteWriter(joined)));
        return joined.WrittenMemory;
    }

    private static List<Part> Split(LogClients logs, ClusterSnapshot now, ReadOnlyMemory<byte> request, Dictionary<LogId, Part> parts)
    {
        List<Part> partOfEach = [];
        for (var from = new ByteReader(request); !from.IsAtEnd; )
        {
            var key = from.Key();
            var slot = Slot.Of(key);
            ref var part = ref CollectionsMarshal.GetValueRefOrAddDefault(parts, now.HomeOf(slot), out _);
            part ??= new Part();
            if (!part.GoesHome)
            {
                part.RoutedBy = slot;
                part.GoesHome = logs.For(slot) != logs.Main;
            }

            new ByteWriter(part.Keys).Key(key);
            partOfEach.Add(part);
        }

        return partOfEach;
    }

    private sealed class Part
    {
        // A slot that is thought to be at its home, if there is one. The keys of the others stay unread there.
        public Slot RoutedBy { get; set; }

        public bool GoesHome { get; set; }

        public ArrayBufferWriter<byte> Keys { get; } = new();

        public Task<Reply> Asking { get; set; } = null!;

        // The results that have yet to be moved.
        public ReadOnlyMemory<byte> Results { get; set; }

        public void MoveResultTo(ByteWriter to)
        {
            var from = new ByteReader(Results);
            var (count, bytes) = Results.IsEmpty ? (GatheredGets.Unread, default) : GatheredGets.ReadResult(ref from);
            Results = from.Memory(from.Rest().Length);
            to.Count(count);
            to.Bytes(bytes.Span);
        }
    }
}
