namespace Toystore.Core.Logs;

/// <summary>The name of a log; by default the main one. Any other is named after the topology that began it, so no name returns.</summary>
internal readonly record struct LogId(ulong Value)
{
    private const int IndexBits = 16;

    /// <summary>The log that every cluster has.</summary>
    public static LogId Main => default;

    /// <summary>True for <see cref="Main"/>.</summary>
    public bool IsMain => Value == 0;

    /// <summary>The number of the topology that began the log.</summary>
    public ulong Since => Value >> IndexBits;

    /// <summary>Returns the name of one of the logs that a topology begins.</summary>
    public static LogId Of(ulong since, int index) => new((since << IndexBits) | (uint)index);

    /// <inheritdoc/>
    public override string ToString() => IsMain ? "main" : FormattableString.Invariant($"{Since}.{(ushort)Value}");
}
