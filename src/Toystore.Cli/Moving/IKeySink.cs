namespace Toystore.Cli.Moving;

/// <summary>
/// A place that keys are moved to. It counts in the <see cref="MoveReport"/> what it has taken and what it has refused. A sink that is
/// disposed of before <see cref="CompleteAsync"/> leaves no file behind.
/// </summary>
internal interface IKeySink : IAsyncDisposable
{
    /// <summary>Takes the next part. It may still be under way when this returns.</summary>
    /// <exception cref="IOException">The sink cannot go on.</exception>
    ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken);

    /// <summary>Returns when all parts are stored.</summary>
    /// <exception cref="IOException">The sink cannot go on.</exception>
    ValueTask CompleteAsync(CancellationToken cancellationToken);
}
