using Spectre.Console;

namespace Toystore.Cli;

/// <summary>Builds the usual table of the verbs: a rounded border, and plain text in the cells.</summary>
internal static class TextTable
{
    /// <summary>Returns a table with a line for each row. The cells are not read as markup.</summary>
    public static Table Of<T>(string[] columns, IEnumerable<T> rows, Func<T, string[]> cellsOf)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns(columns);
        foreach (var row in rows)
        {
            table.AddRow(cellsOf(row).Select(static cell => new Text(cell)));
        }

        return table;
    }
}
