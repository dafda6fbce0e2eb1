using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>Sends membership's requests to peers over TCP, and reports its events to logs and metrics.</summary>
internal sealed partial class MembershipLoop
{
    private Task StartCall(SwimEffect effect)
    {
        // A seed is only an address; the topology knows which node is there.
        var places = _places;
        var node = effect.Node.Value != 0 ? effect.Node : places.Nodes.GetValueOrDefault(effect.To);
        if (!places.Has(node) || node == _setup.Self)
        {
            return Task.CompletedTask;
        }

        var call = Detached.Start(
            () => GuardedAsync(effect.Kind == SwimEffectKind.TcpPing ? PingAsync(node, effect) : ExchangeAsync(node, effect)),
            _gossip.Home
        );
        Track(call);
        return call;
    }

    private async Task PingAsync(NodeId node, SwimEffect effect)
    {
        await Task.Yield();
        if (await CallAsync(node, PeerRequest.Probe.Instance, _setup.Options.ProbeInterval) is not PeerReply.Here)
        {
            return;
        }

        Aftermath after;
        lock (_gate)
        {
            _swim!.TcpPinged(Now, effect.Number, _effects);
            after = EndTurn();
        }

        Finish(after);
    }

    private async Task ExchangeAsync(NodeId node, SwimEffect effect)
    {
        await Task.Yield();
        if (!Keys.Ring.Keys.IsEmpty || _mayLackKey)
        {
            // If two nodes have different keys, one of them has missed a change. If that is this node, it fetches the new keys first:
            // otherwise neither node can read the other's table.
            _mayLackKey = false;
            await Keys.CatchUpAsync(node, ExchangeTimeout, _stopping.Token);
        }

        byte[] table;
        lock (_gate)
        {
            _tally.Exchanges++;
            table = effect.Kind == SwimEffectKind.Compare ? _swim!.TableDigest() : _swim!.Table();
        }

        var reply = await CallAsync(node, new PeerRequest.ExchangeMembers(table), ExchangeTimeout);
        Aftermath after;
        lock (_gate)
        {
            if (reply is not PeerReply.Members members)
            {
                _tally.ExchangesFailed++;
                return;
            }

            _tally.ExchangesFailed += _swim!.MergeTable(Now, effect.To, members.Message.Span, _effects, asked: effect.To) ? 0 : 1;
            after = EndTurn();
        }

        Finish(after);
    }

    private async Task<PeerReply> CallAsync(NodeId node, PeerRequest request, TimeSpan timeout)
    {
        CountCalls(node, 1);
        try
        {
            return await _links.CallAsync(node, Epoch, request, Deadline.After(timeout, _time), _stopping.Token);
        }
        finally
        {
            CountCalls(node, -1);
        }
    }

    private Epoch Epoch
    {
        get
        {
            lock (_gate)
            {
                return _epoch;
            }
        }
    }

    private void CountCalls(NodeId node, int change)
    {
        lock (_gate)
        {
            _calls[node] = _calls.GetValueOrDefault(node) + change;
        }
    }

    private void Report(SwimEvent what)
    {
        _metrics?.Report(what);
        switch (what)
        {
            case SwimEvent.Joined(var node, var incarnation):
                _logger.Joined(node, incarnation);
                _links.HeardFrom(node);
                break;
            case SwimEvent.Suspected(var node, _, var by):
                _logger.Suspected(node, by);
                break;
            case SwimEvent.Refuted(var node, _):
                _logger.Refuted(node);
                _links.HeardFrom(node);
                break;
            case SwimEvent.Died(var node, _, var by):
                _logger.Died(node, by);
                break;
            case SwimEvent.Left(var node, _):
                _logger.Left(node);
                break;
            case SwimEvent.FactsChanged(var node, _):
                _logger.FactsChanged(node);
                break;
            case SwimEvent.Accused(var state, var by, _):
                _logger.Accused(by, state);
                break;
            case SwimEvent.PacketsLost(var node):
                _logger.PacketsLost(node);
                break;
            case SwimEvent.ForeignCluster(var ours, var theirs, var from):
                _logger.ForeignCluster(from, theirs, ours);
                break;
            case SwimEvent.Unreadable(var verdict, var from):
                _mayLackKey |= verdict == SealVerdict.NoKeyOpens;
                _logger.Unreadable(from, verdict);
                break;
            case SwimEvent.Stranger(var node, var from):
                _logger.UnknownMember(from, node);
                break;
            case SwimEvent.Ghost(var node):
                _logger.Ghost(node);
                break;
            case SwimEvent.IdentityClash(var node, _, _):
                _logger.IdentityClash(node);
                break;
            case SwimEvent.Implausible(var node, var known, var said):
                _logger.Implausible(node, known, said);
                break;
            case SwimEvent.TopologyAhead(var node, var epoch):
                _logger.TopologyAhead(node, epoch);
                TopologyAhead(node, epoch);
                break;
            default:
                throw new InvariantException($"unknown event {what.GetType().Name}");
        }
    }
}
