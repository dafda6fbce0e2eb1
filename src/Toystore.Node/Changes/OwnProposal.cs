namespace Toystore.Node.Changes;

/// <summary>
/// The proposal that this node makes of its own accord: to found the cluster, to read the register, to put options in force, or to claim
/// acceptors. The loop of <see cref="TopologyAgreement"/> runs one at a time, and does not wait for it.
/// </summary>
internal sealed class OwnProposal
{
    /// <summary>Completes when the last proposal has ended.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>True while a proposal runs. No other may begin then.</summary>
    public bool IsUnderway => !Ended.IsCompleted;

    /// <summary>Remembers a proposal that has just begun.</summary>
    public void Track(Task proposal) => Ended = proposal;
}
