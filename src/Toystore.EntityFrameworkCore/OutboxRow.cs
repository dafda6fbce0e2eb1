using System.ComponentModel;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// A job that is committed in the application's database, and that a relay has yet to enqueue. Applications do not use this class. It is
/// public and open to inheritance for compiled models and proxies.
/// </summary>
/// <remarks>Times are numbers, since some providers cannot sort a <see cref="DateTimeOffset"/>.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class OutboxRow : INotifyPropertyChanging, INotifyPropertyChanged
{
    // A model that tracks changes by notification demands these events. A tracked row never changes.
    event PropertyChangingEventHandler? INotifyPropertyChanging.PropertyChanging
    {
        add { }
        remove { }
    }

    event PropertyChangedEventHandler? INotifyPropertyChanged.PropertyChanged
    {
        add { }
        remove { }
    }

    /// <summary>The random id of the row, which names its receipt in the cluster.</summary>
    public virtual string Id { get; set; } = "";

    /// <summary>
    /// The number that all rows of a queue share. It is negated if the cluster has refused the row, and 0 until a relay has given it to a
    /// row of 0.9.0.
    /// </summary>
    public virtual long Lane { get; set; }

    /// <summary>The name of the queue.</summary>
    public virtual string Queue { get; set; } = "";

    /// <summary>The cluster's database that has the queue.</summary>
    public virtual int QueueDatabase { get; set; }

    /// <summary>True if the queue is not in the application's store, so that only a relay which has it registered can find it.</summary>
    public virtual bool IsInOtherStore { get; set; }

    /// <summary>The id of the job.</summary>
    public virtual string JobId { get; set; } = "";

    /// <summary>The full name of the job's class.</summary>
    public virtual string JobType { get; set; } = "";

    /// <summary>The stable name of the job's type; empty or null if it has none.</summary>
    public virtual string? JobTypeName { get; set; }

    /// <summary>The serialized job.</summary>
    public virtual byte[] Payload { get; set; } = [];

    /// <summary>The time at which the job was added, in ticks of UTC. It orders the rows of a lane.</summary>
    public virtual long AddedTicks { get; set; }

    /// <summary>The time at which the job is due, in Unix milliseconds; 0 if it has no delay.</summary>
    public virtual long DueMilliseconds { get; set; }

    /// <summary>The W3C id of the span that added the job; empty or null outside a trace.</summary>
    public virtual string? TraceParent { get; set; }

    /// <summary>The state of that trace; empty or null if it has none.</summary>
    public virtual string? TraceState { get; set; }
}
