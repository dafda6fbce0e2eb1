using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// Admission of members. Anybody with the cluster's key, or anybody at all where there is none, could make up members, so the driver says
/// who is one. Packets from other nodes change nothing, and neither does news about other nodes.
/// </summary>
internal sealed partial class Swim
{
    private Func<NodeId, bool> _admits = static _ => true;
    private Seldom _strangers = new(TimeSpan.FromSeconds(10));
    private Seldom _ghosts = new(TimeSpan.FromSeconds(10));

    /// <summary>
    /// Sets who may be a member from now on. Call it before <see cref="Restore"/>, and again when the answer changes. Known nodes that may
    /// no longer be members are forgotten at once, without an event. Until the first call, every node may be a member.
    /// </summary>
    /// <param name="now">Now.</param>
    /// <param name="admits">Returns true for a node that may be a member. Called often; its answers must not change between two calls of
    /// this method.</param>
    public void Admit(Instant now, Func<NodeId, bool> admits)
    {
        _admits = admits;
        foreach (var contact in _table.All.Where(contact => !admits(contact.Node)).ToList())
        {
            Drop(now, contact);
        }
    }

    /// <summary>
    /// Replaces the seed addresses that <see cref="Start"/> was given. Up to three new ones at which no live member is known are tried at
    /// once.
    /// </summary>
    public void Seek(IReadOnlyList<Endpoint> seeds, SwimEffects effects)
    {
        var before = _seeds;
        _seeds = [.. seeds];
        if (!_isStarted || _hasLeft)
        {
            return;
        }

        FindAbsentSeeds();
        foreach (var seed in _absentSeeds.Except(before).Take(JoinContacts).ToArray())
        {
            ExchangeWith(seed, default, effects);
        }
    }

    private void Drop(Instant now, Contact contact)
    {
        KeepBeat(now);
        if (_probe.Target == contact)
        {
            _probe.End();
        }

        // Neither the probe order nor a pending suspicion acts on a member that has left.
        contact.Standing = contact.Standing with { State = MemberState.Left };
        contact.Suspicion = null;
        _recentlyDead.RemoveAll(dead => dead.Contact == contact);
        _rumours.Drop(contact);
        _table.Remove(contact);
        _version++;
    }

    private bool Admits(Instant now, NodeId sender, Endpoint from, SwimEffects effects)
    {
        if (_admits(sender))
        {
            return true;
        }

        Counts.Strangers++;
        if (_strangers.IsDue(now))
        {
            effects.Happened(new SwimEvent.Stranger(sender, from));
        }

        return false;
    }

    private bool AdmitsNewsOf(Instant now, NodeId node, SwimEffects effects)
    {
        if (_admits(node))
        {
            return true;
        }

        if (_ghosts.IsDue(now))
        {
            effects.Happened(new SwimEvent.Ghost(node));
        }

        return false;
    }
}
