using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Forces a topology: the operator's way out when too many acceptors are lost for good.</summary>
internal sealed class TopologyForcing(
    NodeId self,
    KnownTopology known,
    HostedAcceptor acceptor,
    RegisterCalls calls,
    AcceptorPicker picker,
    NodeRandom random,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// Puts the newest known topology under a new lineage, with acceptors that can be reached, and tells all members that can be reached.
    /// Refused unless that topology is <paramref name="expected"/>, all members answer except those named as lost, and the present
    /// acceptors cannot decide. Called again for the same topology, it tells the members that were not reached before.
    /// </summary>
    public Task<ForceOutcome> ForceAsync(Epoch expected, IReadOnlyCollection<NodeId> lost, CancellationToken cancellationToken) =>
        ForceAsync(expected, lost, next: null, what: "", cancellationToken);

    /// <summary>
    /// Forces the topology that follows <paramref name="last"/>; the members that it removes are the lost ones. They are never members of
    /// the new lineage, so a failover cannot stop half way.
    /// </summary>
    public Task<ForceOutcome> ForceRemovalAsync(Topology last, Topology next, string what, CancellationToken cancellationToken) =>
        ForceAsync(last.Epoch, [.. last.MemberIds().Except(next.MemberIds())], next, what, cancellationToken);

    private async Task<ForceOutcome> ForceAsync(
        Epoch expected,
        IReadOnlyCollection<NodeId> lost,
        Topology? next,
        string what,
        CancellationToken cancellationToken
    )
    {
        if (known.Newest is not { } newest)
        {
            return new ForceOutcome($"{self} has no topology to force.");
        }

        var words = await calls.WordsAsync(newest.Edition.Topology.MemberIds(), tells: false, cancellationToken);
        var isForcedAlready =
            next is null
            && newest.Decree.Epoch != expected
            && newest.Decree.Epoch.Lineage != expected.Lineage
            && newest.Edition.Notes.Any(note => note.Epoch == expected);
        if (isForcedAlready)
        {
            return await TellAsync(newest, words, cancellationToken);
        }

        if (Objection(newest, expected, lost, words) is { } objection)
        {
            return new ForceOutcome(objection);
        }

        var disks = AcceptorPicker.DisksIn(words);
        var epoch = new Epoch(DrawLineageOtherThan(newest.Decree.Epoch.Lineage), newest.Decree.Epoch.Number + 1);
        var gone = lost.Count == 0 ? "" : $"; lost: {string.Join(", ", lost.Order())}";
        var edition = newest.Edition.Next(
            next ?? newest.Edition.Topology,
            epoch,
            self,
            time.GetUtcNow(),
            $"{what} Forced in the place of {expected}, whose acceptors ({newest.Decree.AcceptorList()}) could not decide{gone}.".TrimStart()
        );
        var decree = newest.Decree.Forced(epoch.Lineage, picker.Choose([], edition.Topology, disks), edition.Encode());
        if (await acceptor.AnswerAsync(new RegisterRequest.Force(decree)) is not RegisterReply.Learned)
        {
            return new ForceOutcome($"{self} could not save the forced topology, or has learned a newer one. Check the topology again.");
        }

        logger.Forced(epoch, expected);
        return await TellAsync(new KnownDecree(decree, edition), words, cancellationToken);
    }

    private string? Objection(KnownDecree newest, Epoch expected, IReadOnlyCollection<NodeId> lost, Dictionary<NodeId, RegisterWord> words)
    {
        if (newest.Decree.Epoch != expected)
        {
            return $"The newest topology that {self} knows is {newest.Decree.Epoch}, not {expected}. Check it again before you force it.";
        }

        if (lost.Except(newest.Edition.Topology.MemberIds()).ToArray() is { Length: > 0 } strangers)
        {
            return $"Not in the cluster: {List(strangers)}. Name only members.";
        }

        if (lost.Where(member => member == self || words.ContainsKey(member)).ToArray() is { Length: > 0 } living)
        {
            return $"Named as lost, but answering: {List(living)}.";
        }

        if (newest.Edition.Topology.MemberIdsExcept(self).Except(words.Keys).Except(lost).ToArray() is { Length: > 0 } silent)
        {
            return $"Not answering, and not named as lost: {List(silent)}. They may have a newer topology. Start them, and name as lost only those that will never come back.";
        }

        if (
            words.FirstOrDefault(word => word.Value.Newest.Number > newest.Decree.Epoch.Number) is
            { Key: var ahead, Value.Newest: { Number: > 0 } newer }
        )
        {
            return $"{ahead} knows {newer}, which is newer. If you have to force a topology, force that one, on that node.";
        }

        var left = newest.Decree.AcceptorsLeft(acceptor.Name, words).ToArray();
        return left.Length >= Instance.Majority(newest.Decree.Acceptors.Length)
            ? $"Enough acceptors are up ({List(left)}): nothing has to be forced. Make the change as usual."
            : null;
    }

    // A member that has forgotten everything accepts the forced decree like any other.
    private async Task<ForceOutcome> TellAsync(
        KnownDecree forced,
        Dictionary<NodeId, RegisterWord> words,
        CancellationToken cancellationToken
    )
    {
        var told = new List<NodeId> { self };
        foreach (var (member, word) in words)
        {
            if (word.Newest == forced.Decree.Epoch)
            {
                told.Add(member);
                continue;
            }

            var reply = await calls.AskAsync(member, new RegisterRequest.Force(forced.Decree), cancellationToken);
            if (
                reply is RegisterReply.Learned
                || (reply is RegisterReply.Overtaken(_, var later) && later.Epoch.Lineage == forced.Decree.Epoch.Lineage)
            )
            {
                told.Add(member);
            }
        }

        var missing = forced.Edition.Topology.MemberIds().Except(told).Order().ToArray();
        return new ForceOutcome(null)
        {
            Epoch = forced.Decree.Epoch,
            Told = [.. told.Order()],
            NotTold = missing,
        };
    }

    private ulong DrawLineageOtherThan(ulong other)
    {
        ulong drawn;
        do
        {
            drawn = random.Next();
        } while (drawn == 0 || drawn == other);
        return drawn;
    }

    private static string List(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.Order());
}

/// <summary>The outcome of forcing a topology.</summary>
/// <param name="Problem">The reason why the topology was not forced; null if it was.</param>
internal sealed record ForceOutcome(string? Problem)
{
    /// <summary>The epoch that is in force now.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>Members that have the forced topology.</summary>
    public IReadOnlyList<NodeId> Told { get; init; } = [];

    /// <summary>Members that do not have the forced topology.</summary>
    public IReadOnlyList<NodeId> NotTold { get; init; } = [];
}
