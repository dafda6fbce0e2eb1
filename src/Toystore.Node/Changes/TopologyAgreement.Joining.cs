using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Changes;

// The entry of a node that is no member: its question, the members' answer, and the message for a node that was a member once.
internal sealed partial class TopologyAgreement
{
    // Lasts until the change is final, and changes that are under way may come first.
    private static readonly TimeSpan EntryPatience = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The reason why this node is no longer a member, and what can be done, in sentences; null if it is a member, or never was one.
    /// </summary>
    public string? Departure => _displacement ?? (_current is { Edition: var edition } ? DepartureOf(edition) : null);

    private bool IsIn(Topology topology) => topology.Member(_setup.Self) is not null;

    private string? DepartureOf(Edition edition)
    {
        if (edition.Topology.FormerMember(_setup.Self) is not { } former)
        {
            return null;
        }

        var note = edition.Notes.FirstOrDefault(note => note.Epoch.Number == former.Gone);
        var when = note is null ? "" : string.Create(CultureInfo.InvariantCulture, $" on {note.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC");
        return former.Exit == MemberExit.Left
            ? $"{_setup.Self} has left the cluster with topology {former.Gone}{when}. Its data is no longer needed, so you can stop it."
            : $"{_setup.Self} was removed from the cluster with topology {former.Gone}{when}. It no longer serves requests, and keeps its data unchanged. To bring this machine back, start it with `toystore serve --join HOST:PORT` and the same directory: it joins under a new id and offers its data to the other members.";
    }

    // For a node that the newest topology does not name. Returns the pause before the next try.
    private async Task<TimeSpan> EnterAsync(Dictionary<NodeId, RegisterWord> words)
    {
        var edition = _current!.Edition;
        if (DepartureOf(edition) is { } departure)
        {
            Say(departure);
            return _timing.BetweenGossips;
        }

        if (!_setup.Joins)
        {
            Say(
                $"{_setup.Self} is not a member of the cluster (topology {edition.Topology.Epoch}). To add it, let it join: `toystore serve --join HOST:PORT`."
            );
            return _timing.BetweenGossips;
        }

        // The members would refuse too, but this needs none of them to be up.
        if (_setup.Member.Region is { } region && edition.Topology.Regions.Find(region) is null)
        {
            Say($"{_setup.Self} cannot join the cluster. {RegionProblems.Unknown(edition.Topology.Regions, region)}");
            return _timing.BetweenGossips;
        }

        var there = MembersOf(edition.Topology).Where(words.ContainsKey).ToArray();
        if (there.Length == 0)
        {
            Say(
                $"{_setup.Self} is trying to join the cluster, but no member can be reached: {string.Join(", ", edition.Topology.Members.ToArray().Select(member => $"{member.Id} at {member.PeerEndpoint}"))}."
            );
            return _timing.BetweenTries;
        }

        var asked = there[_random.Below(there.Length)];
        if (await TryFollowForcedAsync(asked, words[asked].Newest))
        {
            return _timing.BetweenTries / 4;
        }

        switch (
            await _network.Peers.CallAsync(
                asked,
                Epoch,
                new PeerRequest.Enter(_setup.Member),
                Deadline.After(EntryPatience, _time),
                Stopping
            )
        )
        {
            case PeerReply.Entered(null, _):
                await FetchAsync(asked);
                return _timing.BetweenTries / 4;
            case PeerReply.Entered(var problem, var isRefused):
                Say($"{asked} refused to let {_setup.Self} join the cluster: {problem}");
                await FetchAsync(asked); // if another node has just taken this id, the newer topology shows it, and ends the pause
                return isRefused ? _timing.BetweenEntries : _timing.BetweenTries * 5;
            default:
                Say($"{asked} has not answered the request of {_setup.Self} to join the cluster.");
                return _timing.BetweenTries * 5;
        }
    }

    // Only members are told of a forced topology. A node that is still waiting to join has nothing to lose, and follows by itself.
    private async Task<bool> TryFollowForcedAsync(NodeId member, Epoch theirs) =>
        theirs.Lineage != Epoch.Lineage
        && theirs.Number > Epoch.Number
        && await _calls.AskAsync(member, RegisterRequest.Ask.Instance, Stopping) is RegisterReply.Known(_, { } decree)
        && await Acceptor.AnswerAsync(new RegisterRequest.Force(decree)) is RegisterReply.Learned;

    private TimeSpan AwaitCluster(Dictionary<NodeId, RegisterWord> words)
    {
        Say(
            words.Count == 0
                ? $"{_setup.Self} is trying to join the cluster, but none of the members that it was given can be reached: {string.Join(", ", _setup.Topology.Members.ToArray().Where(member => member.Id != _setup.Self).Select(member => $"{member.Id} at {member.PeerEndpoint}"))}."
                : $"{_setup.Self} is trying to join the cluster, which is not founded yet."
        );
        return _timing.BetweenTries;
    }

    private async ValueTask<PeerReply> LetInAsync(PeerCall call, Member member)
    {
        if (member.Id != call.From)
        {
            return new PeerReply.Entered($"{call.From} cannot ask to join on behalf of {member.Id}.", IsRefused: true);
        }

        var isRefused = false;
        using var within = new CancellationTokenSource(call.Deadline.Remaining(_time), _time);
        try
        {
            var place = member.Region is null ? member.Zone : $"{member.Zone} of the region {member.Region}";
            var outcome = await ChangeAsync($"{member.Id} joined, at {member.PeerEndpoint} in zone {place}.", Join, within.Token);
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
