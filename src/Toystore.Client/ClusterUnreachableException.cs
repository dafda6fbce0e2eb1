namespace Toystore.Client;

/// <summary>Thrown if no node answered a question about the cluster. Reads and writes report this in their outcomes instead.</summary>
public sealed class ClusterUnreachableException : IOException
{
    /// <summary>Creates an exception with a sentence that says what was tried and what to do.</summary>
    public ClusterUnreachableException(string message, Exception? inner = null)
        : base(message, inner) { }

    /// <summary>True if a node did answer, and rejected the client: see <see cref="Answer.IsRejection"/>.</summary>
    internal bool IsRejection { get; init; }
}
