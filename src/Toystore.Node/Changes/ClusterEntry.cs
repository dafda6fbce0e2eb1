using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>
/// Asks the members to let this node join, while no topology names it. <see cref="ClusterAdmission"/> is the members' side.
/// </summary>
internal sealed class ClusterEntry(
    NodeSetup setup,
    KnownTopology known,
    HostedAcceptor acceptor,
    RegisterCalls calls,
    DecreeFetcher fetcher,
    TopologyWait wait,
    IPeerNetwork network,
    TopologyTiming timing,
    NodeRandom random,
    TimeProvider time,
    CancellationToken stopping
)
{
    // The request to join is answered only when the change is final, and other changes may be ahead of it.
    private static readonly TimeSpan EntryTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns how this node ceased to be a member, and what can be done, in sentences; null if it is no former member.</summary>
    public string? DepartureOf(Edition edition)
    {
        if (edition.Topology.FormerMember(setup.Self) is not { } former)
        {
            return null;
        }

        var note = edition.Notes.FirstOrDefault(note => note.Epoch.Number == former.Gone);
        var when = note is null ? "" : string.Create(CultureInfo.InvariantCulture, $" on {note.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC");
        return former.Exit == MemberExit.Left
            ? $"{setup.Self} has left the cluster with topology {former.Gone}{when}. Its data is no longer needed, so you can stop it."
            : $"{setup.Self} was removed from the cluster with topology {former.Gone}{when}. It no longer serves requests, and keeps its data unchanged. To bring this machine back, start it with `toystore serve --join HOST:PORT` and the same directory: it joins under a new id and offers its data to the other members.";
    }

    /// <summary>Asks to join, if this node may. The newest topology must not name it. Returns the pause before the next try.</summary>
    public async Task<TimeSpan> EnterAsync(Dictionary<NodeId, RegisterWord> words)
    {
        var edition = known.Newest!.Edition;
        if (DepartureOf(edition) is { } departure)
        {
            wait.Say(departure);
            return timing.BetweenGossips;
        }

        if (!setup.Joins)
        {
            wait.Say(
                $"{setup.Self} is not a member of the cluster (topology {edition.Topology.Epoch}). To add it, let it join: `toystore serve --join HOST:PORT`."
            );
            return timing.BetweenGossips;
        }

        // The members would refuse an unknown region too, but this check works while none of them is up.
        if (setup.Member.Region is { } region && edition.Topology.Regions.Find(region) is null)
        {
            wait.Say($"{setup.Self} cannot join the cluster. {RegionProblems.Unknown(edition.Topology.Regions, region)}");
            return timing.BetweenGossips;
        }

        var answering = edition.Topology.MemberIds().Where(words.ContainsKey).ToArray();
        if (answering.Length == 0)
        {
            wait.Say(
                $"{setup.Self} is trying to join the cluster, but no member can be reached: {string.Join(", ", edition.Topology.Members.ToArray().Select(member => $"{member.Id} at {member.PeerEndpoint}"))}."
            );
            return timing.BetweenTries;
        }

        var asked = answering[random.Below(answering.Length)];
        if (await TryFollowForcedAsync(asked, words[asked].Newest))
        {
            return timing.BetweenTries / 4;
        }

        var reply = await network.Peers.CallAsync(
            asked,
            known.Epoch,
            new PeerRequest.Enter(setup.Member),
            Deadline.After(EntryTimeout, time),
            stopping
        );
        switch (reply)
        {
            case PeerReply.Entered(null, _):
                await fetcher.FetchAsync(asked);
                return timing.BetweenTries / 4;
            case PeerReply.Entered(var problem, var isRefused):
                wait.Say($"{asked} refused to let {setup.Self} join the cluster: {problem}");
                await fetcher.FetchAsync(asked); // if another node has just taken this id, the newer topology shows it, and ends the pause
                return isRefused ? timing.BetweenEntries : timing.BetweenTries * 5;
            default:
                wait.Say($"{asked} has not answered the request of {setup.Self} to join the cluster.");
                return timing.BetweenTries * 5;
        }
    }

    /// <summary>Says why a node that joins has no topology yet. Returns the pause before the next try.</summary>
    public TimeSpan AwaitCluster(Dictionary<NodeId, RegisterWord> words)
    {
        wait.Say(
            words.Count == 0
                ? $"{setup.Self} is trying to join the cluster, but none of the members that it was given can be reached: {string.Join(", ", setup.Topology.Members.ToArray().Where(member => member.Id != setup.Self).Select(member => $"{member.Id} at {member.PeerEndpoint}"))}. {network.Peers.Health(setup.Topology.MemberIdsExcept(setup.Self)[0]).Problem}".TrimEnd()
                : $"{setup.Self} is trying to join the cluster, which is not founded yet."
        );
        return timing.BetweenTries;
    }

    // Only members are told of a forced topology. A node that is still waiting to join has nothing to lose, and follows by itself.
    private async Task<bool> TryFollowForcedAsync(NodeId member, Epoch theirs) =>
        theirs.Lineage != known.Epoch.Lineage
        && theirs.Number > known.Epoch.Number
        && await calls.AskAsync(member, RegisterRequest.Ask.Instance, stopping) is RegisterReply.Known(_, { } decree)
        && await acceptor.AnswerAsync(new RegisterRequest.Force(decree)) is RegisterReply.Learned;
}
