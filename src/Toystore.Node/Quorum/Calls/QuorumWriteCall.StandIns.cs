using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>Sends the copy meant for an unavailable owner to a stand-in, or keeps it as a hint.</summary>
internal sealed partial class QuorumWriteCall
{
    // An owner cannot be reached: another member takes its copy.
    private void PassOver(int owner, bool mayHold)
    {
        NodeId standIn;
        lock (_lock)
        {
            standIn = _missedCopy == MissedCopy.StandIn && owner != _ownStandIn ? NextStandIn() : default;
            if (standIn != default)
            {
                _fold.AddStandInAsked(owner);
            }

            _fold.AddUnreachable(owner);
            if (mayHold)
            {
                _fold.AddLost(owner);
            }

            _detail ??= $"{_cluster.Ring.AllOwners(_slot)[owner]} cannot be reached";
        }

        if (standIn != default)
        {
            _ = AskStandInAsync(owner, standIn);
        }
        else if (owner != _ownStandIn)
        {
            Miss(owner);
        }
    }

    private async Task AskStandInAsync(int owner, NodeId standIn)
    {
        var request = _request with { For = TargetOf(owner), Counts = true };
        while (standIn != default)
        {
            var reply = await _services.Peers.CallAsync(standIn, _epoch, request, _deadline, CancellationToken.None);
            if (reply is PeerReply.Stale(var stamp))
            {
                reply = await SendAgainAsync(standIn, request, stamp);
            }

            lock (_lock)
            {
                switch (reply)
                {
                    case PeerReply.Stored stored:
                        _services.Counters.CountStandIn();
                        AddStandIn(owner, StoreWrite.Done, "");
                        if (stored.Higher > _higherTime)
                        {
                            _higherTime = stored.Higher;
                        }

                        standIn = default;
                        break;
                    case PeerReply.TooLow(var mark):
                        AddStandIn(owner, StoreWrite.Full, $"the stand-in {standIn} refuses writes from before {mark.Physical}");
                        if (mark > _highestMark)
                        {
                            _highestMark = mark;
                        }

                        standIn = NextStandIn();
                        break;
                    case PeerReply.Lost or PeerReply.Failed or PeerReply.Refused { Reason: StoreWrite.Failed }:
                        AddStandIn(owner, StoreWrite.Failed, $"the stand-in {standIn} did not confirm the write");
                        standIn = NextStandIn();
                        break;
                    case PeerReply.StaleEpoch(var theirs) when Newer.Of(_cluster, standIn, theirs) is { IsThere: true } newer:
                        AddStandIn(owner, StoreWrite.Full, $"the stand-in {standIn} is already at topology {theirs}");
                        _newer = newer;
                        standIn = default;
                        break;
                    default:
                        AddStandIn(owner, StoreWrite.Full, $"the stand-in {standIn} refused the write");
                        standIn = NextStandIn();
                        break;
                }

                if (standIn != default)
                {
                    _fold.AddStandInAsked(owner);
                }
            }

            if (standIn == default && reply is not PeerReply.Stored)
            {
                Miss(owner);
            }

            Signal();
        }
    }

    // Returns the owner for which a copy is kept. The copy of a removed owner is kept for another owner that may lack the write, preferably
    // one that cannot be reached.
    private NodeId TargetOf(int owner)
    {
        var owners = _cluster.Ring.AllOwners(_slot);
        if (_cluster.IsMember(owners[owner]))
        {
            return owners[owner];
        }

        var target = default(NodeId);
        foreach (var other in owners)
        {
            if (_cluster.IsMember(other) && (target == default || _services.Reach.IsRefusing(other)))
            {
                target = other;
            }
        }

        return target;
    }

    // Returns the next member that may stand in. Each stands in for one owner only: a copy must be on a machine of its own to count. Called
    // with the lock held.
    private NodeId NextStandIn()
    {
        if (_deadline.HasPassed(_services.Time))
        {
            return default;
        }

        var passed = 0;
        foreach (var node in _cluster.Ring.PreferenceList(_slot).StandIns)
        {
            if (passed++ < _standInsTried)
            {
                continue;
            }

            _standInsTried++;
            if (node != _cluster.Self && !_services.Reach.IsRefusing(node))
            {
                return node;
            }
        }

        return default;
    }

    private void Miss(int owner)
    {
        if (_missedCopy == MissedCopy.Leave)
        {
            return;
        }

        lock (_lock)
        {
            // A write that was reported as not done must not take effect later through a hint.
            if (!_isDecided || !_keepsMissedCopies)
            {
                _missed.Add(owner);
                return;
            }
        }

        KeepFor(OwnerSet.Of(owner));
    }

    private void KeepFor(OwnerSet missed)
    {
        var owners = _cluster.Ring.AllOwners(_slot);
        for (var owner = 0; owner < owners.Length; owner++)
        {
            if (missed.Has(owner))
            {
                _services.Hints.Keep(_request, owners[owner]);
            }
        }
    }

    private void AddStandIn(int owner, StoreWrite written, string detail)
    {
        switch (written)
        {
            case StoreWrite.Done:
                _fold.AddStandInStored(owner);
                return;
            case StoreWrite.Failed:
                _fold.AddStandInLost(owner);
                break;
            default:
                _fold.AddStandInRefused(owner);
                break;
        }

        _detail ??= detail;
    }
}
