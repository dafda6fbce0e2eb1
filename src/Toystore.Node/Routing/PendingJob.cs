using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <summary>A job that waits for its reply at the node of its client. The lock of its <see cref="JobQueue"/> guards it.</summary>
/// <param name="job">The job.</param>
/// <param name="home">The slot whose leader runs it; null for the hub.</param>
/// <param name="route">Its route at first.</param>
internal sealed class PendingJob(Job job, Slot? home, Route route)
{
    /// <summary>The value of <see cref="Chain"/> for jobs that keep their order across slots.</summary>
    public const int AcrossSlots = -1;

    private readonly Slot _home = home ?? default;
    private readonly Slot[]? _slots =
        route.Kind == RouteKind.Poll ? []
        : home is null && !job.Keys.IsEmpty ? [.. job.Keys.ToArray().Select(static key => Slot.Of(key)).Distinct()]
        : null;

    /// <summary>The job.</summary>
    public Job Job { get; } = job;

    /// <summary>The slot whose leader runs it; null for the hub.</summary>
    public Slot? Home { get; } = home;

    /// <summary>The slots that it keeps busy, each once. A job for the hub that names no key has slot 0, where its receipt is.</summary>
    public ReadOnlySpan<Slot> Slots => _slots is null ? new ReadOnlySpan<Slot>(in _home) : _slots;

    /// <summary>The chain of its client in which it waits: the index of a slot, or <see cref="AcrossSlots"/>.</summary>
    public int Chain { get; } = home is { } slot && job.Client is not { OrdersAllSlots: true } ? slot.Index : AcrossSlots;

    /// <summary>The length of its requests and of the copies that it carries, in bytes.</summary>
    public long Bytes { get; } = job.Bytes + (job.Foreign.Count == 0 ? 0 : job.Foreign.Sum(static key => JobCodec.SizeBound(key.Dump)));

    /// <summary>The span of its request; null unless that is sampled.</summary>
    public Activity? Span { get; } = Spans.Current;

    /// <summary>The receiver of its reply.</summary>
    public IJobReceiver Receiver { get; set; } = null!;

    /// <summary>Its number for that receiver.</summary>
    public int NumberInList { get; init; }

    /// <summary>The follow-up that its reply may call for; null for none.</summary>
    public IFollowUp? FollowUp { get; init; }

    /// <summary>The steps that finish it once it is the first of its chain; null if it has to be sent.</summary>
    public Func<ValueTask<Reply>>? Steps { get; set; }

    /// <summary>The batches that it may join.</summary>
    public Route Route { get; set; } = route;

    /// <summary>Its place in the order of arrival.</summary>
    public long Number { get; set; }

    /// <summary>The next job of its chain.</summary>
    public PendingJob? Next { get; set; }

    /// <summary>The stage that it has reached.</summary>
    public JobStage Stage { get; set; }

    /// <summary>The index in <see cref="Slots"/> of the slot that it has last waited for.</summary>
    public int AwaitedSlot { get; set; }

    /// <summary>The timestamp at which it joined the queue.</summary>
    public long ArrivedAt { get; set; }

    /// <summary>The times that leaders have reported for it; null if all were short.</summary>
    public JobTimes? Times { get; set; }

    /// <summary>The timestamp from which its timeout runs. It moves on while the jobs ahead of it succeed.</summary>
    public long WaitsSince { get; set; }

    /// <summary>
    /// The timestamp at which a leader first left it unanswered; null if none has. It then gets the longer timeout of a job whose key is
    /// being loaded.
    /// </summary>
    public long? UnansweredAt { get; set; }

    /// <summary>The reason why its last attempt has not run; null if it has only waited for other jobs, or for a load.</summary>
    public string? Obstacle { get; set; }

    /// <summary>The number of times that it was first in a batch without any reply.</summary>
    public int Misses { get; set; }

    /// <summary>True once it has left its lines to wait for a slow batch.</summary>
    public bool HasSteppedAside { get; set; }

    /// <summary>True once its timeout was restarted because a leader sent it back.</summary>
    public bool IsRenewed { get; set; }

    /// <summary>True once the leader has said that the job is a <see cref="LargeChange"/>.</summary>
    public bool IsLarge { get; set; }

    /// <summary>Restarts the job's timeout at a timestamp, unless it already runs from a later one.</summary>
    public void ExcuseUntil(long timestamp) => WaitsSince = Math.Max(WaitsSince, timestamp);

    /// <summary>Keeps the job out of batches with other slots from now on, unless it needs the hub.</summary>
    public void GoAlone()
    {
        if (Home is not null && Route.JoinsOtherSlots)
        {
            Route = new Route(RouteKind.OneSlot, Route.Lane);
        }
    }
}

/// <summary>The stages of a <see cref="PendingJob"/>.</summary>
internal enum JobStage : byte
{
    /// <summary>The job is in no line: it is behind another of its chain, paused, or under way.</summary>
    Outside,

    /// <summary>The job waits in the lines of its slots.</summary>
    InLine,

    /// <summary>The job has got to the front of all its lines, and waits for a batch.</summary>
    Ready,

    /// <summary>The job has its reply.</summary>
    Ended,
}
