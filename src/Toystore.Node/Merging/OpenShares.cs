using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Merging;

/// <summary>This node's shares of counters, as it has last written them. Safe to call from any thread.</summary>
/// <param name="random">The source of the shares' ids.</param>
/// <param name="shareTime">The time for which this node adds to one share.</param>
internal sealed class OpenShares(NodeRandom random, TimeSpan shareTime)
{
    /// <summary>The largest total of a share, so that no number of shares overflows.</summary>
    public const decimal ShareMax = 1e24M;

    private const int CountMax = 100_000;

    private readonly Dictionary<Key, CounterShare> _open = []; // guards itself

    /// <summary>
    /// Returns a share with an amount added. A share goes on only from exactly what this node wrote last. If that is not in the counter,
    /// it was reset, refused or not found, and a new share begins.
    /// </summary>
    public CounterShare Next(Key key, MergingCounter counter, decimal amount, DateTimeOffset now)
    {
        lock (_open)
        {
            var goesOn = _open.TryGetValue(key, out var open) && open.EndsAt > UnixTime.From(now) && Math.Abs(open.Total) < ShareMax;
            var last = counter.Shares.FirstOrDefault(
                share => goesOn && (share.Id, share.Count) == (open.Id, open.Count),
                new CounterShare(random.Next(), UnixTime.From(now + shareTime), 0, 0)
            );
            if (_open.Count >= CountMax)
            {
                _open.Clear();
            }

            return _open[Key.From(key.Span.ToArray())] = last with { Count = last.Count + 1, Total = last.Total + amount };
        }
    }
}
