using System.Collections.Immutable;

namespace Toystore.Core.Access;

/// <summary>The key that signs the sessions of browsers, so that all members accept them, and store only those that ended early.</summary>
/// <param name="Bytes">The key.</param>
/// <param name="Since">The number of the document that brought it.</param>
/// <param name="IsPrivate">True if all members required TLS when it was drawn, so that it has never travelled in the clear.</param>
internal sealed record SessionKey(ReadOnlyMemory<byte> Bytes, ulong Since, bool IsPrivate)
{
    /// <summary>The largest size of <see cref="LoggedOut"/>. Beyond it the key is replaced, which ends all sessions.</summary>
    public const int LoggedOutMax = 256;

    private static readonly TimeSpan SkewMax = TimeSpan.FromHours(1);

    /// <summary>The sessions that this key has signed, and whose browsers have logged out.</summary>
    public ImmutableSortedSet<SessionId> LoggedOut { get; init; } = [];

    /// <summary>Returns the key with more sessions that are logged out, and without those that have expired by every clock.</summary>
    public SessionKey WithLoggedOut(IEnumerable<SessionId> sessions, DateTimeOffset now) =>
        this with
        {
            LoggedOut = [.. LoggedOut.Union(sessions).Where(session => session.Until + SkewMax > now)],
        };
}
