using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Jobs;

/// <summary>Jobs of one slot that a node has sent together.</summary>
/// <param name="Jobs">The jobs, in the order in which they have to run.</param>
/// <param name="IsToFallback">See <see cref="Requests.LeaderChoice.IsFallback"/>.</param>
internal sealed record JobBatch(Job[] Jobs, bool IsToFallback)
{
    /// <summary>The role in which the node is asked.</summary>
    public LeaderRole Role { get; init; }

    /// <summary>True if no owner with room was found, so that a full one runs the jobs, as far as they only remove.</summary>
    public bool IsLastResort { get; init; }

    /// <summary>True if the jobs that <see cref="Job.MayBeStale"/> are to be answered even without a quorum.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>The receipt to store with the batch, or the one that its job asks for; null for none.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>True if any job may change keys.</summary>
    public bool IsWrite => Array.Exists(Jobs, static job => job.IsWrite);
}
