namespace Toystore.Commands;

/// <summary>The arguments of <c>SCAN</c>.</summary>
/// <param name="Cursor">The position at which the page begins.</param>
/// <param name="Pattern">The pattern of the names.</param>
/// <param name="Count">The size of the page, at least 1.</param>
/// <param name="Type">The type of the keys, in lower case; null for any.</param>
internal readonly record struct ScanOptions(ScanCursor Cursor, ReadOnlyMemory<byte> Pattern, long Count, string? Type)
{
    /// <summary>Reads the arguments of a request.</summary>
    /// <exception cref="CommandException">They are invalid.</exception>
    public static ScanOptions Read(Words request)
    {
        var options = new ScanOptions(ScanCursor.Parse(request.Word(1)), KeyFilter.Any, Count: 10, Type: null);
        for (var index = 2; index < request.Count; index += 2)
        {
            var value = index + 1 < request.Count ? index + 1 : throw new CommandException(Errors.Syntax);
            options =
                request.Is(index, "MATCH"u8) ? options with { Pattern = request[value].IsEmpty ? KeyFilter.Any : request[value] }
                : request.Is(index, "TYPE"u8) ? options with { Type = request.Text(value).ToLowerInvariant() }
                : request.Is(index, "COUNT"u8) && request.Integer(value) is > 0 and var count ? options with { Count = count }
                : throw new CommandException(Errors.Syntax);
        }

        return options;
    }
}
