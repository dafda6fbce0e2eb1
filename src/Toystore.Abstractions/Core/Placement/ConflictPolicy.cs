namespace Toystore.Core.Placement;

/// <summary>The treatment of conflicts: of writes that were made without knowledge of each other.</summary>
public enum ConflictPolicy : byte
{
    /// <summary>All values are kept, until a client that has seen them writes.</summary>
    Siblings = 0,

    /// <summary>The value with the highest dot is returned: the latest, as far as clocks can tell.</summary>
    LastWriteWins = 1,

    /// <summary>
    /// A write without a context replaces every value that was acknowledged before it began. Writes on both sides of a partition are
    /// all kept, as with <see cref="Siblings"/>.
    /// </summary>
    Replace = 2,

    /// <summary>
    /// As <see cref="LastWriteWins"/>, but increments are also done without a strict quorum, and added up afterwards. For prefixes only,
    /// not for single requests.
    /// </summary>
    Counters = 3,
}

/// <summary>The names by which users choose a <see cref="ConflictPolicy"/>.</summary>
internal static class PolicyNames
{
    /// <summary>Returns the name of a policy for users: <c>siblings</c>, <c>lww</c>, <c>replace</c> or <c>counters</c>.</summary>
    public static string Of(ConflictPolicy policy) =>
        policy switch
        {
            ConflictPolicy.Siblings => "siblings",
            ConflictPolicy.LastWriteWins => "lww",
            ConflictPolicy.Replace => "replace",
            ConflictPolicy.Counters => "counters",
            _ => throw new ArgumentOutOfRangeException(nameof(policy), policy, "No such policy."),
        };

    /// <summary>Finds the policy with this name; null if there is none.</summary>
    public static ConflictPolicy? Find(string? name) =>
        name switch
        {
            "siblings" => ConflictPolicy.Siblings,
            "lww" => ConflictPolicy.LastWriteWins,
            "replace" => ConflictPolicy.Replace,
            "counters" => ConflictPolicy.Counters,
            _ => null,
        };
}
