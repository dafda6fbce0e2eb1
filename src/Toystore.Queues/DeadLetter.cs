namespace Toystore.Queues;

/// <summary>A job that has failed for good. It is kept until it is retried or deleted.</summary>
/// <param name="Id">The id of the job.</param>
/// <param name="Payload">The stored bytes.</param>
/// <param name="Attempts">The number of attempts that were made.</param>
/// <param name="Error">The last error: up to 8 KB for a queue's newest 1,000 failures, and 400 bytes for older ones.</param>
/// <param name="FailedAt">The time when the job was dead-lettered.</param>
public sealed record DeadLetter<T>(string Id, ReadOnlyMemory<byte> Payload, int Attempts, string Error, DateTimeOffset FailedAt)
{
    /// <summary>True if the job is of this type, or of one that derives from it, and its payload could be deserialized.</summary>
    public bool IsReadable { get; init; }

    /// <summary>The object that was enqueued; <c>default</c> unless <see cref="IsReadable"/>.</summary>
    public T? Value { get; init; }

    /// <summary>The full name of the type that was enqueued; empty for a job that 0.7.0 has enqueued.</summary>
    public string Type { get; init; } = "";

    /// <inheritdoc cref="JobTypeName.Stable"/>
    internal string StableType { get; init; } = "";
}
