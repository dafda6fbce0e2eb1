using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Blocking;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Rounds;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that a leader needs for its rounds, the batches of jobs that it runs and commits together.</summary>
internal sealed record LeaderParts(
    CoordinationParts Coordination,
    KeyReader KeyReader,
    KeyOpener Opener,
    CollectionCache Cache,
    CollectionTidier Tidier,
    SlotFloors Floors,
    KeyspaceLimits KeyspaceLimits,
    LongWork LongWork
)
{
    /// <summary>The ballots that this node holds.</summary>
    public required Leads Leads { get; init; }

    /// <summary>Acquires ballots: the right to run a slot's jobs.</summary>
    public required LeadClaims Claims { get; init; }

    /// <summary>The long polls of blocked clients.</summary>
    public KeyWaiters Waiters => field ??= new(Coordination.Time);

    /// <summary>The snapshots that backups read.</summary>
    public required SlotSnapshots Snapshots { get; init; }

    /// <summary>The action that tells the marked caches of a key that a job uses without naming it.</summary>
    public required Action<Key> NoteCacheUse { get; init; }

    /// <inheritdoc cref="Rounds.RefusedReads"/>
    public RefusedReads RefusedReads { get; } = new(Coordination.Time);

    /// <inheritdoc cref="WatchedVersions"/>
    public WatchedVersions Watched { get; } = new();

    /// <summary>The memory for the keys that one slot has open in a round, in bytes.</summary>
    public required long OpenBytesMax { get; init; }

    /// <inheritdoc cref="PackingLimits"/>
    public required PackingLimits Packing { get; init; }

    /// <summary>The action that logs the commands that were denied to a user's scripts.</summary>
    public required Action<string, List<ScriptRefusal>> Refused { get; init; }

    /// <summary>The streams that carry the events of commands to keyspace notifications.</summary>
    public required ChangeStreams Streams { get; init; }

    /// <inheritdoc cref="HoldReleases"/>
    public required HoldReleases Releases { get; init; }

    /// <summary>The publisher of the messages of scripts and transactions.</summary>
    public required Publisher Publisher { get; init; }

    /// <summary>The lister of the cluster's keys, for jobs that call <c>KEYS</c> or <c>SCAN</c>.</summary>
    public required KeyLister Lister { get; init; }

    /// <summary>The function that answers a script's command about the server, such as <c>INFO</c>, for the job's user.</summary>
    public required Func<string?, WordList, ValueTask<Reply>> AskServerAsync { get; init; }

    /// <summary>The function that logs a user's command from a script. Returns false if the command must be refused.</summary>
    public required Func<string?, string, ValueTask<bool>> AuditAsync { get; init; }

    /// <summary>
    /// Limits concurrent changes of large strings, because each string is in memory several times on its way to the disks.
    /// </summary>
    public required Turnstile LargeWrites { get; init; }

    public AuthorityServices AuthorityServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Store,
            Coordination.Replica,
            Coordination.Leaders,
            Coordination.StoreRefusals,
            Leads,
            Claims,
            Snapshots,
            Releases,
            Coordination.ProposalServices,
            Coordination.Limits,
            Coordination.Time
        );

    public CommandWorkServices CommandWorkServices =>
        field ??= new(
            Coordination.Random,
            Coordination.Waits,
            Leads,
            Snapshots,
            Streams,
            Publisher,
            LargeWrites,
            KeyspaceLimits,
            JobChangesServices,
            JobRunnerServices,
            OpenedKeysServices,
            Coordination.Limits,
            Coordination.Time
        );

    public JobChangesServices JobChangesServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Random,
            Coordination.Store,
            Coordination.Fitness,
            Coordination.StoreRefusals,
            Claims,
            Waiters,
            RefusedReads,
            Packing,
            Opener,
            Cache,
            Tidier,
            Floors,
            LongWork,
            Coordination.CommitServices,
            LeftoversServices,
            Coordination.Limits,
            Coordination.Time
        );

    public JobQueriesServices JobQueriesServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Peers,
            Coordination.HintStore,
            Coordination.Reach,
            Coordination.Reader,
            Publisher,
            Lister,
            AskServerAsync,
            AuditAsync,
            Coordination.Limits,
            Coordination.Wheel,
            Coordination.Time
        );

    public JobRunnerServices JobRunnerServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Clock,
            Coordination.Counters,
            Coordination.Random,
            Coordination.Replica,
            Coordination.Reach,
            Snapshots,
            Watched,
            Refused,
            KeyReader,
            LongWork,
            JobQueriesServices,
            MissedKeysServices,
            Coordination.Limits,
            Coordination.Time
        );

    public LeftoversServices LeftoversServices =>
        field ??= new(Coordination.Cluster, Coordination.CommitServices, Coordination.Limits, Coordination.Time);

    public MissedKeysServices MissedKeysServices =>
        field ??= new(Coordination.Cluster, Coordination.Counters, NoteCacheUse, Watched, Cache, Coordination.Time);

    public OpenedKeysServices OpenedKeysServices =>
        field ??= new(
            Coordination.Store,
            Coordination.Replica,
            OpenBytesMax,
            Opener,
            Coordination.DigestReadsServices,
            Coordination.Limits,
            Coordination.Time
        );

    public RecordWorkServices RecordWorkServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Learner,
            Coordination.StoreRefusals,
            Coordination.CounterWrites,
            Snapshots,
            Streams,
            Publisher,
            KeyReader,
            Opener,
            Coordination.Limits,
            Coordination.Wheel,
            Coordination.Time
        );

    public RoundServices RoundServices =>
        field ??= new(
            Coordination.Cluster,
            Coordination.Clock,
            Leads,
            Claims,
            AuthorityServices,
            Coordination.CommitServices,
            Coordination.DigestReadsServices,
            Coordination.Limits,
            Coordination.Time
        );
}
