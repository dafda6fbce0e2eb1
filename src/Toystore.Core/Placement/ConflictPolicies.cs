using System.Text;

namespace Toystore.Core.Placement;

/// <summary>
/// The conflict policies of all keys. The longest prefix that matches a key decides; without a match, the policy is
/// <see cref="ConflictPolicy.Siblings"/>. A new cluster has a rule for the empty prefix, which matches every key. Immutable.
/// </summary>
internal sealed class ConflictPolicies
{
    /// <summary>The most rules that a cluster may have, besides the one for the empty prefix.</summary>
    public const int RulesMax = 256;

    private readonly PolicyRule[] _rules;
    private readonly PolicyRule[] _longestFirst;

    /// <summary>Creates the policies from rules in any order, no two for the same prefix.</summary>
    internal ConflictPolicies(IEnumerable<PolicyRule> rules)
    {
        _rules = [.. rules];
        Array.Sort(_rules, static (left, right) => left.Prefix.Span.SequenceCompareTo(right.Prefix.Span));
        _longestFirst = [.. _rules.OrderByDescending(rule => rule.Prefix.Length)];
    }

    /// <summary>The cluster level that these rules need.</summary>
    public int Level =>
        Array.Exists(_rules, rule => rule.Policy == ConflictPolicy.Counters) ? ClusterLevel.OfCollections
        : Array.Exists(_rules, rule => rule.Policy == ConflictPolicy.Replace) ? ClusterLevel.OfReplacing
        : ClusterLevel.First;

    /// <summary>The rules, ascending by the bytes of their prefix.</summary>
    public ReadOnlySpan<PolicyRule> Rules => _rules;

    /// <summary>Returns a sentence for each local prefix that has counters (regions.md, rule 5).</summary>
    public IEnumerable<string> ConflictsWith(RegionLayout regions) =>
        from prefix in regions.LocalPrefixes
        where HasCountersUnder(Encoding.UTF8.GetBytes(prefix))
        select $"Keys under the local prefix \"{prefix}\" cannot have the policy counters: increments need global keys. Choose prefixes that do not overlap.";

    /// <summary>Returns the policy of a key, by its name in any database. Allocates nothing; checks each rule at most once.</summary>
    public ConflictPolicy For(Key key)
    {
        foreach (ref readonly var rule in _longestFirst.AsSpan())
        {
            if (Databases.NameOf(key.Span).StartsWith(rule.Prefix.Span))
            {
                return rule.Policy;
            }
        }

        return ConflictPolicy.Siblings;
    }

    /// <summary>Returns these policies with a rule for the empty prefix, unless they have one.</summary>
    internal ConflictPolicies OrElse(ConflictPolicy policy) =>
        _rules is [{ Prefix.IsEmpty: true }, ..] ? this : new([.. _rules, new PolicyRule("", policy)]);

    /// <summary>
    /// Returns the policies of a cluster that adopts these from its nodes' options. Options without any rule change nothing, and the
    /// cluster's rule for the empty prefix stays unless the options have their own.
    /// </summary>
    internal ConflictPolicies Over(ConflictPolicies inForce) =>
        _rules.Length == 0 ? inForce
        : inForce._rules is [{ Prefix.IsEmpty: true } others, ..] ? OrElse(others.Policy)
        : this;

    /// <summary>True if any key with a prefix is a counter that merges.</summary>
    private bool HasCountersUnder(byte[] prefix) =>
        (Key.TryCreate(prefix, out var shortest) && For(shortest) == ConflictPolicy.Counters)
        || Array.Exists(_rules, rule => rule.Policy == ConflictPolicy.Counters && rule.Prefix.Span.StartsWith(prefix));
}
