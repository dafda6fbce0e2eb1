namespace Toystore.Cli.Moving;

/// <summary>Passes the keys of a source to a sink, but not expired ones: writing one would delete what its key holds.</summary>
internal static class Mover
{
    /// <summary>Moves all keys, and completes the sink.</summary>
    /// <exception cref="IOException">The source or the sink cannot go on.</exception>
    public static async Task RunAsync(
        IAsyncEnumerable<KeyPart> source,
        IKeySink sink,
        MoveReport report,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        await Task.Yield(); // files are read without awaiting, and the caller shows the progress meanwhile
        var isOpen = false; // the sink has pages of a collection, and waits for the rest
        await foreach (var read in source.WithCancellation(cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if ((isOpen ? read : Beginning(read, report, time.GetUtcNow())) is { } part)
            {
                isOpen = part is KeyPart.Page { IsLast: false };
                await sink.WriteAsync(part, cancellationToken);
            }
        }

        await sink.CompleteAsync(cancellationToken);
    }

    // Returns null if the part begins no key that the sink is to get.
    private static KeyPart? Beginning(KeyPart part, MoveReport report, DateTimeOffset now)
    {
        switch (part)
        {
            case KeyPart.Broken broken:
                report.LeaveOut(broken.Reason, broken.Name);
                return null;
            case KeyPart.Page { IsFirst: false } or KeyPart.Page { Elements.Count: 0, Stream: null }:
                return null;
            case KeyPart.Page page when !(page.ExpiresAt <= now):
                return part;
            case KeyPart.Values values when values.All.Where(value => !(value.ExpiresAt <= now)).ToList() is { Count: > 0 } live:
                return values with { All = live, AreHidden = values.AreHidden || values.All[^1].ExpiresAt <= now };
            default:
                report.Tally.Skip();
                return null;
        }
    }
}
