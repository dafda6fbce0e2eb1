using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>Asks stand-ins in the place of owners that cannot answer.</summary>
internal sealed partial class QuorumReadCall
{
    // Counts the possible stand-ins, up to the capacity of ReadQuorum. The write-only owners of a moving slot are excluded: they have
    // neither hints for it nor all of its data.
    private int CountStandIns(OwnerSet removed)
    {
        var others = _cluster.Topology.Members.Length - _cluster.Ring.AllOwners(_slot).Length + removed.Count;
        if (_cluster.Region is not null)
        {
            others = 0;
            foreach (var member in _cluster.Topology.Members)
            {
                others += _cluster.Ring.IsStandIn(_slot, member.Id) ? 1 : 0;
            }
        }

        return Math.Min(others, OwnerSet.OwnersMax - _owners);
    }

    // Counts owners as failed without asking them.
    private void PassOver(OwnerSet owners)
    {
        for (var owner = 0; owner < _owners; owner++)
        {
            if (owners.Has(owner))
            {
                _asked.Add(owner);
                _unable.Add(owner);
                _fold.AddFailure(owner);
            }
        }
    }

    private int NextStandIn()
    {
        for (var member = _owners; member < _owners + _standIns; member++)
        {
            if (!_asked.Has(member) && _fold.IsAwaited(member))
            {
                var node = MemberAt(member);
                if (!_services.Reach.IsRefusing(node))
                {
                    return member;
                }

                _fold.AddFailure(member);
            }
        }

        return -1;
    }

    // Owners come first, then their stand-ins.
    private NodeId MemberAt(int position)
    {
        if (position < _owners)
        {
            return _cluster.Ring.Owners(_slot)[position];
        }

        var standIns = _cluster.Ring.PreferenceList(_slot).StandIns.GetEnumerator();
        for (var at = _owners; at <= position; at++)
        {
            Invariant.Require(standIns.MoveNext(), "a stand-in is a member");
        }

        return standIns.Current;
    }

    private async Unawaited AskStandInAsync(int standIn)
    {
        var node = MemberAt(standIn);
        PeerReply reply =
            node == _cluster.Self
                ? new PeerReply.Held(await _services.HintStore.ReadAsync(_key, _cancellation), Unknowing: false)
                : await _services.Peers.CallAsync(node, _epoch, new PeerRequest.ReadKept(_key), _deadline, _cancellation);
        lock (_lock)
        {
            _underway--;
            if (_decided)
            {
                // the read is decided, and a late answer is no part of it
            }
            else if (reply is PeerReply.StaleEpoch(var theirs) && Newer.Of(_cluster, node, theirs) is { IsThere: true } newer)
            {
                _newer = newer;
            }
            else
            {
                _fold.AddStandIn(standIn, reply is PeerReply.Held held ? held.Container : Container.Empty);
            }
        }

        Signal();
        LetGo();
    }
}
