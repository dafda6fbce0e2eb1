namespace Toystore.Caching;

/// <summary>
/// Thrown if the cluster could not do what a cache asked for. The message says why, and whether it may have been done anyway.
/// </summary>
public sealed class ToystoreCacheException(string message) : Exception(message)
{
    internal static ToystoreCacheException Of(ReadOutcome outcome) =>
        new(
            outcome switch
            {
                ReadOutcome.Unavailable unavailable => $"The cluster could not read the entry. {unavailable.Explanation}",
                ReadOutcome.Overloaded => "The entry could not be read: the cluster is overloaded. Try again in a moment.",
                ReadOutcome.Invalid invalid => $"The cluster refused the read: {invalid.Problem}",
                _ => $"The cluster answered {outcome}.",
            }
        );

    internal static ToystoreCacheException Of(WriteOutcome outcome) =>
        new(
            outcome switch
            {
                WriteOutcome.NotDone notDone => $"The cluster did not write the entry ({notDone.Reason}). {notDone.Detail}",
                WriteOutcome.Unknown unknown => $"The write was not confirmed, so the entry may or may not appear. {unknown.Detail}",
                WriteOutcome.Invalid invalid => $"The cluster refused the write: {invalid.Problem}",
                _ => $"The cluster answered {outcome}.",
            }
        );
}
