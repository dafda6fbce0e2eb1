namespace Toystore.Commands;

/// <summary>
/// The keys in which a blocking request waits for elements. Requests that write and have the same <see cref="Group"/> and
/// <see cref="ClaimsAfterMs"/> compete for the elements of a key: if one of them finds nothing there, so would the others.
/// </summary>
/// <param name="Keys">The indexes of the keys; none if the request is sure to have a reply at once.</param>
/// <param name="Group">The name of the consumer group, as Latin-1 text; null for lists and sorted sets.</param>
/// <param name="ClaimsAfterMs">The idle time from which a consumer takes pending entries too; null if it does not.</param>
internal sealed record Awaited(IEnumerable<int> Keys, string? Group = null, long? ClaimsAfterMs = null);
