namespace Toystore.Node.Running;

/// <summary>The place of a waiting pop among those of all nodes that wait for a key.</summary>
/// <param name="Poller">The random id under which its node polls for the key.</param>
/// <param name="Ticket">The time at which the pop came to its node, in ticks. A poll has 0 if no pop waits.</param>
internal sealed record PlaceInLine(long Poller, long Ticket);
