namespace Toystore.EndToEnd.Processes;

/// <summary>
/// Waits for what another process does. The limit is there to give up some day; no test depends on how long anything takes.
/// </summary>
internal static class Polling
{
    /// <summary>Far longer than anything takes, also on a slow and busy machine.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    // A look may ask every node. So the pause is a tenth of the wait so far, and leaves the processors to what is waited for.
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(300);

    /// <summary>Looks until it holds.</summary>
    public static async Task UntilAsync(
        string what,
        Func<ValueTask<bool>> holds,
        CancellationToken cancellationToken,
        TimeSpan? limit = null
    )
    {
        var most = limit ?? Limit;
        var begun = TimeProvider.System.GetTimestamp();
        while (!await holds())
        {
            var waited = TimeProvider.System.GetElapsedTime(begun);
            Assert.True(waited < most, $"Gave up after {most.TotalSeconds:0} s of waiting until {what}.");
            await Task.Delay(new TimeSpan(Math.Clamp(waited.Ticks / 10, ShortestPause.Ticks, LongestPause.Ticks)), cancellationToken);
        }
    }

    /// <summary>Looks until it holds.</summary>
    public static Task UntilAsync(string what, Func<bool> holds, CancellationToken cancellationToken) =>
        UntilAsync(what, () => new ValueTask<bool>(holds()), cancellationToken);
}
