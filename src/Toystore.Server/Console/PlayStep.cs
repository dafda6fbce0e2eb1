namespace Toystore.Server.Console;

/// <summary>A situation in a local cluster, described on the page Play, with a link to its explanation.</summary>
/// <param name="Sentence">The description: what happens, and what to try next.</param>
/// <param name="Link">The text of the link.</param>
/// <param name="Page">The page of the documentation that explains the situation.</param>
internal sealed record PlayStep(string Sentence, string Link, string Page)
{
    public static readonly PlayStep Whole = new(
        "All nodes reach each other: you can write through one and read through any other. Write something, then cut the line.",
        "Guarantees",
        "docs/guarantees"
    );
    public static readonly PlayStep Cut = new(
        "The network is partitioned. Probes across the cut fail, and each side soon declares the other dead.",
        "Failure detection",
        "docs/protocols/swim"
    );
    public static readonly PlayStep Apart = new(
        "Both sides keep working with the nodes that they can reach. Write a different value on each, then heal the line.",
        "Why both sides can write",
        "docs/http#when-owners-are-away"
    );
    public static readonly PlayStep Outnumbered = new(
        "One side has too few nodes for a write. It refuses writes, because it has nobody to stand in. Try it, then click Heal.",
        "What works in a partition",
        "docs/partitions"
    );
    public static readonly PlayStep Waiting = new(
        "A write is waiting for its copies. It may already be read on its side, but it is not confirmed yet.",
        "When owners are away",
        "docs/http#when-owners-are-away"
    );
    public static readonly PlayStep Differing = new(
        "Each side has its own value, and keeps hints for the writes that the other side missed. Heal the line.",
        "Hints",
        "docs/operations#when-a-node-is-away"
    );
    public static readonly PlayStep Healing = new(
        "The sides reconnect and deliver their hints.",
        "Automatic repair",
        "docs/operations#what-heals-by-itself"
    );
    public static readonly PlayStep Away = new(
        "A node does not answer: it was killed or paused. The others continue without it, and keep hints for the writes that it misses. Heal brings it back.",
        "When a node is down",
        "docs/operations#when-a-node-is-away"
    );
    public static readonly PlayStep Siblings = new(
        "Neither writer had seen the other's value, so both are kept as siblings. Write a value that replaces them.",
        "How conflicts are detected",
        "docs/http#the-context-what-you-have-seen"
    );
    public static readonly PlayStep Leader = new(
        "One node leads the log: it runs the commands, and a majority of the voters stores each write. If it is cut off, another takes over.",
        "The log",
        "docs/protocols/log"
    );
    public static readonly PlayStep Atomic = new(
        "Counters and locks are atomic, so they need the leader and a majority of the voters. During a partition, the side without that majority refuses them, while plain writes continue.",
        "Atomic operations",
        "docs/guarantees#atomic-operations"
    );
    public static readonly PlayStep Sight = new(
        "Each row shows how one node sees the others, and the hints that it keeps for those that it cannot reach.",
        "Membership",
        "docs/operations#who-is-there"
    );
    public static readonly PlayStep Delete = new(
        "Cut the line, delete on one side, and heal. The other side's copies do not bring the value back, because a delete is a write.",
        "Deletes",
        "docs/decisions/0002-deletes-are-writes"
    );
    public static readonly PlayStep Join = new(
        "A node joins and takes over its share of the data while reads and writes continue.",
        "How data moves",
        "docs/protocols/moves"
    );
    public static readonly PlayStep Loss = new(
        "A node loses its disk. It detects that, and answers \"I do not know\" instead of \"not found\" until the others have refilled it.",
        "A lost disk",
        "docs/operations/troubleshooting#a-lost-disk"
    );
    public static readonly PlayStep Linked = new(
        "Every write reaches all regions. Add an item to the cart, then switch a link off.",
        "Regions",
        "docs/operations/regions"
    );
    public static readonly PlayStep Unlinked = new(
        "A link is down. Each region keeps hints for the writes that the other misses. Add an item on each side, then switch the link on.",
        "What a cut can lose",
        "docs/operations/regions#choose-a-layout"
    );
    public static readonly PlayStep Cart = new(
        "Keys under carts/ are local: each region reads and writes its own copies without waiting for another, and merges what arrives.",
        "Local keys",
        "docs/operations/regions#local-keys"
    );

    /// <summary>All situations that are described.</summary>
    public static IReadOnlyList<PlayStep> All { get; } =
    [
        Whole,
        Cut,
        Apart,
        Outnumbered,
        Waiting,
        Differing,
        Healing,
        Away,
        Siblings,
        Leader,
        Atomic,
        Sight,
        Delete,
        Join,
        Loss,
        Linked,
        Unlinked,
        Cart,
    ];

    /// <summary>Says who leads and who votes. <paramref name="former"/>: the leader before; null if none.</summary>
    public static string SayLeader(LogStatus log, string? former)
    {
        var leading =
            log.Leader is null ? "No node leads now."
            : former is null ? $"{log.Leader} leads."
            : $"{log.Leader} has taken over from {former}.";
        return $"{leading} Voters: {string.Join(", ", log.Voters)}. A write needs {Figures.Count(log.Needed)} of them.";
    }

    /// <summary>Returns the situation that the cluster is in now.</summary>
    /// <param name="sides">The ids of the nodes, grouped by which nodes still reach each other.</param>
    /// <param name="holds">Returns the state of the second node in the view of the first: <c>alive</c>, <c>suspect</c>, <c>dead</c>; null
    /// if unknown.</param>
    /// <param name="read">The values of the key, as read through each node.</param>
    /// <param name="isAway">True if a node does not even answer this page.</param>
    /// <param name="isOutnumbered">True if a side has too few nodes for a write.</param>
    /// <param name="isWriting">True while a write from this page has no outcome.</param>
    public static PlayStep Of(
        IReadOnlyList<IReadOnlyList<string>> sides,
        Func<string, string, string?> holds,
        IReadOnlyCollection<IReadOnlyList<string>> read,
        bool isAway = false,
        bool isOutnumbered = false,
        bool isWriting = false
    )
    {
        var pairs =
            from one in sides
            from other in sides
            where sides.Count == 1 || one != other
            from node in one
            from peer in other
            where node != peer
            select holds(node, peer);
        return (sides.Count > 1, pairs.Any(state => state == "alive"), pairs.Any(state => state is not (null or "alive"))) switch
        {
            (true, true, _) => Cut,
            (true, false, _) when isOutnumbered => Outnumbered,
            (true, false, _) when isWriting => Waiting,
            (true, false, _) => read.All(values => values.Count > 0)
            && read.Select(values => string.Join('\n', values)).Distinct().Count() > 1
                ? Differing
                : Apart,
            (false, _, _) when isAway => isOutnumbered ? Outnumbered : Away,
            (false, _, _) when read.Count > 0 && read.All(values => values.Count > 1) => Siblings,
            (false, _, var isHealing) when isHealing || read.Any(values => values.Count > 1) => Healing,
            _ => Whole,
        };
    }
}
