using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Turns changes of the topology into proposals for the register, and reports their outcomes.</summary>
internal sealed class TopologyProposer(
    NodeId self,
    KnownTopology known,
    HostedAcceptor acceptor,
    AmendmentQueue amendments,
    AcceptorPicker picker,
    IdCheck idCheck,
    TopologyWait wait,
    NodeRandom random,
    TimeProvider time,
    CancellationToken stopping
)
{
    /// <summary>The reason why the cluster takes no change but that of its level; null once it has been raised.</summary>
    public string? RefusalBeforeRaise =>
        known.Newest?.Edition.Topology switch
        {
            { Level.Number: < ClusterLevel.Newest and var level } =>
                $"{PendingRaise.Opening(level)} Nothing else can be changed until it is raised: see `toystore cluster upgrade`.",
            { Settings.Electorate.IsOpen: false } => PendingRaise.Inheriting,
            _ => null,
        };

    /// <summary>
    /// Makes a change; ends when the change is final, or cannot be made. <paramref name="what"/>: a description of the change for the
    /// history. After a cancellation the outcome is unknown: the proposal may still be chosen.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public Task<TopologyOutcome> ChangeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken) =>
        RefusalBeforeRaise is { } refusal
            ? Task.FromResult(new TopologyOutcome(known.Newest?.Edition, refusal))
            : ChangeAtAnyLevelAsync(what, change, cancellationToken);

    /// <summary>Makes a change as <see cref="ChangeAsync"/> does, even while the cluster waits for its raise.</summary>
    public async Task<TopologyOutcome> ChangeAtAnyLevelAsync(
        string what,
        Func<Edition, TopologyVerdict> change,
        CancellationToken cancellationToken
    )
    {
        if (known.Newest is null || acceptor.MustRead || idCheck.HasConflict)
        {
            return new TopologyOutcome(known.Newest?.Edition, wait.Problem ?? "The node is reading the topology.");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        switch (await AmendAsync(what, change, either.Token))
        {
            case AmendmentNext.Done(var newest):
                // The new acceptors may be other members, or a single one that then loses its disk. So the node that reports the change as
                // done keeps the decree, too, if its disk takes it in time.
                await acceptor.AnswerAsync(new RegisterRequest.Learn(newest)).AsTask().WaitAsync(either.Token);
                return new TopologyOutcome(known.EditionOf(newest), null);
            case AmendmentNext.Refused(var newest, var reason):
                return new TopologyOutcome(known.EditionOf(newest), reason);
            default:
                return new TopologyOutcome(known.Newest.Edition, "Too many changes are in progress. Try again in a moment.");
        }
    }

    /// <summary>
    /// Proposes a change, even if this node may not use its topology yet. Returns null if too many changes are in progress.
    /// </summary>
    public Task<AmendmentNext?> AmendAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken) =>
        amendments.RunAsync(
            async () =>
            {
                var disks = await picker.DisksAsync(known.Newest!, cancellationToken);
                return new Amendment(self, known.Newest!.Decree, decree => Judge(decree, what, change, disks), NewRandom());
            },
            cancellationToken
        );

    /// <summary>
    /// Proposes the first decree to the seeds. <paramref name="first"/>: makes that decree from the seeds that have promised.
    /// </summary>
    public Task<AmendmentNext?> FoundAsync(
        SeedList seeds,
        Func<IReadOnlyList<AcceptorName>, Decree> first,
        CancellationToken cancellationToken
    ) => amendments.RunAsync(() => Task.FromResult(new Amendment(self, seeds, first, NewRandom())), cancellationToken);

    private Verdict Judge(Decree decree, string what, Func<Edition, TopologyVerdict> change, Dictionary<NodeId, DiskId> disks)
    {
        if (known.EditionOf(decree) is not { } edition)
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
                    self,
                    time.GetUtcNow(),
                    what,
                    wanted.IsProgress
                );
                next = next with { Options = wanted.Options ?? next.Options };
                var acceptors = picker.Choose(decree.Acceptors, topology, disks);
                return acceptors.Count == 0
                    ? new Verdict.Refuse("No member could decide on the next topology.")
                    : new Verdict.Propose(decree.Next(acceptors, next.Encode()));
            case var other:
                throw new InvariantException($"an unknown verdict: {other}");
        }
    }

    private Random NewRandom() => new((int)random.Next());
}
