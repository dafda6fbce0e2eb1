using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Makes a request wait for one more owner if its quorum includes an <em>unverified</em> owner: one that has restarted, and has yet to
/// compare its disk with the others (docs/protocols/restarts.md, rules 2 and 4). If one disk has lost a write, the other answers are then
/// still a quorum.
/// </summary>
internal sealed class ExtraOwner(CurrentCluster current, Reach reach, TimeProvider time)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1); // as for a silent leader

    /// <summary>Returns the end of the wait, given the time that the step has left.</summary>
    public Deadline Due(TimeSpan left) => Deadline.After(left / 2 < WaitMax ? left / 2 : WaitMax, time);

    /// <summary>Returns the positions of the owners that have not answered, and are likely to.</summary>
    public OwnerSet Candidates(ReadOnlySpan<NodeId> owners, OwnerSet answered)
    {
        var candidates = default(OwnerSet);
        for (var position = 0; position < owners.Length; position++)
        {
            if (!answered.Has(position) && reach.IsUp(current.Now, owners[position], Up.Unsuspected))
            {
                candidates.Add(position);
            }
        }

        return candidates;
    }

    /// <summary>Calls an action at the end of a wait that begins now.</summary>
    public async Unawaited EndLaterAsync(Deadline deadline, Action end)
    {
        await Task.Yield(); // leaves the caller's lock
        await Task.Delay(Due(deadline.Remaining(time)).Remaining(time), time);
        end();
    }
}
