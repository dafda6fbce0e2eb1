namespace Toystore.Cli.Moving;

/// <summary>The bounds on what an import holds in memory. Each is checked before the memory is allocated.</summary>
internal static class ReadLimits
{
    /// <summary>The size of the largest value that a cluster can be set up to take, in bytes.</summary>
    public const int ValueBytesMax = 64 << 20;

    /// <summary>
    /// The size of the largest piece of a file that is parsed at once, in bytes: an eighth of the heap, since parsing and sending copy it
    /// several times, and 1 GiB at most.
    /// </summary>
    public static readonly int PieceBytesMax = (int)Math.Min(1 << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>The reason for a key whose value is larger than <see cref="ValueBytesMax"/>.</summary>
    public static readonly string ValueTooLarge = $"The value has more than {ValueBytesMax >> 20} MiB, which no cluster accepts.";
}
