namespace Toystore.Node.Clients;

/// <summary>A blocked client that sends nothing more. It may have closed only its sending side, and still read its reply.</summary>
/// <param name="SilentFor">The time since it stopped sending.</param>
/// <param name="IsGone">True if it is known to read nothing more either.</param>
/// <param name="FollowsOwnWrite">True if an earlier command of its pipeline may have changed the keys in that time.</param>
internal readonly record struct ClosedClient(TimeSpan SilentFor, bool IsGone = false, bool FollowsOwnWrite = false);
