namespace Toystore.Cli.Moving;

/// <summary>
/// The wait before each retry: 50 ms at first, doubled each time up to 2 s, of which a random part between half and all is used. No wait
/// ends after the time for retries is over.
/// </summary>
internal sealed class Backoff(TimeSpan retryFor, Random random)
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the wait after try number <paramref name="tries"/> (from 1) has failed, <paramref name="elapsed"/> after the first one
    /// began; null to give up.
    /// </summary>
    public TimeSpan? Next(int tries, TimeSpan elapsed)
    {
        var full = Math.Min(Longest.TotalMilliseconds, First.TotalMilliseconds * Math.Pow(2, Math.Min(tries - 1, 16)));
        double chance;
        lock (random) // guards the generator: the transfers in flight share it
        {
            chance = random.NextDouble();
        }

        var wait = TimeSpan.FromMilliseconds(full * (0.5 + (chance / 2)));
        return elapsed + wait <= retryFor ? wait : null;
    }
}
