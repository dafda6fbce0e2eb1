using Toystore.Commands;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Jobs;

/// <summary>Jobs that a node has sent together. They have one slot, unless the batch is shared or for the hub.</summary>
/// <param name="Jobs">The jobs, in the order in which they have to run.</param>
/// <param name="IsToFallback">See <see cref="Requests.LeaderChoice.IsFallback"/>.</param>
internal sealed record JobBatch(Job[] Jobs, bool IsToFallback)
{
    /// <summary>The most slots that a sender puts into a shared batch.</summary>
    public const int SlotsMax = 256;

    /// <summary>
    /// True if jobs of many slots share one proposal and one receipt (docs/protocols/rounds.md). The leader skips the jobs that would wait.
    /// </summary>
    public bool IsShared { get; init; }

    /// <summary>The role in which the node is asked.</summary>
    public LeaderRole Role { get; init; }

    /// <inheritdoc cref="Requests.LeaderChoice.IsInRegion"/>
    public bool IsInRegion { get; init; }

    /// <summary>
    /// True if no owner with free space was found, so that an owner with a full disk runs the jobs that only remove data.
    /// </summary>
    public bool IsLastResort { get; init; }

    /// <summary>True if the jobs that <see cref="Job.MayBeStale"/> are to be answered even without a quorum.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>The receipt to store with the batch, or the one that its job asks for; null for none.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>True if any job may change keys.</summary>
    public bool IsWrite => Array.Exists(Jobs, static job => job.IsWrite);

    /// <summary>True if a job may be in a shared batch for the leader of its slot.</summary>
    public static bool MayShare(Job job) => job is { OnlySlot: not null, Purpose: SlotPurpose.None, Foreign.Count: 0 };

    /// <summary>Returns the reply of a job that its leader refuses. An ordered job outlasts a change of leader.</summary>
    public static Reply RefusalOf(Job job, WriteOutcome.NotDone reason) =>
        job.IsOrdered && reason.Is(RefusalCode.NoLeader) ? Reply.SendAgain.Instance : Errors.Of(reason);
}
