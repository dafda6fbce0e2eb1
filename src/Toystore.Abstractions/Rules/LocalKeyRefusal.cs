namespace Toystore;

/// <summary>The error for a request that needs a global key, and has a local one (regions.md, rules 5 and 6).</summary>
internal static class LocalKeyRefusal
{
    private const string Start = "The key has the local prefix ";

    /// <summary>Returns the message for a key with a prefix.</summary>
    public static string For(string prefix) =>
        $"{Start}'{prefix}', so it can only be read, set and deleted. Atomic operations, conditions, changes of expiry, collections, "
        + $"transactions and scripts need a global key: use another prefix, or make this one global (`toystore region local {prefix} --remove`).";

    /// <summary>True for such a message. Its text is all that reaches a client through every protocol.</summary>
    public static bool Is(string? message) => message?.StartsWith(Start, StringComparison.Ordinal) == true;
}
