using Toystore.Core;

namespace Toystore.Node.Insight;

/// <summary>
/// Finds the most frequent pairs of key and command with 1,024 counters. This is Space-Saving (Metwally, Agrawal and El Abbadi) within
/// buckets of eight: a new pair replaces the one with the lowest rank and inherits that rank, so it has time to prove itself.
/// Not thread-safe.
/// </summary>
internal sealed class FrequentKeys
{
    private const int Buckets = 128;
    private const int BucketSize = 8;
    private const int SamplesMin = 3; // a key that was used once must not pass for as many requests as its sample stands for

    private readonly Counter[] _counters = new Counter[Buckets * BucketSize];

    /// <summary>Counts a sample that stands for <paramref name="weight"/> requests.</summary>
    public void Add(Key key, string command, int weight)
    {
        ref var counter = ref CounterOf(key, command);
        counter.Rank += weight;
        counter.Requests += weight;
        counter.Samples++;
    }

    /// <summary>Returns the pairs whose counts are exact, or based on several samples.</summary>
    public IEnumerable<(Key Key, string Command, long Requests)> Read() =>
        _counters
            .Where(static counter => counter.Samples >= SamplesMin || (counter.Samples > 0 && counter.Samples == counter.Requests))
            .Select(static counter => (counter.Key, counter.Command, counter.Requests));

    private ref Counter CounterOf(Key key, string command)
    {
        var hash = HashCode.Combine(key, command);
        var bucket = _counters.AsSpan((hash & (Buckets - 1)) * BucketSize, BucketSize);
        ref var lowest = ref bucket[0];
        foreach (ref var counter in bucket)
        {
            if (counter.Hash == hash && counter.Key == key && counter.Command == command)
            {
                return ref counter;
            }

            if (counter.Rank < lowest.Rank)
            {
                lowest = ref counter;
            }
        }

        lowest = new Counter(hash, Key.From(key.Span.ToArray()), command, lowest.Rank, Requests: 0, Samples: 0);
        return ref lowest;
    }

    private record struct Counter(int Hash, Key Key, string Command, long Rank, long Requests, long Samples);
}
