using System.Collections.Frozen;
using System.Text;

namespace Toystore.Commands;

/// <summary>The table of all commands about keys, by name.</summary>
internal static class StoreCommands
{
    private const int NameBytesMax = 32;

    private static readonly FrozenDictionary<string, StoreCommand> Table = (
        (StoreCommand[])
            [
                .. In("string", StringCommands.All),
                .. In("string", ConditionalCommands.All),
                .. KeyCommands.All,
                .. DatabaseCommands.All,
                .. ListingCommands.All,
                .. ObjectCommands.All,
                .. Rdb.DumpCommands.All,
                .. In("hash", [.. HashCommands.All, .. FieldExpiryCommands.All]),
                .. In("set", SetCommands.All),
                .. In("list", ListCommands.All),
                .. In("sorted-set", SortedSetCommands.All),
                .. In("geo", GeoCommands.All),
                .. SortCommand.All,
                .. In("bitmap", BitCommands.All),
                .. In("string", SubsequenceCommand.All),
                .. In("hyperloglog", HyperLogLogCommands.All),
                .. In("stream", Streams.StreamCommands.All),
                .. In("scripting", Scripts.EvalCommands.All),
                .. NodeCommands.All,
                .. ElementCommands.All,
                .. AllOrNothing.All,
            ]
    ).ToFrozenDictionary(command => command.Name, StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenDictionary<string, StoreCommand>.AlternateLookup<ReadOnlySpan<char>> ByName = Table.GetAlternateLookup<
        ReadOnlySpan<char>
    >();

    /// <summary>All commands, in no particular order.</summary>
    public static IEnumerable<StoreCommand> All => Table.Values;

    /// <summary>Returns the command with this name; null if there is none.</summary>
    public static StoreCommand? Find(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[NameBytesMax];
        return name.Length <= NameBytesMax && ByName.TryGetValue(text[..Encoding.Latin1.GetChars(name, text)], out var command)
            ? command
            : null;
    }

    private static IEnumerable<StoreCommand> In(string group, IEnumerable<StoreCommand> commands) =>
        commands.Select(command => command with { Group = group });
}
