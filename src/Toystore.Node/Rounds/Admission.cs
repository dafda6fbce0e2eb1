using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Rounds;

/// <summary>The answer of an <see cref="Authority"/> to the question whether a request may run in this round.</summary>
internal abstract record Admission
{
    private Admission() { }

    /// <summary>The request may run.</summary>
    public static Admission Yes { get; } = new Admitted();

    /// <summary>The request has to be sent again, since its slot has changed owners or queues.</summary>
    public static Admission Later { get; } = new Postponed();

    /// <inheritdoc cref="Yes"/>
    public sealed record Admitted : Admission;

    /// <inheritdoc cref="Later"/>
    public sealed record Postponed : Admission;

    /// <summary>Another node has to run the request.</summary>
    public sealed record Redirected(Redirect To) : Admission;

    /// <summary>The request fails, since its slot has no ballot.</summary>
    public sealed record Refused(WriteOutcome.NotDone Reason) : Admission;
}
