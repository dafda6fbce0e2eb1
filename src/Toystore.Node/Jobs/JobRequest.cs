using Toystore.Commands;
using Toystore.Node.Runtime;

namespace Toystore.Node.Jobs;

/// <summary>A batch of jobs at its leader. Its result is the replies of the first jobs; those after them have not run.</summary>
internal sealed class JobRequest(JobBatch batch, ulong since, Deadline deadline) : Completion<IReadOnlyList<Reply>>
{
    /// <summary>The batch.</summary>
    public JobBatch Batch => batch;

    /// <summary>The number of the topology in which the slot last changed, by which the sender has chosen this node.</summary>
    public ulong Since => since;

    /// <summary>The deadline of the sender.</summary>
    public Deadline Deadline => deadline;

    /// <summary>The jobs that its round runs: all, or none if it has to be sent again.</summary>
    public Job[] Jobs { get; set; } = batch.Jobs;

    /// <summary>The replies so far.</summary>
    public List<Reply> Replies { get; } = new(batch.Jobs.Length);

    /// <summary>The next request of the same work; null for the last.</summary>
    public JobRequest? Next { get; set; }
}
