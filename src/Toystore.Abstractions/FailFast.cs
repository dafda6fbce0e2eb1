namespace Toystore;

/// <summary>
/// Marks callers that can do without the store, such as a rate limiter that fails open. A client does not keep their calls waiting for
/// nodes that are down. The mark is ambient, so it passes through an application's wrappers.
/// </summary>
internal static class FailFast
{
    private static readonly AsyncLocal<bool> Mark = new();

    /// <summary>True if the calling code prefers a failure to a wait.</summary>
    public static bool IsActive => Mark.Value;

    /// <summary>Sets the mark until the calling async method returns.</summary>
    public static void Begin() => Mark.Value = true;
}
