using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Node.Requests;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <content>
/// The second read of a request with several keys. If no key has changed, all had their values at one moment between the two reads.
/// </content>
internal sealed partial class PlainRequests
{
    private readonly List<(int First, Entry Second)> _secondReads = [];
    private DoorBatches? _secondReadsIn; // null unless a request has to read twice

    private async Task ReadAgainAsync(DoorBatches batches)
    {
        BeginSecondReads(batches);
        await EndBatchesAsync();
        foreach (var (index, second) in _secondReads)
        {
            // A value that has expired meanwhile has kept its version.
            var first = _entries[index];
            var isSame =
                second.IsConfirmed
                && second.Batch!.VersionOf(second.Number) == first.Batch!.VersionOf(first.Number)
                && second.HasValue == first.HasValue;
            _entries[index] = first with { MayHaveChanged = !isSame };
        }

        _secondReads.Clear();
    }

    [SkipLocalsInit]
    private void BeginSecondReads(DoorBatches batches)
    {
        Span<byte> buffer = stackalloc byte[RecordFormat.SmallBytesMax];
        for (var index = 0; index < _entries.Count; index++)
        {
            var entry = _entries[index];
            if (entry.Writes || entry.IsPacked || entry.Request.Count == 2 || entry.Batch!.IsLocal)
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
