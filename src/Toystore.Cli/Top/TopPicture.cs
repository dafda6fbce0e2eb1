using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Toystore.Cli.Top;

/// <summary>
/// Draws the cluster at work so that it fits on a screen: a summary, the moves of data, the totals, and a line for each node.
/// </summary>
internal static class TopPicture
{
    private const int Gap = 2;
    private const int TrendLeast = 12;
    private const int TrendMost = 60;

    /// <param name="seen">The answers to draw, with a status.</param>
    /// <param name="before">The status drawn before; null the first time.</param>
    /// <param name="width">The width of the screen in columns.</param>
    public static IRenderable Of(TopSeen seen, ClusterStatus? before, int width)
    {
        var status = seen.Status.Status!;
        var rows = status
            .Members.Select(member =>
                TopRow.Of(
                    member,
                    before?.Members.FirstOrDefault(each => each.Id == member.Id)?.Node,
                    seen.History?.Members.FirstOrDefault(each => each.Id == member.Id),
                    seen.Moves?.Members.FirstOrDefault(each => each.Id == member.Id)
                )
            )
            .ToList();
        var parts = new List<IRenderable> { new Text(status.Summary, new Style(status.Healthy ? Color.Green : Color.Yellow)) };
        if (seen.Moves is { Settled: false } moves)
        {
            parts.Add(new Text(moves.Summary, new Style(Color.Aqua)));
        }

        parts.AddRange([new Text(Totals(rows)), new Text(""), TableOf(rows, width)]);
        return new Rows(parts);
    }

    private static string Totals(List<TopRow> rows) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Rate(Sum(rows, row => row.Reads))} reads/s, {Rate(Sum(rows, row => row.Writes))} writes/s, {Rate(Sum(rows, row => row.Failures))} failed/s; {Figures.Bytes(rows.Sum(row => row.Node?.BytesUsed ?? 0))} stored"
        );

    // Returns null if no node's figure is known, as in the first seconds of a cluster.
    private static double? Sum(List<TopRow> rows, Func<TopRow, double?> figure) =>
        rows.TrueForAll(row => figure(row) is null) ? null : rows.Sum(figure);

    // Returns the columns in the order shown. Where there is no room, those with the highest rank are left out first.
    private static List<Column> Columns(List<TopRow> rows) =>
        [
            new("node", 0, row => row.Id),
            new("state", 1, row => row.State),
            new("reads/s", 2, row => Rate(row.Reads)),
            new("writes/s", 3, row => Rate(row.Writes)),
            new("failed/s", 5, row => Rate(row.Failures)),
            new("p50 ms", 9, row => Milliseconds(row.Last?.MedianSeconds)),
            new("p99 ms", 4, row => Milliseconds(row.Last?.P99Seconds)),
            new("cpu", 6, row => row.Processor is { } cores ? string.Create(CultureInfo.InvariantCulture, $"{cores * 100:0}%") : "-"),
            new("memory", 11, row => Bytes(row.Node?.ResidentBytes)),
            new("stored", 12, row => Bytes(row.Node?.BytesUsed)),
            new("free", 10, row => Bytes(row.Node?.BytesFree)),
            new("hints", rows.Exists(row => row.Hints > 0) ? 7 : 13, row => row.Hints is { } hints ? Figures.Count(hints) : "-"),
            new("moving", rows.Exists(row => row.Moving > 0) ? 8 : 14, row => row.Moving is { } moving ? Figures.Count(moving) : "-"),
        ];

    private static Table TableOf(List<TopRow> rows, int width)
    {
        var columns = Columns(rows);
        while (Taken() + TrendLeast > width && columns.Count > 2)
        {
            columns.Remove(columns.MaxBy(column => column.Rank)!);
        }

        var trend = Math.Clamp(width - Taken(), TrendLeast, TrendMost);
        var most = rows.SelectMany(row => row.Trend.TakeLast(trend)).DefaultIfEmpty().Max();
        var table = new Table().Border(TableBorder.None);
        foreach (var column in columns)
        {
            table.AddColumn(
                new TableColumn(new Text(column.Head, new Style(Color.Grey)))
                {
                    Padding = new Padding(0, 0, Gap, 0),
                    NoWrap = true,
                    Alignment = column.Rank <= 1 ? Justify.Left : Justify.Right,
                }
            );
        }

        table.AddColumn(
            new TableColumn(new Text($"{"requests".PadLeft(trend)}", new Style(Color.Grey))) { Padding = new Padding(0), NoWrap = true }
        );
        foreach (var row in rows)
        {
            var style = row.State switch
            {
                "up" => Style.Plain,
                "problem" or "suspect" => new Style(Color.Yellow),
                _ => new Style(Color.Red),
            };
            table.AddRow([
                .. columns.Select(column => new Text(column.Text(row), column.Rank <= 1 ? style : Style.Plain)),
                new Text(Sparkline.Of(row.Trend, most, trend), new Style(Color.Green)),
            ]);
        }

        return table;

        int Taken() => columns.Sum(column => rows.Select(column.Text).Append(column.Head).Max(text => text.Length) + Gap);
    }

    private static string Rate(double? each) =>
        each is not { } rate ? "-"
        : rate is > 0 and < 10 ? rate.ToString("0.0", CultureInfo.InvariantCulture)
        : Figures.Count(rate);

    private static string Milliseconds(double? seconds) =>
        seconds is not > 0
            ? "-"
            : (seconds.Value * 1000).ToString(
                seconds < 0.01 ? "0.00"
                    : seconds < 0.1 ? "0.0"
                    : "#,##0",
                CultureInfo.InvariantCulture
            );

    private static string Bytes(long? bytes) => bytes is { } number ? Figures.Bytes(number) : "-";

    private sealed record Column(string Head, int Rank, Func<TopRow, string> Text);
}
