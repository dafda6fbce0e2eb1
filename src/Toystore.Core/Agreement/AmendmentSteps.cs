using System.Collections.Immutable;

namespace Toystore.Core.Agreement;

/// <summary>
/// The next step of an <see cref="Amendment"/>: messages to send, and the new state of the amendment; null if it goes on waiting as before.
/// </summary>
internal readonly record struct AmendmentStep(ImmutableArray<Outgoing> Messages, AmendmentNext? Next);

/// <summary>The event that an amendment waits for, or its result.</summary>
internal abstract record AmendmentNext
{
    private AmendmentNext() { }

    /// <summary>
    /// Waiting for answers: pass them to <see cref="Amendment.Heard"/>. Requests without an answer may be sent again
    /// (<see cref="Amendment.Again"/>); after a timeout, call <see cref="Amendment.TooLong"/>.
    /// </summary>
    public sealed record Answers : AmendmentNext
    {
        /// <summary>The only instance.</summary>
        public static readonly Answers Instance = new();
    }

    /// <summary>
    /// Backoff of this length; then call <see cref="Amendment.Rested"/>. <paramref name="Refusals"/>: the nodes that refused the attempt
    /// that has just failed, and their reasons; empty if another proposer was faster, or too few nodes answered.
    /// </summary>
    public sealed record Pause(TimeSpan Length, ImmutableArray<(NodeId Node, Refusal Reason)> Refusals) : AmendmentNext;

    /// <summary>
    /// Success: <paramref name="Newest"/> is the newest decree known, and contains the change or follows a decree that does.
    /// </summary>
    public sealed record Done(Decree Newest) : AmendmentNext;

    /// <summary>Failure: the change does not apply to <paramref name="Newest"/>.</summary>
    public sealed record Refused(Decree Newest, string Reason) : AmendmentNext;
}

/// <summary>The response of a change to the newest decree.</summary>
internal abstract record Verdict
{
    private Verdict() { }

    /// <summary>A new decree, which should come next (<see cref="Decree.Next"/>).</summary>
    public sealed record Propose(Decree Next) : Verdict;

    /// <summary>Nothing to do: the newest decree already has what the change wants.</summary>
    public sealed record Settled : Verdict
    {
        /// <summary>The only instance.</summary>
        public static readonly Settled Instance = new();
    }

    /// <summary>A refusal, because the change is not possible; the reason is a sentence for the operator.</summary>
    public sealed record Refuse(string Reason) : Verdict;
}
