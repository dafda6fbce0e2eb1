namespace Toystore;

/// <summary>Cancels tokens on which an application may have registered callbacks.</summary>
internal static class SafeCancellation
{
    /// <summary>Cancels a token, and ignores exceptions from its callbacks. In a timer, they would end the process.</summary>
    public static void CancelSafely(this CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException)
        {
            // All callbacks have run.
        }
    }
}
