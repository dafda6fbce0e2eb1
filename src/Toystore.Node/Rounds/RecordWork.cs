using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;

namespace Toystore.Node.Rounds;

/// <summary>
/// A read-modify-write of one record, over HTTP or <see cref="IToystore"/>. Unlike Redis jobs it sees versions, siblings and request ids,
/// and has its own W, durability and deadline.
/// </summary>
internal abstract class RecordWork(RecordWorkServices services, ClusterSnapshot cluster, Key key, WriteOptions options, Deadline deadline)
    : RoundWork(Slot.Of(key))
{
    private static readonly WriteOutcome Late = new WriteOutcome.NotDone(
        NotDoneReason.Overloaded,
        "The request timed out behind other atomic operations of its slot."
    );

    private static readonly WriteOutcome Undecided = new WriteOutcome.Unknown(
        0,
        0,
        "The request timed out before the owners confirmed it."
    );

    private readonly Completion<WriteAttempt> _outcome = new();
    private int _isTaken; // 1 once its round has started it or its deadline has cancelled it, whichever comes first
    private int _isAnswered;
    private bool _isRunning;
    private bool _awaitsProposal;
    private WriteAttempt _attempt;

    /// <summary>The key.</summary>
    public Key Key => key;

    /// <summary>The parts of the leader.</summary>
    protected RecordWorkServices Services => services;

    /// <summary>The topology under which the sender has chosen this node.</summary>
    protected ClusterSnapshot Cluster => cluster;

    /// <summary>The options of the request.</summary>
    protected WriteOptions Options => options;

    /// <summary>The deadline of the request.</summary>
    protected Deadline Deadline => deadline;

    /// <summary>The result of an update, which a successful outcome carries.</summary>
    protected UpdateResult? Result { get; set; }

    /// <summary>The commit, from <see cref="Open"/> on.</summary>
    protected PendingCommit Commit { get; private set; } = null!;

    /// <summary>Waits in the queue of its slot, until its deadline at most, and returns how it has ended.</summary>
    public ValueTask<WriteAttempt> RunInAsync(WorkQueues queues, bool toHub)
    {
        Span = Spans.Current;

        // Time out a little early, so that the refusal reaches the sender while it still waits. It would not know the outcome otherwise.
        var time = services.Time;
        services.Wheel.Schedule(this, Deadline.After(deadline.Remaining(time) * 7 / 8, time));
        queues.Add(this, toHub);
        return _outcome.Result;
    }

    /// <inheritdoc/>
    public sealed override void Open(RoundStart round)
    {
        services.Wheel.Cancel(this);
        Commit = new PendingCommit(Services.Snapshots, Services.Streams, Services.Publisher, Authority, deadline);
        _isRunning = Interlocked.Exchange(ref _isTaken, 1) == 0;
        if (_isRunning)
        {
            BeginRead(round.Reads);
        }
    }

    /// <inheritdoc/>
    public sealed override async ValueTask<Ending> RunAsync()
    {
        if (!_isRunning || !services.Cluster.IsSince(Slot, cluster.Topology.SinceOf(Slot)))
        {
            return Ending.RunAgain;
        }

        var ending = await PlanAsync();
        if (Commit.IsProposed)
        {
            _awaitsProposal = true;
            services.Wheel.Schedule(this, deadline); // a recovery may outlast the client's deadline
        }

        return ending;
    }

    /// <summary>Returns the outcome of an update that cannot add to the value that it has found.</summary>
    protected static WriteOutcome.NotDone CannotAdd(NotDoneReason problem) =>
        new(problem, problem == NotDoneReason.NotANumber ? "The value is not a number." : "The sum would be out of range.");

    /// <summary>Adds the read of the record to those of the round, if that suits.</summary>
    protected virtual void BeginRead(DigestReads reads) { }

    /// <summary>Reads the record, and returns the write or the outcome that follows from it.</summary>
    protected abstract ValueTask<Ending> PlanAsync();

    /// <summary>Returns the set of its write. <paramref name="shown"/>: the value as clients see it, without a counter's shares.</summary>
    protected WriteSet SetOf(in ClientWrite write, Value? shown, bool isAtomic)
    {
        if (services.Streams.AreEventsWanted)
        {
            var names = KeyEvents.OfWrite(options.Update, shown is not null, shown?.ExpiresAt is not null);
            Commit.AnnounceAfterwards([.. names.Select(name => new Change.Event(key, name))], messages: null);
        }

        return WriteSet.Of(key, write, options, isAtomic, deadline);
    }

    /// <inheritdoc/>
    protected override void Conclude(WriteAttempt attempt)
    {
        attempt = Commit.Conclude(attempt);
        _attempt = attempt.Outcome is WriteOutcome.Done done && Result is not null ? done with { Update = Result } : attempt;
    }

    /// <inheritdoc/>
    protected override void Answer(Exception? problem)
    {
        if (_awaitsProposal)
        {
            services.Wheel.Cancel(this);
        }

        if (!_isRunning || Interlocked.Exchange(ref _isAnswered, 1) == 1)
        {
            return;
        }

        if (problem is not null)
        {
            _outcome.Fail(problem);
        }
        else
        {
            _outcome.Complete(_attempt);
        }
    }

    protected internal override void OnDue()
    {
        if (Interlocked.Exchange(ref _isTaken, 1) == 0)
        {
            _outcome.Complete(Late, elsewhere: true);
        }
        else if (_awaitsProposal && Interlocked.Exchange(ref _isAnswered, 1) == 0)
        {
            _outcome.Complete(Undecided, elsewhere: true);
        }
    }
}

/// <summary>The services that every <see cref="RecordWork"/> of a node uses.</summary>
internal sealed record RecordWorkServices(
    CurrentCluster Cluster,
    TopologyLearner Learner,
    StoreRefusals StoreRefusals,
    CounterWrites CounterWrites,
    SlotSnapshots Snapshots,
    ChangeStreams Streams,
    Publisher Publisher,
    KeyReader KeyReader,
    KeyOpener Opener,
    NodeLimits Limits,
    TimerWheel Wheel,
    TimeProvider Time
);
