using System.Collections.Immutable;

namespace Toystore.Core.Agreement;

/// <summary>A request and its receiver, which may be the sender's own acceptor.</summary>
internal readonly record struct Outgoing(NodeId To, RegisterRequest Request);

/// <summary>The next step of an attempt: messages to send, usually none, and the outcome once the attempt has ended.</summary>
internal readonly record struct ProposalStep(ImmutableArray<Outgoing> Messages, ProposalOutcome? Outcome)
{
    internal static readonly ProposalStep Nothing = new([], null);
}

/// <summary>The outcome of an attempt.</summary>
internal abstract record ProposalOutcome
{
    private ProposalOutcome() { }

    /// <summary>
    /// Success: this decree was chosen. It is the attempt's own, or one that another proposer had begun with. The step's messages tell
    /// every node concerned.
    /// </summary>
    public sealed record Chosen(Decree Decree) : ProposalOutcome;

    /// <summary>Failure, because the instance was already decided; this is a later decree, not necessarily the next.</summary>
    public sealed record Overtaken(Decree Decree) : ProposalOutcome;

    /// <summary>
    /// Failure, because an acceptor has promised a higher ballot, <paramref name="By"/>: retry above it, after a pause. Acceptors may have
    /// accepted the proposed decree, which can then still be chosen later.
    /// </summary>
    public sealed record Beaten(Ballot By) : ProposalOutcome;

    /// <summary>
    /// Failure, because too few acceptors answered or agreed. <paramref name="Refusals"/>: their reasons, by node. Acceptors may have
    /// accepted the proposed decree, which can then still be chosen later.
    /// </summary>
    public sealed record Undecided(ImmutableArray<(NodeId Node, Refusal Reason)> Refusals) : ProposalOutcome;
}
