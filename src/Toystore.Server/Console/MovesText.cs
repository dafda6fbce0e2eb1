namespace Toystore.Server.Console;

/// <summary>The progress of moves in sentences, with figures in the console's format.</summary>
internal static class MovesText
{
    /// <summary>Returns the progress, without the reasons for a delay.</summary>
    public static string Of(MovesReport moves)
    {
        if (moves.Copies == 0)
        {
            return moves.WaitsFor.Aggregate(moves.Summary, static (text, wait) => text.Replace($" {wait}", "", StringComparison.Ordinal));
        }

        var time = moves.Seconds is { } seconds ? $", in about {Figures.Long(seconds)}" : "";
        return $"Slot copies still to make: {Figures.Count(moves.Copies)}, about {Figures.Bytes(moves.Bytes)}{time}. Slots moving now: {Figures.Count(moves.SlotsMoving)}.";
    }
}
