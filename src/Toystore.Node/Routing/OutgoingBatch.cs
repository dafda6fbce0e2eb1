using Toystore.Core.Placement;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <summary>Jobs that a node sends together, and the slots that they keep busy meanwhile.</summary>
/// <param name="route">The route of its first job.</param>
/// <param name="places">The number of places that it may take in the node's <see cref="Requests.WorkWindow"/>.</param>
internal sealed class OutgoingBatch(Route route, int places)
{
    /// <summary>The number of jobs in a batch, as long as batches are quick.</summary>
    public const int JobsAtMost = 256;

    private const int JobsAtLeast = 16;
    private const int BytesMax = 4 << 20;

    private Route _route = route;

    /// <summary>The jobs, in the order in which they have to run.</summary>
    public List<PendingJob> Jobs { get; } = new(1);

    /// <summary>The first and the last job of each chain, as far as that is in the batch.</summary>
    public List<(PendingJob First, PendingJob Last)> Chains { get; } = new(1);

    /// <summary>The slots, each once.</summary>
    public List<Slot> Slots { get; } = new(1);

    /// <summary>The timestamp at which it was made.</summary>
    public long MadeAt { get; init; }

    /// <summary>The jobs that have left their lines until it has ended; null for none.</summary>
    public List<PendingJob>? Followers { get; set; }

    /// <summary>The number of jobs that it may have.</summary>
    public int JobsMax { get; set; } = JobsAtMost;

    /// <summary>The length of the jobs, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of places that it takes in the window: one for each job that has brought new slots.</summary>
    public int Places { get; private set; }

    /// <summary>True if the batch is one <see cref="LargeChange"/>.</summary>
    public bool IsLarge => Jobs is [{ IsLarge: true }];

    /// <summary>True if the batch is one long poll.</summary>
    public bool IsPoll => _route.Kind == RouteKind.Poll;

    /// <summary>True if the hub has to run the batch.</summary>
    public bool IsForHub =>
        _route.Kind == RouteKind.Hub && (Slots.Count > 1 || Jobs.Exists(static job => job.Job.OnlySlot is null || job.Home is null));

    /// <summary>See <see cref="JobBatch.IsShared"/>.</summary>
    public bool IsShared => Slots.Count > 1 && Jobs.TrueForAll(static job => job.Route.Shared.Kind == RouteKind.SameOwners);

    /// <summary>True if the batch may take a job with a slot that it does not have yet.</summary>
    public bool TakesSlots =>
        Jobs.Count == 0 || (_route.Kind is RouteKind.SameOwners or RouteKind.Hub && Places < places && Slots.Count < JobBatch.SlotsMax);

    /// <summary>Adds a job if it fits. The caller then gives the batch the job's slots.</summary>
    public bool TryAdd(PendingJob job, bool bringsSlots)
    {
        if (Jobs.Count > 0)
        {
            var isFull = Jobs.Count >= JobsMax || Bytes + job.Bytes >= BytesMax || (bringsSlots && !TakesSlots);
            if (isFull || IsPoll || IsLarge || job.IsLarge || RouteWith(job, bringsSlots) is not { } common)
            {
                return false;
            }

            _route = common;
        }

        Jobs.Add(job);
        Bytes += job.Bytes;
        Places += bringsSlots ? 1 : 0;
        return true;
    }

    /// <summary>Returns the size of the next batches of its slots, after this one has taken such a share of its time.</summary>
    public int NextJobsMax(double shareOfTime) =>
        shareOfTime switch
        {
            > 1.0 / 4 => Math.Max(JobsAtLeast, Jobs.Count / 2),
            < 1.0 / 16 => Math.Clamp(2 * Jobs.Count, Math.Max(JobsAtLeast, JobsMax), JobsAtMost),
            _ => Math.Max(JobsAtLeast, JobsMax),
        };

    // Returns null if no route suits both the batch and the job.
    private Route? RouteWith(PendingJob job, bool bringsSlots)
    {
        if (_route.Kind == RouteKind.Hub)
        {
            return job.Route.JoinsOtherSlots && !(job.Route.IsFragile && bringsSlots) ? _route : null;
        }

        if (job.Route == _route || job.Route.Shared == _route)
        {
            return _route;
        }

        // Both would end at the hub anyway.
        if (_route is { IsBorrowed: true, IsFragile: false } && (job.Route.IsBorrowed || job.Home is null))
        {
            return Route.ToHub;
        }

        return Slots is [var only] && job.Home == only ? new Route(RouteKind.OneSlot, _route.Lane) : null;
    }
}
