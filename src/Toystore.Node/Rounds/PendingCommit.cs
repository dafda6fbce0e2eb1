using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;

namespace Toystore.Node.Rounds;

/// <summary>
/// The commit of one piece of work, for Redis jobs and conditional writes alike, with all that hangs on it: the images that backups need
/// before it, the receipts that are stored with it, and the events and messages that follow it.
/// </summary>
/// <remarks>
/// The work ends with <see cref="StoreAsync"/>, <see cref="StoreAgain"/> or <see cref="Confirm"/>, and passes the outcome of that ending to
/// <see cref="Conclude"/>.
/// </remarks>
/// <param name="snapshots">The snapshots that backups take of slots.</param>
/// <param name="streams">The streams of changes for watchers.</param>
/// <param name="publisher">Publishes the messages of committed jobs.</param>
/// <param name="authority">The authority of the work.</param>
/// <param name="deadline">The deadline of the work.</param>
internal sealed class PendingCommit(
    SlotSnapshots snapshots,
    ChangeStreams streams,
    Publisher publisher,
    Authority authority,
    Deadline deadline
)
{
    private List<Change.Event>? _events;
    private List<Change.Message>? _messages;
    private WriteOutcome? _ifConfirmed; // null if the work has records to store

    /// <summary>The records of the batches' receipts; null if none is open.</summary>
    public RoundReceipts? Receipts { get; private set; }

    /// <summary>True if the last step is a proposal.</summary>
    public bool IsProposed { get; private set; }

    /// <summary>Saves a key's present state (its image) in the backup snapshots of its slot, before the work may change the key.</summary>
    public void KeepImage(StoredKey key)
    {
        var slot = authority.SlotOf(key.Key);
        if (authority.HasSnapshotIn(slot))
        {
            snapshots.Preserve(slot, key, authority.SnapshotsBefore);
        }
    }

    /// <summary>Takes the record of a receipt as it was read.</summary>
    public void OpenReceipt(StoredKey key)
    {
        Receipts ??= new RoundReceipts();
        Receipts.Add(key.Key, key.Record);
    }

    /// <summary>Adds the replies of a batch to the commit, as its receipt, if its sender has asked for one.</summary>
    public void AddReceiptOf(JobRequest request)
    {
        if (authority.CommitsAtomically && request is { HasChanged: true, Receipt: { } receipt })
        {
            Receipts!.NoteReplies(receipt, request.Replies);
        }
    }

    /// <inheritdoc cref="RoundReceipts.Prepend"/>
    public int PrependReceipts(List<PlannedWrite> writes, bool isOneSet)
    {
        if (Receipts is not { HaveChanged: true })
        {
            return 0;
        }

        Invariant.Require(authority.CommitsAtomically, "a receipt is stored atomically with its batch (rule 14)");
        return Receipts.Prepend(writes, isOneSet);
    }

    /// <summary>Sets the events and the messages that go out once all records are stored.</summary>
    public void AnnounceAfterwards(List<Change.Event>? events, List<Change.Message>? messages)
    {
        _events = events;
        _messages = messages;
    }

    /// <summary>Returns the ending that stores a write set, after a vote if the authority asks for one.</summary>
    public async ValueTask<Ending> StoreAsync(WriteSet set) => Noted(await authority.FinishAsync(set));

    /// <summary>Returns the ending of a voted write's retry, which proposes the stored record again.</summary>
    public Ending StoreAgain(Key key, Container record, WriteOptions options) =>
        Noted(authority.FinishRetry(key, record, options, deadline));

    /// <summary>Returns the ending of work without records. Its outcome counts only if no other node has become the leader.</summary>
    public Ending Confirm(WriteOutcome outcome)
    {
        _ifConfirmed = outcome;
        return Noted(authority.Finish(outcome, deadline));
    }

    /// <summary>Takes the outcome of the ending, and returns that of the work.</summary>
    public WriteAttempt Conclude(WriteAttempt attempt)
    {
        if (attempt.Outcome is WriteOutcome.Done done)
        {
            Announce();
            return _ifConfirmed ?? done;
        }

        // Work without records may share a proposal whose outcome is unknown. It has changed nothing itself.
        return _ifConfirmed is not null && attempt.Outcome is WriteOutcome.Unknown ? WriteAttempt.StartAgain : attempt;
    }

    private Ending Noted(Ending ending)
    {
        IsProposed = ending.Kind == EndingKind.Propose;
        return ending;
    }

    private void Announce()
    {
        _messages?.ForEach(publisher.Send);
        foreach (var (key, name) in CollectionsMarshal.AsSpan(_events))
        {
            streams.Announce(key, name);
        }
    }
}
