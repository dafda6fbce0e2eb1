namespace Toystore.Cli.Transfer;

/// <summary>
/// Repeats a request that has failed for the moment, with the waits of a <see cref="Backoff"/>, and counts that in the tally.
/// </summary>
internal sealed class Retries(Backoff backoff, TimeProvider time, Tally tally)
{
    /// <summary>Returns the first outcome for which no retry may help, or the last one when the time is up.</summary>
    public async Task<T> RunAsync<T>(Func<ValueTask<T>> request, Func<T, bool> mayHelp, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        for (var tries = 1; ; tries++)
        {
            var outcome = await request();
            if (!mayHelp(outcome) || backoff.Next(tries, time.GetElapsedTime(begun)) is not { } wait)
            {
                return outcome;
            }

            tally.Retried();
            await Task.Delay(wait, time, cancellationToken);
        }
    }
}
