using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>Knows which writes the stores refuse now, and turns a refusal of this node's copy into an outcome for the client.</summary>
internal sealed class StoreRefusals(IStore store, ServingState serving)
{
    /// <summary>True if this node's store accepts such a write now. A full store accepts deletes, so that it can be emptied.</summary>
    public bool CanStore(Value? value)
    {
        var writable = store.Writable;
        return writable == StoreWrite.Done || (writable == StoreWrite.Full && value is null);
    }

    /// <summary>Returns the result of a set's write that this node has refused.</summary>
    public WriteAttempt OutcomeOf(in LocalWrite refused) =>
        refused.Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed ? WriteAttempt.StartAgain : Refused(refused, refused.Stored.Result);

    /// <summary>Returns the outcome of a write that no owner's store would accept.</summary>
    public WriteOutcome.NotDone Unwritable() =>
        new(ReasonOf(store.State.Writable), store.State.Problem ?? "No owner of the key could coordinate the write.");

    /// <summary>Returns the outcome of a write that this node's copy has refused. <paramref name="reason"/>: the store's outcome.</summary>
    public WriteOutcome.NotDone Refused(in LocalWrite local, StoreWrite reason) =>
        local.Refusal switch
        {
            CopyRefusal.TooManySiblings => Refusals.TooManySiblings,
            CopyRefusal.NotHeard => Refusals.JustStarted,
            CopyRefusal.Leaving => new WriteOutcome.NotDone(
                NotDoneReason.Unavailable,
                "No owner of the key can be reached, and this node is leaving the cluster, so it no longer keeps hints. Ask another node; nothing was written."
            ),
            CopyRefusal.Changed => Refusals.ChangedMeanwhile,
            CopyRefusal.Superseded => Refusals.Superseded,
            CopyRefusal.NotWritable or CopyRefusal.Unreadable when serving.IsClosed => Refusals.Stopped,
            CopyRefusal.NotWritable when reason != StoreWrite.Failed => new(
                ReasonOf(reason),
                store.State.Problem
                    ?? (
                        local.Detail is { } detail
                            ? $"The coordinating node refused the write: {detail}."
                            : "The store of the coordinating owner refused the write."
                    )
            ),
            CopyRefusal.NotWritable => Unwritable(),
            CopyRefusal.Unreadable => new(
                NotDoneReason.ReadOnly,
                "The coordinating owner could not read the key from its disk; nothing was written."
            ),
            CopyRefusal.Overtaken => Refusals.OwnersChanged,
            CopyRefusal.TooLate => Refusals.LateWrite,
            _ => throw new InvalidOperationException($"unknown refusal {local.Refusal}"),
        };

    /// <summary>Returns the reason that a client gets for a store's refusal.</summary>
    public static NotDoneReason ReasonOf(StoreWrite refusal) =>
        refusal switch
        {
            StoreWrite.Full => NotDoneReason.DiskFull,
            StoreWrite.ReadOnly => NotDoneReason.ReadOnly,
            StoreWrite.Overloaded => NotDoneReason.Overloaded,
            _ => NotDoneReason.Unavailable,
        };
}
