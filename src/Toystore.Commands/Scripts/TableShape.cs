using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The facts from which an encoder decides whether a table is an array.</summary>
/// <param name="Count">The number of entries.</param>
/// <param name="HighestIndex">The highest key, or 0, if all keys are whole numbers from 1 on; null otherwise.</param>
internal readonly record struct TableShape(int Count, double? HighestIndex)
{
    /// <summary>Returns the shape of a table, by looking at all its keys.</summary>
    public static TableShape Of(LuaTable table)
    {
        var count = 0;
        var highest = (double?)0;
        for (var position = 0; table.TryNext(ref position, out var key, out _); count++)
        {
            highest = highest is { } before && key.Number >= 1 && double.IsInteger(key.Number) ? Math.Max(before, key.Number) : null;
        }

        return new TableShape(count, highest);
    }
}
