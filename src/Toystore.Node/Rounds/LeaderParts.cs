using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Node.Watching;

namespace Toystore.Node.Rounds;

/// <summary>The parts that a leader's rounds work with.</summary>
internal sealed record LeaderParts(
    CoordinationParts Coordination,
    Coordinator Coordinator,
    KeyOpener Opener,
    CollectionCache Cache,
    CollectionTidier Tidier,
    SlotFloors Floors,
    KeyspaceLimits Limits,
    LongWork LongWork
)
{
    /// <summary>The ballots that this node holds. The leader sets it, since they need its queues.</summary>
    public Leads Leads { get; init; } = null!;

    /// <summary>The action that ends the long polls for a key, which this node has changed without having a copy.</summary>
    public Action<Key> Wake { get; init; } = null!;

    /// <summary>The longest wait for ballots that counts against a script's time. After a longer one, it is sent again.</summary>
    public TimeSpan BallotWaitMax => Coordination.Limits.Timeout / 4;

    /// <summary>The snapshots that backups read.</summary>
    public SlotSnapshots Snapshots { get; } = new(Limits.CollectionBytesMax, Coordination.Random, Coordination.Time);

    /// <inheritdoc cref="Rounds.RefusedReads"/>
    public RefusedReads RefusedReads { get; } = new(Coordination.Time);

    /// <inheritdoc cref="WatchedVersions"/>
    public WatchedVersions Watched { get; } = new();

    /// <summary>The memory for the keys that one slot has open in a round, in bytes.</summary>
    public required long OpenBytesMax { get; init; }

    /// <inheritdoc cref="PackingLimits"/>
    public required PackingLimits Packing { get; init; }

    /// <summary>The action that logs the commands which the scripts of a user were refused.</summary>
    public required Action<string, List<ScriptRefusal>> Refused { get; init; }

    /// <summary>The streams that carry the events of commands to keyspace notifications.</summary>
    public required ChangeStreams Streams { get; init; }

    /// <inheritdoc cref="HoldReleases"/>
    public required HoldReleases Releases { get; init; }

    /// <summary>The publisher of the messages of scripts and transactions.</summary>
    public required Publisher Publisher { get; init; }

    /// <summary>The lister of the cluster's keys, for jobs that call <c>KEYS</c> or <c>SCAN</c>.</summary>
    public KeyLister Lister { get; init; } = null!;

    /// <summary>The function that answers a script's command about the server, such as <c>INFO</c>, for the job's user.</summary>
    public Func<string?, WordList, ValueTask<Reply>> AskServerAsync { get; init; } = null!;

    /// <summary>The function that logs a user's command from a script. Returns false if the command must be refused.</summary>
    public Func<string?, string, ValueTask<bool>> AuditAsync { get; init; } = null!;

    /// <summary>
    /// The bound of the work that changes large strings, each of which is in memory several times on its way to the disks.
    /// </summary>
    public required Turnstile LargeWrites { get; init; }
}
