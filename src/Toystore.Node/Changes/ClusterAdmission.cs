using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Changes;

/// <summary>Answers a node that asks to join (<see cref="ClusterEntry"/>).</summary>
internal sealed class ClusterAdmission(TopologyProposer proposer, TimeProvider time)
{
    /// <summary>Proposes the caller as a member, and answers once that is decided or the call's deadline has passed.</summary>
    public async ValueTask<PeerReply> LetInAsync(PeerCall call, Member member)
    {
        if (member.Id != call.From)
        {
            return new PeerReply.Entered($"{call.From} cannot ask to join on behalf of {member.Id}.", IsRefused: true);
        }

        var isRefused = false;
        using var within = new CancellationTokenSource(call.Deadline.Remaining(time), time);
        try
        {
            var place = member.Region is null ? member.Zone : $"{member.Zone} of the region {member.Region}";
            var outcome = await proposer.ChangeAsync($"{member.Id} joined, at {member.PeerEndpoint} in zone {place}.", Join, within.Token);
            return new PeerReply.Entered(outcome.Problem, isRefused && outcome.Problem is not null);
        }
        catch (OperationCanceledException)
        {
            return new PeerReply.Entered("The acceptors did not agree in time.", IsRefused: false);
        }

        TopologyVerdict Join(Edition edition)
        {
            var outcome = edition.Topology.Change([new TopologyChange.Join(member)]);
            isRefused = outcome is ChangeOutcome.Refused;
            return TopologyVerdict.Of(outcome);
        }
    }
}
