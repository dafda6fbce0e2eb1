using Toystore.Core.Quorum;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <content>
/// Sets that too few owners have stored. Their records are retried one by one, like single writes: with new dots, to stand-ins, or to the
/// owners of a newer topology.
/// </content>
internal sealed partial class Commit
{
    private const int RetriesAtOnce = 256; // links refuse some thousand calls at a time

    private async Task<WriteAttempt> RetryAsync(Replication replication, Entry entry)
    {
        // A disk that is nearly full takes some single records and refuses others. Anti-entropy brings the rest of a set only if an owner
        // has all of it. So a set of several records first waits for this node's disk, and is retried only if some owner has stored it.
        var isOneRecord = entry.Set.Places.Length == 1;
        if (!isOneRecord)
        {
            await Alarm.EndsBeforeAsync(entry.Own, entry.Set.Deadline, services.Wheel);
        }

        var quorum = replication.Fold(entry.Sent, entry.OwnOutcome);
        var answers = replication.AnswersTo(entry.Sent);
        if (Array.Exists(answers, static answer => answer is PeerReply.Refused { Reason: StoreWrite.Full }))
        {
            services.StoreRefusals.NoteFullDisks();
        }

        if (isOneRecord || quorum.Stored > 0)
        {
            return await WriteEachAsync(entry, answers);
        }

        return quorum.State == WriteState.NotDone && entry.OwnOutcome is { } own
            ? services.StoreRefusals.Refused(LocalWrite.Refused(CopyRefusal.NotWritable, own), own)
            : new WriteOutcome.Unknown(
                entry.Needed.Most,
                0,
                "The leader's disk did not store the write, and no other owner is known to have stored it."
            );
    }

    // `answers`: those to the first try; null if there was none, because this node is a stand-in.
    private async Task<WriteAttempt> WriteEachAsync(Entry entry, PeerReply?[]? answers)
    {
        var set = entry.Set;
        var attempts = new List<WriteAttempt>();
        foreach (var some in Enumerable.Range(0, set.Places.Length).Chunk(RetriesAtOnce))
        {
            attempts.AddRange(await Task.WhenAll(some.Select(WriteAsync)));
        }

        return
            attempts.Count == 1
            || attempts.TrueForAll(static each => each.Outcome is WriteOutcome.Done)
            || attempts.TrueForAll(static each => each.Outcome is WriteOutcome.NotDone)
            ? attempts[0]
            : attempts.Select(static each => each.Outcome).OfType<WriteOutcome.Unknown>().FirstOrDefault()
                ?? new WriteOutcome.Unknown(entry.Needed.Most, 0, "Only some of its records are known to be stored.");

        Task<WriteAttempt> WriteAsync(int index)
        {
            var before = answers is null ? null : new FirstTry(entry.Local!.Each[index] with { Stored = new(entry.Own) }, answers);
            return services.Spreader.WriteRecordAsync(cluster, set, index, entry.Needed, before).AsTask();
        }
    }
}
