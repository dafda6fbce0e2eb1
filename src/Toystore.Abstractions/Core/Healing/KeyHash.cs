using System.Globalization;

namespace Toystore.Core.Healing;

/// <summary>
/// 64 well-mixed bits of a key: XXH3-64 of its bytes. The store orders the keys of a slot by them. The upper bits select the key's leaf in
/// the slot's tree, so a leaf is one range of the store.
/// </summary>
internal readonly record struct KeyHash(ulong Value) : IComparable<KeyHash>
{
    /// <summary>Returns the key's leaf in a tree of 2^<paramref name="depth"/> leaves, depth 0..<c>TreeShape.DepthMax</c>.</summary>
    public int Leaf(int depth) => (int)(Value >> 32 >> (32 - depth));

    /// <summary>The upper half, which nearly always identifies a key within its slot.</summary>
    public KeyPrefix Prefix => new((uint)(Value >> 32));

    /// <inheritdoc/>
    public int CompareTo(KeyHash other) => Value.CompareTo(other.Value);

    /// <summary>Returns 16 hexadecimal digits.</summary>
    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);
}

/// <summary>The keys of a slot whose hash begins with these 32 bits: nearly always only one.</summary>
internal readonly record struct KeyPrefix(uint Value) : IComparable<KeyPrefix>
{
    /// <summary>The lowest hash that begins with these bits.</summary>
    public KeyHash First => new((ulong)Value << 32);

    /// <summary>The highest hash that begins with these bits.</summary>
    public KeyHash Last => new(((ulong)Value << 32) | uint.MaxValue);

    /// <inheritdoc/>
    public int CompareTo(KeyPrefix other) => Value.CompareTo(other.Value);

    /// <summary>Returns 8 hexadecimal digits.</summary>
    public override string ToString() => Value.ToString("x8", CultureInfo.InvariantCulture);
}
