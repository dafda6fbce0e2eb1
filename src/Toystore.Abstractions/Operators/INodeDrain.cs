namespace Toystore;

/// <summary>
/// Drains a node before it is stopped, so that its clients move to other nodes and none meets a refused connection. The node still serves
/// every request: it only reports that it is not ready (<see cref="INodeHealth.Problem"/>), and its endpoints ask clients to go elsewhere.
/// Its copies stay where they are; other members keep hints for what it misses. A restart ends the drain.
/// </summary>
public interface INodeDrain
{
    /// <summary>Returns the progress of the drain.</summary>
    ValueTask<DrainReport> DrainReportAsync(CancellationToken cancellationToken = default);

    /// <summary>Starts the drain; does nothing if it has started.</summary>
    ValueTask<DrainReport> DrainAsync(CancellationToken cancellationToken = default);

    /// <summary>Cancels the drain: the node is ready again.</summary>
    ValueTask<DrainReport> ResumeAsync(CancellationToken cancellationToken = default);
}

/// <summary>The progress of a drain.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Draining">True if the node asks its clients to go elsewhere.</param>
/// <param name="Underway">Client requests that have not ended.</param>
/// <param name="Requests">Client reads and writes since the node started. If the number stops growing, no client uses the node any
/// more.</param>
public sealed record DrainReport(string Id, bool Draining, int Underway, long Requests);
