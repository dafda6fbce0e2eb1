using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// The wait for one owner beyond a quorum that includes an unverified one (docs/protocols/restarts.md, rules 2 and 4). If one disk has
/// lost a write, the others are then still a quorum.
/// </summary>
internal static class ExtraOwner
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1); // as for a silent leader

    /// <summary>Returns the end of the wait, for a step that has so much time left.</summary>
    public static Deadline Due(CoordinationParts parts, TimeSpan left) =>
        Deadline.After(left / 2 < WaitMax ? left / 2 : WaitMax, parts.Time);

    /// <summary>Returns the positions of the owners that have not answered, and are likely to.</summary>
    public static OwnerSet Candidates(CoordinationParts parts, ReadOnlySpan<NodeId> owners, OwnerSet answered)
    {
        var candidates = default(OwnerSet);
        for (var position = 0; position < owners.Length; position++)
        {
            if (!answered.Has(position) && parts.Leaders.CanReach(owners[position]))
            {
                candidates.Add(position);
            }
        }

        return candidates;
    }

    /// <summary>Notes that an owner has let the wait pass. If nothing else has come from it, the next steps do not wait again.</summary>
    public static void GiveUp(CoordinationParts parts, NodeId owner)
    {
        if (owner != parts.Cluster.Now.Self)
        {
            parts.Leaders.NoteSilent(owner);
        }
    }

    /// <summary>Gives up the owners at some positions.</summary>
    public static void GiveUp(CoordinationParts parts, ReadOnlySpan<NodeId> owners, OwnerSet late)
    {
        for (var position = 0; position < owners.Length; position++)
        {
            if (late.Has(position))
            {
                GiveUp(parts, owners[position]);
            }
        }
    }

    /// <summary>Calls an action at the end of a wait that begins now.</summary>
    public static async Unawaited EndLaterAsync(CoordinationParts parts, Deadline deadline, Action end)
    {
        await Task.Yield(); // leaves the caller's lock
        await Task.Delay(Due(parts, deadline.Remaining(parts.Time)).Remaining(parts.Time), parts.Time);
        end();
    }
}
