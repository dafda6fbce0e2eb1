using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>A change of one of this node's copies, on its way to the disk.</summary>
/// <param name="Refusal">The reason for a refusal. A refused change has no effect.</param>
/// <param name="Result">The content of the copy with this change. It can be sent to the other owners at once.</param>
/// <param name="Newest">The dot that the change was given here; <c>default</c> if it has none.</param>
/// <param name="Stored">The outcome on the disk. For a refused write, the reason of the store; Failed if the store was not asked. Await it
/// once.</param>
internal readonly record struct LocalWrite(CopyRefusal Refusal, Container Result, Dot Newest, ValueTask<StoreWrite> Stored)
{
    /// <summary>The versions that the write replaces.</summary>
    public VersionVector Seen { get; init; }

    /// <summary>The reason for a refusal in words, if the refusal alone does not say enough; null otherwise.</summary>
    public string? Detail { get; init; }

    /// <summary>Returns the result of a change that the copy already contains.</summary>
    public static LocalWrite Kept(Container result, Dot newest = default) =>
        new(CopyRefusal.None, result, newest, new ValueTask<StoreWrite>(StoreWrite.Done));

    /// <summary>Returns a change that was refused, and left no trace.</summary>
    public static LocalWrite Refused(CopyRefusal why, StoreWrite reason = StoreWrite.Failed, string? detail = null) =>
        new(why, Container.Empty, default, new ValueTask<StoreWrite>(reason)) { Detail = detail };
}

/// <summary>An atomic change to several copies.</summary>
/// <param name="each">The result of each change, or only the first refusal: then nothing was done.</param>
internal class LocalWrites(LocalWrite[] each)
{
    /// <summary>The result of each change, or only the first refusal. <see cref="FinishAsync"/> has the outcome on the disk.</summary>
    public LocalWrite[] Each => each;

    /// <summary>Waits for the write, and returns its outcome. Has to be called once, unless the changes were refused.</summary>
    public virtual Task<StoreWrite> FinishAsync() => each[0].Stored.AsTask();
}

/// <summary>Reasons for refusing a change of a copy before anything was minted or stored.</summary>
internal enum CopyRefusal : byte
{
    /// <summary>No refusal.</summary>
    None,

    /// <summary>The store takes no writes, or has no room for this one.</summary>
    NotWritable,

    /// <summary>The write could not begin before its deadline.</summary>
    TooLate,

    /// <summary>The disk did not return the current record of the key, so nothing can be added to it.</summary>
    Unreadable,

    /// <summary>The write is new, and its dot is not above this node's mark.</summary>
    TooLow,

    /// <summary>The container has old data, or is to complete a record, and was read before this node's current stamp.</summary>
    Stale,

    /// <summary>This process accepts no new writes until it has heard another member's mark.</summary>
    NotHeard,

    /// <summary>
    /// A retry cannot replace the first try: either another write already has, or doing so would erase other clients' values.
    /// </summary>
    Superseded,

    /// <summary>The slot has changed since the topology under which the write was sent, or begun.</summary>
    Overtaken,

    /// <summary>This node is leaving the cluster, and accepts no more hints.</summary>
    Leaving,

    /// <summary>The key would have too many concurrent values, or too many bytes in them.</summary>
    TooManySiblings,

    /// <summary>The copy holds a value that the writer of the new one had not seen.</summary>
    Changed,
}
