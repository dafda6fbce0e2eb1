namespace Toystore.Cli.Moving;

/// <summary>The counters of an import or export. Many tasks write them; the progress bar and the summary read them.</summary>
/// <param name="unit">The word for what is counted: "key" or "file".</param>
internal sealed class Tally(string unit)
{
    private long _moved;
    private long _bytes;
    private long _retries;
    private long _skipped;

    /// <summary>The number of keys or files that have arrived.</summary>
    public long Moved => Volatile.Read(ref _moved);

    public long Bytes => Volatile.Read(ref _bytes);

    public long Retries => Volatile.Read(ref _retries);

    /// <summary>The number of entries that were passed over on purpose: expired keys, and a directory's links and special files.</summary>
    public long Skipped => Volatile.Read(ref _skipped);

    public void Done(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Increment(ref _moved);
    }

    public void Retried() => Interlocked.Increment(ref _retries);

    public void Skip() => Interlocked.Increment(ref _skipped);

    /// <summary>Returns the beginning of the text beside the progress bar. <paramref name="all"/> is null if it is unknown.</summary>
    public string Progress(long? all, double seconds) =>
        FormattableString.Invariant(
            $"{Moved:N0}{(all is null ? "" : $" of {all:N0}")} {Figures.Plural(all ?? Moved, unit)}, {Figures.Bytes(Bytes)}, {Moved / seconds:N0} {unit}s/s, {Figures.Bytes(Bytes / seconds)}/s, {Retries:N0} retried"
        );

    /// <summary>Returns the beginning of the line that is printed at the end.</summary>
    public string Summary(double seconds) =>
        FormattableString.Invariant(
            $"{Moved} {Figures.Plural(Moved, unit)}, {Figures.Bytes(Bytes)} in {Figures.Duration(seconds)} ({Moved / Math.Max(0.001, seconds):0} {unit}s/s), {Retries} retried"
        );
}
