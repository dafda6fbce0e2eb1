using System.Collections.Frozen;
using System.Text;

namespace Toystore.Node.Commands;

/// <summary>The table of all commands about keys, by name.</summary>
internal static class StoreCommands
{
    private const int NameBytesMax = 32;

    private static readonly FrozenDictionary<string, StoreCommand> Table = (
        (StoreCommand[])
            [
                .. StringCommands.All,
                .. KeyCommands.All,
                .. HashCommands.All,
                .. SetCommands.All,
                .. ListCommands.All,
                .. SortedSetCommands.All,
                .. GeoCommands.All,
                .. SortCommand.All,
                .. BitCommands.All,
                .. SubsequenceCommand.All,
                .. HyperLogLogCommands.All,
                .. Streams.StreamCommands.All,
                .. Scripts.EvalCommands.All,
                .. NodeCommands.All,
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
}
