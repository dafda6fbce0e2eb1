namespace Toystore.Tests.Model.Log.Positions;

/// <summary>The owners of a slot (docs/protocols/moves.md). Both sets are the same unless it moves.</summary>
internal sealed record Placement(int Since, Stage Stage, int[] Old, int[] New)
{
    public int[] All { get; } = [.. Old.Union(New)];

    public static Placement Settled(int since, int[] owners) => new(since, Stage.Settled, owners, owners);

    public override string ToString() => $"since {Since} {Stage} {string.Concat(Old)} to {string.Concat(New)}";
}

internal enum Stage
{
    Settled,
    Refilling,
    Switching,
}
