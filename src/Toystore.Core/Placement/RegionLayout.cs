using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>A data centre with its own owners of every slot (docs/protocols/regions.md).</summary>
/// <param name="Name">The name: 1 to 64 ASCII letters, digits, <c>-</c>, <c>.</c> and <c>_</c>.</param>
/// <param name="IsWitness">True if the region only breaks ties: it has one owner of each slot instead of three, and no clients.</param>
internal sealed record Region(string Name, bool IsWitness = false)
{
    /// <summary>True if the region is being removed. It disappears with its last member.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>The number of owners that each slot has in the region, if it has enough members.</summary>
    public int Copies => IsWitness ? 1 : Quorums.Default.Copies;
}

/// <summary>The regions of a cluster, the ones that vote, and the prefixes of local keys. Immutable.</summary>
internal sealed class RegionLayout
{
    /// <summary>The most regions of a cluster.</summary>
    public const int RegionsMax = 5;

    /// <summary>The most regions that vote.</summary>
    public const int VotingMax = 3;

    /// <summary>The most local prefixes.</summary>
    public const int PrefixesMax = 64;

    /// <summary>The longest local prefix, in bytes of UTF-8.</summary>
    public const int PrefixBytesMax = 256;

    /// <summary>The layout of a cluster without regions and local prefixes.</summary>
    public static readonly RegionLayout None = new([], [], []);

    private const int Witness = 1;
    private const int Leaving = 2;

    private readonly byte[][] _prefixes;

    /// <summary>
    /// Creates a layout, which is checked when it becomes part of a topology. Only the order of the voting regions matters.
    /// </summary>
    public RegionLayout(IEnumerable<Region> regions, IEnumerable<string> voting, IEnumerable<string> localPrefixes)
    {
        All = [.. regions.OrderBy(static region => region.Name, StringComparer.Ordinal)];
        Voting = [.. voting];
        LocalPrefixes = [.. localPrefixes.Distinct().Order(StringComparer.Ordinal)];
        _prefixes = [.. LocalPrefixes.Select(Encoding.UTF8.GetBytes)];
        IsEmpty = All.Count == 0 && Voting.Count == 0;
    }

    /// <summary>The regions, ascending by name.</summary>
    public IReadOnlyList<Region> All { get; }

    /// <summary>The names of the regions that should vote, the home first. After a change, each slot follows when it has moved.</summary>
    public IReadOnlyList<string> Voting { get; }

    /// <summary>
    /// The prefixes of the keys that are read and written in the client's region, ascending. They apply to all databases.
    /// </summary>
    public IReadOnlyList<string> LocalPrefixes { get; }

    /// <summary>True if the cluster has no regions. It may have local prefixes all the same.</summary>
    public bool IsEmpty { get; }

    /// <summary>True if any prefix is local.</summary>
    public bool HasLocalKeys => _prefixes.Length > 0;

    /// <summary>True if there are neither regions nor local prefixes.</summary>
    public bool IsNone => IsEmpty && !HasLocalKeys;

    /// <summary>The name of the region with the log's leader; null without regions.</summary>
    public string? Home => Voting.Count > 0 ? Voting[0] : null;

    /// <summary>Returns the region with a name; null if there is none.</summary>
    public Region? Find(string? name) => All.FirstOrDefault(region => region.Name == name);

    /// <summary>Returns the number of a slot's voters that a region has. Two regions have two each, so every quorum spans both.</summary>
    public int VotersIn(string region) =>
        !Voting.Contains(region)
            ? 0
            : Voting.Count switch
            {
                1 => 3,
                2 => 2,
                _ => 1,
            };

    /// <summary>Returns the prefix that makes a key local; null if the key is global. Allocates nothing.</summary>
    public string? LocalPrefixOf(ReadOnlySpan<byte> key)
    {
        for (var index = 0; index < _prefixes.Length; index++)
        {
            if (Databases.NameOf(key).StartsWith(_prefixes[index]))
            {
                return LocalPrefixes[index];
            }
        }

        return null;
    }

    /// <summary>True if a local prefix begins with a prefix of keys, in whichever database.</summary>
    public bool HasLocalPrefixWithin(ReadOnlySpan<byte> prefix)
    {
        var name = prefix[Databases.PrefixOf(Databases.OfPrefix(prefix)).Length..];
        foreach (var local in _prefixes)
        {
            if (local.AsSpan().StartsWith(name))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the prefix of the first local key among some keys; null if all are global.</summary>
    public string? LocalPrefixAmong(ReadOnlySpan<Key> keys)
    {
        foreach (var key in HasLocalKeys ? keys : [])
        {
            if (LocalPrefixOf(key.Span) is { } prefix)
            {
                return prefix;
            }
        }

        return null;
    }

    /// <summary>True if another layout has the same regions, voting regions and prefixes.</summary>
    public bool IsSameAs(RegionLayout other) =>
        All.SequenceEqual(other.All) && Voting.SequenceEqual(other.Voting) && LocalPrefixes.SequenceEqual(other.LocalPrefixes);

    /// <summary>Returns the layout without the leaving regions that have no member left.</summary>
    internal RegionLayout WithoutDeserted(Member[] members) =>
        new(All.Where(region => !region.IsLeaving || members.Any(member => member.Region == region.Name)), Voting, LocalPrefixes);

    internal void Write(ByteWriter writer)
    {
        writer.Count(All.Count);
        foreach (var region in All)
        {
            writer.Ascii(region.Name);
            writer.U8((byte)((region.IsWitness ? Witness : 0) | (region.IsLeaving ? Leaving : 0)));
        }

        writer.Count(Voting.Count);
        foreach (var name in Voting)
        {
            writer.Ascii(name);
        }

        writer.Count(_prefixes.Length);
        foreach (var prefix in _prefixes)
        {
            writer.Count(prefix.Length);
            writer.Bytes(prefix);
        }
    }

    internal static RegionLayout Read(ref ByteReader reader)
    {
        var regions = new Region[reader.Count(1, RegionsMax)];
        for (var index = 0; index < regions.Length; index++)
        {
            var name = reader.Ascii();
            var flags = reader.U8();
            regions[index] = new Region(name, (flags & Witness) != 0) { IsLeaving = (flags & Leaving) != 0 };
        }

        var voting = new string[reader.Count(1, VotingMax)];
        for (var index = 0; index < voting.Length; index++)
        {
            voting[index] = reader.Ascii();
        }

        var prefixes = new string[reader.Count(1, PrefixesMax)];
        for (var index = 0; index < prefixes.Length; index++)
        {
            prefixes[index] = Encoding.UTF8.GetString(reader.Take(reader.Count(1)));
        }

        return new RegionLayout(regions, voting, prefixes);
    }
}
