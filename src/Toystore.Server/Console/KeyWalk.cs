using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Server.Console;

/// <summary>
/// A scan of all keys with a prefix, in parts of bounded size and in the order of the store. That is the order of their hashes, so the
/// first keys are a fair sample of the others, and their number allows an estimate of the total.
/// </summary>
internal sealed class KeyWalk(IToystore store, ReadOnlyMemory<byte> prefix, TimeProvider time)
{
    /// <summary>The number of keys after which a part ends.</summary>
    public const int PartKeys = 20_000;

    private const int PageKeys = 5_000;
    private static readonly TimeSpan PartTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PageTime = TimeSpan.FromSeconds(4); // after half of this time, nodes answer with the keys found so far

    private Key? _after;

    /// <summary>The number of keys seen so far.</summary>
    public long Seen { get; private set; }

    /// <summary>True if all keys were seen.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The reason why the last part ended early, in a sentence; null if it did not.</summary>
    public string? Problem { get; private set; }

    /// <summary>The share of the key space that was scanned, from 0 to 1.</summary>
    public double Share =>
        IsComplete ? 1
        : _after is { } last ? (Slot.Of(last).Index + 0.5) / Slot.Count
        : 0;

    /// <summary>Returns the number of keys in a database, which nodes know without a scan; null if they cannot tell.</summary>
    public static async Task<long?> CountAllAsync(IToystore store, int database, CancellationToken cancellationToken) =>
        await store.ListAsync(
            new ListOptions
            {
                Counts = true,
                Limit = 1,
                Timeout = PageTime,
            },
            cancellationToken
        )
            is ListOutcome.Page page
            ? page.Counts?.ByDatabase[database].Keys
            : null;

    /// <summary>Returns the reason why a listing gave no page, in a sentence.</summary>
    public static string Say(ListOutcome outcome) =>
        outcome switch
        {
            ListOutcome.Unavailable(var detail) => detail,
            ListOutcome.Overloaded => "The node is overloaded. Try again in a moment.",
            ListOutcome.Invalid(var problem) => problem,
            _ => throw new InvalidOperationException($"an unknown outcome: {outcome}"),
        };

    /// <summary>Scans the next part, and passes each page of keys to <paramref name="see"/>.</summary>
    public async Task GoOnAsync(Action<IReadOnlyList<Key>> see, CancellationToken cancellationToken)
    {
        Problem = null;
        var began = time.GetTimestamp();
        var end = Seen + PartKeys;
        while (!IsComplete && Seen < end && time.GetElapsedTime(began) < PartTime)
        {
            var outcome = await store.ListAsync(
                new ListOptions
                {
                    Prefix = prefix,
                    After = _after,
                    Limit = PageKeys,
                    Timeout = PageTime,
                },
                cancellationToken
            );
            if (outcome is not ListOutcome.Page(var keys, var next))
            {
                Problem = Say(outcome);
                return;
            }

            see(keys);
            Seen += keys.Count;
            _after = next;
            IsComplete = next is null;
        }
    }

    /// <summary>
    /// Estimates the total number of keys from the number <paramref name="seen"/> so far; null if those are too few for an estimate.
    /// </summary>
    public long? Guess(long seen)
    {
        const int enough = 100; // gives an error of about a tenth
        if (seen < enough || Share <= 0)
        {
            return null;
        }

        var all = seen / Share;
        var unit = Math.Pow(10, Math.Floor(Math.Log10(all)) - 1); // more than two digits would suggest too much precision
        return Math.Max((long)(Math.Round(all / unit) * unit), seen);
    }

    /// <summary>
    /// Returns the estimate in words: <c>412</c> after a complete scan, otherwise <c>about 6,600</c> or <c>at least 7</c>.
    /// </summary>
    public string Estimate(long seen) =>
        IsComplete ? Figures.Count(seen)
        : Guess(seen) is { } all ? $"about {Figures.Count(all)}"
        : $"at least {Figures.Count(seen)}";
}
