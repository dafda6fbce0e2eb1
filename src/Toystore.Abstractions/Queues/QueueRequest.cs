using Toystore.Core;

namespace Toystore.Queues;

/// <summary>One atomic operation of a restore or an import on a work queue. It is safe to repeat.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Step">The operation.</param>
/// <param name="Elements">The elements to merge.</param>
internal sealed record QueueRequest(StoredQueue Queue, QueueStep Step, MergedElement[] Elements)
{
    /// <summary>True if the request, which may come from a socket, can be run.</summary>
    public bool IsValid() =>
        Queue.Database is >= 0 and < Databases.Count
        && QueueKeys.IsValid(Queue.Name)
        && Enum.IsDefined(Step)
        && Array.TrueForAll(Elements, static element => element is not null && Enum.IsDefined(element.Part));

    /// <summary>Returns the request that asks whether a queue exists.</summary>
    public static QueueRequest ToFind(StoredQueue queue) => new(queue, QueueStep.Find, []);

    /// <summary>Returns the request that deletes a queue.</summary>
    public static QueueRequest ToDelete(StoredQueue queue) => new(queue, QueueStep.Delete, []);
}

/// <summary>An element that is to be added to a part of a queue.</summary>
/// <param name="Part">The part.</param>
/// <param name="Name">The field or member.</param>
/// <param name="Value">The value, or the score as text.</param>
/// <param name="KeyExpiry">The Unix time in milliseconds at which the part expires, or 0.</param>
/// <param name="Expiry">The Unix time in milliseconds at which the element expires, or 0.</param>
internal sealed record MergedElement(QueuePart Part, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value, long KeyExpiry, long Expiry);

/// <summary>The kind of a <see cref="QueueRequest"/>.</summary>
internal enum QueueStep
{
    /// <summary>Returns 1 if the queue exists, and otherwise 0.</summary>
    Find,

    /// <summary>Deletes all parts.</summary>
    Delete,

    /// <summary>Adds a batch of a <c>QueueCopy</c>.</summary>
    Merge,
}
