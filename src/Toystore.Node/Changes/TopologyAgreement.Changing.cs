using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

// Changes of the topology. A node that learns of a change tells others: see TopologyAgreement.Spreading.cs.
internal sealed partial class TopologyAgreement
{
    // The number of members of each region, besides the acceptors, that are asked for their disks at most.
    private const int CandidatesMax = 16;

    /// <summary>The reason why the cluster takes no change but that of its level; null once it has been raised.</summary>
    public string? RefusalBeforeRaise =>
        Edition?.Topology.Level.Number is < ClusterLevel.Newest and int level
            ? $"{PendingRaise.Opening(level)} Nothing else can be changed until it is raised: see `toystore cluster upgrade`."
            : null;

    /// <summary>
    /// Makes a change; ends when the change is final, or cannot be made. <paramref name="what"/>: a description of the change for the
    /// history. After a cancellation the outcome is unknown: the proposal may still be chosen.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public Task<TopologyOutcome> ChangeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken) =>
        RefusalBeforeRaise is { } refusal
            ? Task.FromResult(new TopologyOutcome(Edition, refusal))
            : ChangeAtAnyLevelAsync(what, change, cancellationToken);

    /// <summary>Makes a change as <see cref="ChangeAsync"/> does, even while the cluster waits for its raise.</summary>
    public async Task<TopologyOutcome> ChangeAtAnyLevelAsync(
        string what,
        Func<Edition, TopologyVerdict> change,
        CancellationToken cancellationToken
    )
    {
        if (_current is null || Acceptor.MustRead || _idConflict is not null)
        {
            return new TopologyOutcome(_current?.Edition, _problem ?? "The node is reading the topology.");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Stopping);
        switch (await AmendAsync(what, change, either.Token))
        {
            case AmendmentNext.Done(var newest):
                // The new acceptors may be other members, or a single one that then loses its disk. So the node that reports the change as
                // done keeps the decree, too, if its disk takes it in time.
                await Acceptor.AnswerAsync(new RegisterRequest.Learn(newest)).AsTask().WaitAsync(either.Token);
                return new TopologyOutcome(EditionOf(newest), null);
            case AmendmentNext.Refused(var newest, var reason):
                return new TopologyOutcome(EditionOf(newest), reason);
            default:
                return new TopologyOutcome(_current.Edition, "Too many changes are in progress. Try again in a moment.");
        }
    }

    private Task<AmendmentNext?> AmendAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken) =>
        _run.RunAsync(
            async () =>
            {
                var disks = await DisksAsync(_current!, cancellationToken);
                return new Amendment(_setup.Self, _current!.Decree, decree => Judge(decree, what, change, disks), Chance());
            },
            cancellationToken
        );

    // Asked right before the disks are named as acceptors: a disk may have been emptied since the last report.
    private async Task<Dictionary<NodeId, DiskId>> DisksAsync(Current known, CancellationToken cancellationToken)
    {
        var present = Array.ConvertAll(known.Decree.Acceptors.ToArray(), name => name.Node);
        var topology = known.Edition.Topology;
        NodeId[] others = [.. MembersOf(topology).Except(present).GroupBy(topology.RegionOf).SelectMany(region => SomeOf([.. region]))];
        var words = await _calls.WordsAsync(present.Concat(others), tells: false, cancellationToken);
        return DisksIn(words);
    }

    private static Dictionary<NodeId, DiskId> DisksIn(Dictionary<NodeId, RegisterWord> words) =>
        words.Where(word => word.Value.Disk != default).ToDictionary(word => word.Key, word => word.Value.Disk);

    private IEnumerable<NodeId> SomeOf(NodeId[] members)
    {
        var from = members.Length > CandidatesMax ? _random.Below(members.Length) : 0;
        return members.Skip(from).Concat(members.Take(from)).Take(CandidatesMax);
    }

    private Verdict Judge(Decree decree, string what, Func<Edition, TopologyVerdict> change, Dictionary<NodeId, DiskId> disks)
    {
        if (EditionOf(decree) is not { } edition)
        {
            return new Verdict.Refuse($"This release cannot read the topology of epoch {decree.Epoch}. Upgrade it first.");
        }

        switch (change(edition))
        {
            case TopologyVerdict.Settled:
                return Verdict.Settled.Instance;
            case TopologyVerdict.Refuse(var reason):
                return new Verdict.Refuse(reason);
            case TopologyVerdict.Next(var topology) wanted:
                var next = edition.Next(
                    topology,
                    new Epoch(decree.Epoch.Lineage, decree.Epoch.Number + 1),
                    _setup.Self,
                    _time.GetUtcNow(),
                    what,
                    wanted.IsProgress
                );
                next = next with { Options = wanted.Options ?? next.Options };
                var acceptors = ChooseAcceptors(decree.Acceptors, topology, disks);
                return acceptors.Count == 0
                    ? new Verdict.Refuse("No member could decide on the next topology.")
                    : new Verdict.Propose(decree.Next(acceptors, next.Encode()));
            case var other:
                throw new InvariantException($"an unknown verdict: {other}");
        }
    }

    private IReadOnlyList<AcceptorName> ChooseAcceptors(
        ReadOnlySpan<AcceptorName> present,
        Topology topology,
        Dictionary<NodeId, DiskId> disks
    )
    {
        var candidates = topology
            .Members.ToArray()
            .Select(member => new Candidate(member.Id, member.Zone, DiskOf(member.Id)) { Region = member.Region });
        return AcceptorChoice.Choose(present, candidates, topology.Regions.Voting);

        DiskId? DiskOf(NodeId node) =>
            node == _setup.Self ? Acceptor.Name.Disk
            : disks.TryGetValue(node, out var disk) ? disk
            : null;
    }

    private Random Chance() => new((int)_random.Next());
}
