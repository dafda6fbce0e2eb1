using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

// The operator's way out when too many acceptors are lost for good.
internal sealed partial class TopologyAgreement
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
        ForceAsync(last.Epoch, [.. MembersOf(last).Except(MembersOf(next))], next, what, cancellationToken);

    private async Task<ForceOutcome> ForceAsync(
        Epoch expected,
        IReadOnlyCollection<NodeId> lost,
        Topology? next,
        string what,
        CancellationToken cancellationToken
    )
    {
        if (_current is not { } known)
        {
            return new ForceOutcome($"{_setup.Self} has no topology to force.");
        }

        var words = await _calls.WordsAsync(MembersOf(known.Edition.Topology), tells: false, cancellationToken);
        if (
            next is null
            && known.Decree.Epoch != expected
            && known.Decree.Epoch.Lineage != expected.Lineage
            && known.Edition.Notes.Any(note => note.Epoch == expected)
        )
        {
            return await TellAsync(known, words, cancellationToken);
        }

        if (Objection(known, expected, lost, words) is { } objection)
        {
            return new ForceOutcome(objection);
        }

        var disks = DisksIn(words);
        var epoch = new Epoch(Lineage(known.Decree.Epoch.Lineage), known.Decree.Epoch.Number + 1);
        var gone = lost.Count == 0 ? "" : $"; lost: {string.Join(", ", lost.Order())}";
        var edition = known.Edition.Next(
            next ?? known.Edition.Topology,
            epoch,
            _setup.Self,
            _time.GetUtcNow(),
            $"{what} Forced in the place of {expected}, whose acceptors ({Names(known.Decree)}) could not decide{gone}.".TrimStart()
        );
        var decree = known.Decree.Forced(epoch.Lineage, ChooseAcceptors([], edition.Topology, disks), edition.Encode());
        if (await Acceptor.AnswerAsync(new RegisterRequest.Force(decree)) is not RegisterReply.Learned)
        {
            return new ForceOutcome(
                $"{_setup.Self} could not save the forced topology, or has learned a newer one. Check the topology again."
            );
        }

        _logger.Forced(epoch, expected);
        return await TellAsync(new Current(decree, edition), words, cancellationToken);
    }

    private string? Objection(Current known, Epoch expected, IReadOnlyCollection<NodeId> lost, Dictionary<NodeId, RegisterWord> words)
    {
        if (known.Decree.Epoch != expected)
        {
            return $"The newest topology that {_setup.Self} knows is {known.Decree.Epoch}, not {expected}. Check it again before you force it.";
        }

        if (lost.Except(MembersOf(known.Edition.Topology)).ToArray() is { Length: > 0 } strangers)
        {
            return $"Not in the cluster: {List(strangers)}. Name only members.";
        }

        if (lost.Where(member => member == _setup.Self || words.ContainsKey(member)).ToArray() is { Length: > 0 } living)
        {
            return $"Named as lost, but answering: {List(living)}.";
        }

        if (OthersIn(known.Edition.Topology).Except(words.Keys).Except(lost).ToArray() is { Length: > 0 } silent)
        {
            return $"Not answering, and not named as lost: {List(silent)}. They may have a newer topology. Start them, and name as lost only those that will never come back.";
        }

        if (
            words.FirstOrDefault(word => word.Value.Newest.Number > known.Decree.Epoch.Number) is
            { Key: var ahead, Value.Newest: { Number: > 0 } newer }
        )
        {
            return $"{ahead} knows {newer}, which is newer. If you have to force a topology, force that one, on that node.";
        }

        var left = AcceptorsLeft(known.Decree, words).ToArray();
        return left.Length >= Instance.Majority(known.Decree.Acceptors.Length)
            ? $"Enough acceptors are up ({List(left)}): nothing has to be forced. Make the change as usual."
            : null;
    }

    // A member that has forgotten everything accepts the forced decree like any other.
    private async Task<ForceOutcome> TellAsync(Current forced, Dictionary<NodeId, RegisterWord> words, CancellationToken cancellationToken)
    {
        var told = new List<NodeId> { _setup.Self };
        foreach (var (member, word) in words)
        {
            var reply =
                word.Newest == forced.Decree.Epoch
                    ? null
                    : await _calls.AskAsync(member, new RegisterRequest.Force(forced.Decree), cancellationToken);
            if (
                word.Newest == forced.Decree.Epoch
                || reply is RegisterReply.Learned
                || (reply is RegisterReply.Overtaken(_, var later) && later.Epoch.Lineage == forced.Decree.Epoch.Lineage)
            )
            {
                told.Add(member);
            }
        }

        var missing = MembersOf(forced.Edition.Topology).Except(told).Order().ToArray();
        return new ForceOutcome(null)
        {
            Epoch = forced.Decree.Epoch,
            Told = [.. told.Order()],
            NotTold = missing,
        };
    }

    private ulong Lineage(ulong other)
    {
        ulong drawn;
        do
        {
            drawn = _random.Next();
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
