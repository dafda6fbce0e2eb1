namespace Toystore.Cli.Top;

/// <summary>Draws figures as a line of small bars, the latest at the right: <c>▁▂▄█▃</c>.</summary>
internal static class Sparkline
{
    private const string Bars = "▁▂▃▄▅▆▇█";

    /// <summary>
    /// Returns the last figures, as many as fit into <paramref name="width"/>. <paramref name="most"/> is the value of the highest bar.
    /// Missing figures are blanks at the left.
    /// </summary>
    public static string Of(IReadOnlyList<double> figures, double most, int width) =>
        string.Concat(
                figures
                    .TakeLast(width)
                    .Select(figure =>
                        Bars[most > 0 ? Math.Clamp((int)Math.Ceiling(figure / most * Bars.Length) - 1, 0, Bars.Length - 1) : 0]
                    )
            )
            .PadLeft(width);
}
