using Toystore.Core.Healing;

namespace Toystore;

/// <summary>The numbers of keys in a cluster.</summary>
/// <param name="ByDatabase">The count of each database.</param>
/// <param name="HasExpiries">True if the keys with an expiry were counted too.</param>
internal sealed record KeyCounts(IReadOnlyList<DatabaseCount> ByDatabase, bool HasExpiries);
