using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>
/// The conflict policy of the keys that begin with <see cref="Prefix"/> (0 to 4096 bytes; an empty one matches every key), unless a longer
/// prefix matches. The bytes are not copied: they must not change afterwards.
/// </summary>
internal readonly struct PolicyRule(ReadOnlyMemory<byte> prefix, ConflictPolicy policy) : IEquatable<PolicyRule>
{
    /// <summary>Creates a rule for keys that begin with the UTF-8 bytes of <paramref name="prefix"/>.</summary>
    public PolicyRule(string prefix, ConflictPolicy policy)
        : this(Encoding.UTF8.GetBytes(prefix), policy) { }

    /// <summary>The bytes with which the keys begin.</summary>
    public ReadOnlyMemory<byte> Prefix { get; } = prefix;

    /// <summary>The conflict policy of these keys.</summary>
    public ConflictPolicy Policy { get; } = policy;

    /// <inheritdoc/>
    public bool Equals(PolicyRule other) => Policy == other.Policy && Prefix.Span.SequenceEqual(other.Prefix.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is PolicyRule other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Fnv1a.Hash(Prefix.Span) ^ (int)Policy;

    /// <inheritdoc/>
    public override string ToString() => $"{Encoding.UTF8.GetString(Prefix.Span)}*: {Policy}";

    /// <summary>True if both prefix and policy are the same.</summary>
    public static bool operator ==(PolicyRule left, PolicyRule right) => left.Equals(right);

    /// <summary>True if prefix or policy differ.</summary>
    public static bool operator !=(PolicyRule left, PolicyRule right) => !left.Equals(right);
}
