using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <content>Leaves jobs to other nodes while this one cannot do its work (<see cref="LeaderFitness"/>).</content>
internal sealed partial class Leader
{
    /// <summary>Returns the reason why the sender of a batch has to ask another node; null if this one takes it.</summary>
    public PeerReply.Refused? RefusalOf(Slot slot, JobBatch batch)
    {
        if (fitness.IsSound || (batch.Role != LeaderRole.Borrower && Leads.IsSoleOwner(current.Now, slot)))
        {
            return null;
        }

        if (batch.IsLastResort || fitness.LeadsWhileFull(batch.Role, slot))
        {
            if (batch.Role == LeaderRole.Borrower)
            {
                fitness.NoteHubOfLastResort();
            }

            return null;
        }

        // Reads have to find the same hub as writes, or the two hubs would keep taking slots from each other.
        if ((batch.IsWrite || batch.Role == LeaderRole.Borrower) && fitness.RefusalOfDisk() is { } refused)
        {
            return refused;
        }

        if (batch.IsToFallback)
        {
            return null;
        }

        // Reads and long polls follow the writes, since this node's copies fall behind.
        var isForHub = batch.Role == LeaderRole.Borrower || queues.IsBorrowed(slot);
        return isForHub || fitness.HasResigned(slot) || !fitness.CanLead(slot) ? LeaderFitness.Resigned : null;
    }
}
