using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <summary>The common refusals of requests. Another node may word them differently.</summary>
internal static class Refusals
{
    /// <summary>The refusal of a node that has not heard from another member since it started.</summary>
    public static readonly WriteOutcome.NotDone JustStarted = Transient(
        "This node has just started, and takes no write before it has heard from another member; nothing was written."
    );

    /// <summary>The refusal of a node that has closed its store.</summary>
    public static readonly WriteOutcome.NotDone Stopped = Transient("The node has stopped; nothing was written. Ask another node.");

    /// <summary>The refusal of a request whose slot has moved, if the new topology does not arrive in time.</summary>
    public static readonly WriteOutcome.NotDone OwnersChanged = Transient("The owners of the key have changed meanwhile.");

    /// <summary>The refusal of an atomic operation that found no leader in time, although enough voters are up.</summary>
    public static readonly WriteOutcome.NotDone NoLeader = Transient("The log's leader is changing; nothing was done.");

    /// <summary>The refusal of an atomic operation whose owners do not answer.</summary>
    public static readonly WriteOutcome.NotDone TooFewVoters = new(
        NotDoneReason.Unavailable,
        "An atomic operation needs a majority of the key's owners, and too few can be reached; nothing was done. Try again when more nodes are up."
    );

    /// <summary>The refusal of a write whose deadline passed before its coordinator could store it.</summary>
    public static readonly WriteOutcome.NotDone LateWrite = Transient(
        "The owner that coordinated it could not begin in time; nothing was written."
    );

    /// <summary>The refusal of a request whose deadline passed before any other owner was asked.</summary>
    public static readonly WriteOutcome.NotDone LateRequest = Transient("The request timed out before it could begin; nothing was done.");

    /// <summary>The refusal of a request that missed its quorum only because owners are overloaded.</summary>
    public static readonly WriteOutcome.NotDone OwnersOverloaded = Transient("The owners of the key are overloaded; nothing was done.");

    /// <summary>The refusal of a request that missed its quorum, although its owners are not known to be out of reach.</summary>
    public static readonly WriteOutcome.NotDone SlowOwners = Transient(
        "A majority of the key's owners did not answer in time; nothing was done. Try again."
    );

    /// <summary>The refusal of a request that missed its quorum only because its coordinator's own disk was slow.</summary>
    public static readonly WriteOutcome.NotDone SlowDisk = Transient("The node could not read its disk in time; nothing was done.");

    /// <summary>The refusal of a write that another one has replaced between two of its tries.</summary>
    public static readonly WriteOutcome.NotDone Superseded = Transient(
        "What it had stored at first was read and replaced before all owners had it, or cannot be told from other values that nobody has replaced."
    );

    /// <summary>The refusal of a delete that could not fetch a value that it would remove.</summary>
    public static readonly WriteOutcome.NotDone LateValue = Transient(
        "A delete removes what the owners hold, and a value of one of them did not arrive in time. Try again, with a longer timeout if the value is large."
    );

    /// <summary>The refusal of a write to a key with too many concurrent values.</summary>
    public static readonly WriteOutcome.NotDone TooManySiblings = new(
        NotDoneReason.TooManySiblings,
        "The key has too many values that were written without having seen each other. Read it, decide what it should be, and write that with the context of the read."
    );

    /// <summary>The outcome of an atomic operation that timed out because plain writes kept changing its key.</summary>
    public static readonly WriteOutcome.NotDone ChangedMeanwhile = new(
        NotDoneReason.Overloaded,
        "Other clients kept changing the key while the new value was being computed."
    );

    /// <summary>Returns a transient refusal.</summary>
    public static WriteOutcome.NotDone Transient(string detail) => new(NotDoneReason.Unavailable, detail) { IsTransient = true };

    /// <summary>Reads the number of a refusal. One that a later release has added counts as <see cref="RefusalCode.None"/>.</summary>
    public static RefusalCode ReadCode(ref ByteReader from)
    {
        var code = (RefusalCode)from.U8();
        return Enum.IsDefined(code) ? code : RefusalCode.None;
    }
}
