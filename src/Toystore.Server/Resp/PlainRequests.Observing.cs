using System.Runtime.InteropServices;
using Toystore.Node.Runtime;

namespace Toystore.Server.Resp;

/// <content>Sampling and measuring of requests in batches (<see cref="RequestObserver"/>). Each key counts as one.</content>
internal sealed partial class PlainRequests
{
    // The first key decides for its request. Otherwise nearly every long MGET would leave its batch.
    private static bool IsSampled(in Entry entry, SamplingDecisions decisions) => entry.IsFirst && decisions.IsNextSampled;

    // Records the keys that the batches have answered for. The others are recorded when they go on alone.
    private void Record(bool areDone, RespStats stats)
    {
        var observer = _batches[0].Requests.Observer;
        var began = _batches[0].Requests.Began;
        var reads = 0;
        var writes = 0;
        var lookups = 0;
        var hits = 0;
        var isConfirmed = true;
        var entries = CollectionsMarshal.AsSpan(_entries);
        for (var index = 0; index < entries.Length; index++)
        {
            ref readonly var entry = ref entries[index];
            if (!entry.Writes)
            {
                isConfirmed = areDone || (entry.IsFirst ? AreConfirmed(index) : isConfirmed);
                reads += isConfirmed && !entry.IsPacked ? 1 : 0;
                if (isConfirmed && !entry.Command.Writes) // a refresh is no lookup
                {
                    lookups++;
                    hits += entry.HasValue ? 1 : 0;
                }
            }
            else if (areDone || entry.IsDone)
            {
                writes++;
            }
            else if (entry.Attempt.Outcome is { } failure)
            {
                observer.Record(Operation.Put, requests: 1, began, RequestError.Of(failure));
            }
        }

        stats.Add(RespCount.Hits, hits);
        stats.Add(RespCount.Misses, lookups - hits);
        observer.Record(Operation.Get, reads, began, error: null);
        observer.Record(Operation.Put, writes, began, error: null);
    }

    // False if a request reads all its keys again, because the batch could not confirm one of them.
    private bool AreConfirmed(int first) => _entries.FindIndex(first, NextRequest(first) - first, static read => !read.IsConfirmed) < 0;
}
