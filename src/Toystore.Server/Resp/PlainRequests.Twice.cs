using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <content>Reads the keys of a request again, in a second batch (<see cref="SecondRead"/>).</content>
internal sealed partial class PlainRequests
{
    private readonly List<(int First, Entry Second)> _secondReads = [];
    private RespBatches? _secondReadsIn; // null unless a request has to read twice

    private static Sighting SightingOf(in Entry entry) => Sighting.Of(entry.Batch!, entry.Number, entry.HasValue);

    private async Task ReadAgainAsync(RespBatches batches)
    {
        BeginSecondReads(batches);
        await EndBatchesAsync();
        foreach (var (index, second) in _secondReads)
        {
            var first = _entries[index];
            _entries[index] = first with { MayHaveChanged = !SecondRead.Confirms(SightingOf(first), SightingOf(second)) };
        }

        _secondReads.Clear();
    }

    [SkipLocalsInit]
    private void BeginSecondReads(RespBatches batches)
    {
        Span<byte> buffer = stackalloc byte[RecordFormat.SmallBytesMax];
        for (var index = 0; index < _entries.Count; index++)
        {
            var entry = _entries[index];
            if (entry.Writes || entry.IsPacked || !SecondRead.AppliesTo(entry.Request) || entry.Batch!.IsLocal)
            {
                continue;
            }

            _entries[index] = entry with { MayHaveChanged = true };
            if (entry.IsConfirmed && entry.Request.TryKeyInPlace(entry.Word, out var key) && batches.OpenReads(key.Span) is { } batch)
            {
                var read = batch.Requests.TryRead(key, buffer, out _);
                if (HoldIf(read != BatchRead.NotTaken, batch))
                {
                    _secondReads.Add((index, entry with { Batch = batch.Requests, Number = batch.Count++, Read = read }));
                }
            }
        }
    }
}
