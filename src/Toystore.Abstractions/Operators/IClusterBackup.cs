using System.Text.Json.Serialization;
using Toystore.Queues;

namespace Toystore;

/// <summary>
/// A cluster as backups read it and restores write it (docs/protocols/backup.md). Any node answers. Every call may be repeated, and throws
/// <see cref="BackupException"/> if it fails.
/// </summary>
internal interface IClusterBackup
{
    /// <summary>Returns what a backup notes of the cluster, and the state of the backups that this node makes by itself.</summary>
    Task<BackupState> BackupStateAsync(CancellationToken cancellationToken);

    /// <summary>Has this node begin a backup to its own place, unless it is making one.</summary>
    Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken);

    /// <summary>Begins, renews or ends the snapshots of a cut.</summary>
    Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken);

    /// <summary>Reads the next keys of some slots from all their owners and stand-ins.</summary>
    Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken);

    /// <summary>Reads the next elements of a collection.</summary>
    Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken);

    /// <summary>Writes entries of different keys, and says what became of each.</summary>
    Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken);
}

/// <summary>A failure of a backup or a restore. The message says what to do.</summary>
internal sealed class BackupException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>True if the same call may succeed in a moment.</summary>
    public bool IsTransient { get; init; }

    /// <summary>True if a node has rejected the client's credentials, its rights or the way it connects.</summary>
    public bool IsRejection { get; init; }

    /// <summary>True if a file of the backup is missing or damaged.</summary>
    public bool IsDamage { get; init; }
}

/// <summary>A message that has entries, which travel as bytes behind its JSON (<see cref="EntryCodec.Pack"/>).</summary>
internal abstract record WithEntries
{
    /// <summary>The entries.</summary>
    [JsonIgnore]
    public IReadOnlyList<BackupEntry> Entries { get; set; } = [];
}

/// <summary>The parts of slots that are read.</summary>
internal enum SlotDetail
{
    /// <summary>The hash of each slot alone.</summary>
    Hashes,

    /// <summary>The keys that show something, as bare entries.</summary>
    Keys,

    /// <summary>The keys with their versions; a bare entry for each collection that has element records.</summary>
    Values,
}

/// <summary>A question for the content of slots.</summary>
/// <param name="Slots">The slots, ascending, all in one row of 128.</param>
/// <param name="Detail">The parts that are wanted.</param>
/// <param name="Prefix">The prefix of the wanted keys.</param>
/// <param name="After">The key of the first slot after which to go on; null for its beginning.</param>
internal sealed record SlotQuery(int[] Slots, SlotDetail Detail, byte[] Prefix, byte[]? After)
{
    /// <summary>The cut that is to be read; null for the present keys, as a restore lists them.</summary>
    public BackupCut? Cut { get; set; }
}

/// <summary>Keys of some slots, in the order of the store.</summary>
/// <param name="Slots">The state of each slot that the page reaches.</param>
/// <param name="Next">The last key that was looked at; null if the slots are complete.</param>
internal sealed record SlotPage(SlotState[] Slots, byte[]? Next) : WithEntries;

/// <summary>The state of a slot on one page.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Hash">The XOR of the hashes of its records on the page. For <see cref="SlotDetail.Hashes"/> that of the whole slot, or null
/// unless all that hold something of it agree.</param>
/// <param name="Doubt">The reason why acknowledged writes may be missing; null if none are.</param>
/// <param name="IsUnread">True if no owner that knows the slot has answered.</param>
internal sealed record SlotState(int Slot, ulong? Hash, string? Doubt, bool IsUnread)
{
    /// <summary>True if a member has lost its snapshots of the cut.</summary>
    public bool HasLostSnapshot { get; set; }
}

/// <summary>A question for the elements of a collection after a cursor, or from the first on.</summary>
internal sealed record PartQuery(byte[] Key, string? After)
{
    /// <summary>The cut that is to be read; null to read the collection as it is now.</summary>
    public BackupCut? Cut { get; set; }
}

/// <summary>Elements of a collection as one entry; no entry if the key holds no collection any more.</summary>
/// <param name="Next">The cursor of the next page; null on the last.</param>
/// <param name="Doubt">The reason why acknowledged elements may be missing; null if none are.</param>
internal sealed record PartPage(string? Next, string? Doubt) : WithEntries
{
    /// <summary>True if a member has lost its snapshots of the cut.</summary>
    public bool HasLostSnapshot { get; set; }

    /// <summary>True if the node is still reading the collection from a cut, so that the page has to be asked for again.</summary>
    public bool IsLoading { get; set; }
}

/// <summary>The fate of keys that have a value when they are restored.</summary>
internal enum RestoreMode
{
    /// <summary>The value stays.</summary>
    Missing,

    /// <summary>The key becomes as it was.</summary>
    Replace,

    /// <summary>The key becomes as it was, and keys that the backup lacks are deleted.</summary>
    Exact,

    /// <summary>The old values are put beside the value.</summary>
    Beside,
}

/// <summary>Entries to restore. A bare one deletes its key.</summary>
/// <param name="Id">The id of the restore, by which its writes are recognized.</param>
/// <param name="Begun">The time at which the restore first began, by the cluster's clock. Keys that were written later stay as they
/// are.</param>
/// <param name="Mode">The fate of keys that have a value.</param>
/// <param name="IsDryRun">True to write nothing.</param>
internal sealed record RestoreBatch(Guid Id, DateTimeOffset Begun, RestoreMode Mode, bool IsDryRun) : WithEntries
{
    /// <summary>The request for a work queue, in the place of entries. Its answer has one outcome.</summary>
    public QueueRequest? Queue { get; set; }
}

/// <summary>The fate of an entry that was to be restored.</summary>
internal enum Restored : byte
{
    /// <summary>The key had no value, and has those of the backup.</summary>
    Added,

    /// <summary>The key had another value, and has those of the backup.</summary>
    Replaced,

    /// <summary>The values of the backup stand beside that of the key.</summary>
    Beside,

    /// <summary>The key is not in the backup, and was deleted.</summary>
    Deleted,

    /// <summary>The key is as in the backup already.</summary>
    Same,

    /// <summary>The key has a value, which stays.</summary>
    Kept,

    /// <summary>The key was written or deleted after the restore had begun, and stays so.</summary>
    Newer,

    /// <summary>The values of the backup have expired.</summary>
    Expired,

    /// <summary>The cluster does not take the entry.</summary>
    Refused,

    /// <summary>The entry has to be sent again.</summary>
    Again,

    /// <summary>The key belongs to a work queue that was merged into the cluster's.</summary>
    Merged,

    /// <summary>The key belongs to a work queue that was skipped.</summary>
    Skipped,
}

/// <summary>The fate of each entry of a batch, as a <see cref="Restored"/>, and the reasons by index for those that failed.</summary>
internal sealed record RestoreAnswer(byte[] Outcomes, Dictionary<int, string> Problems);

/// <summary>The facts of a cluster that a backup notes, and the backups of the node that was asked.</summary>
/// <param name="Cluster">The id of the cluster.</param>
/// <param name="Node">The node that was asked.</param>
/// <param name="Level">The level of the cluster.</param>
/// <param name="Policies">The conflict policies, as <c>prefix=policy</c>.</param>
/// <param name="Now">The time by the node's clock.</param>
internal sealed record BackupState(string Cluster, string Node, int Level, string[] Policies, DateTimeOffset Now)
{
    /// <summary>The lineage of the topology, which tells a cluster from one that was founded anew under the same id.</summary>
    public string? Lineage { get; set; }

    /// <summary>The node's own backups; null if it has no place for them.</summary>
    public ScheduleState? Schedule { get; set; }
}

/// <summary>The backups that a node makes by itself.</summary>
/// <param name="Place">The place.</param>
/// <param name="EverySeconds">The time between two backups; null if they are made on request only.</param>
/// <param name="Keep">The rule of retention.</param>
/// <param name="Backups">The newest backups at the place, newest first.</param>
/// <param name="Running">The progress of the backup that this node is making; null if it makes none.</param>
/// <param name="Problem">The reason why the last try failed; null if it did not.</param>
internal sealed record ScheduleState(
    string Place,
    double? EverySeconds,
    string Keep,
    BackupSummary[] Backups,
    BackupProgress? Running,
    string? Problem
)
{
    /// <summary>The outcome of the node's last look at the place; null before the first.</summary>
    public PlaceListing? Listing { get; init; }
}

/// <summary>The outcome of a look at the place of the backups, besides the backups that are shown.</summary>
/// <param name="Older">The number of backups that are left out because they are older.</param>
/// <param name="Unusable">The number of backups that are left out because they are damaged, or dated in the future.</param>
/// <param name="Problem">The reason why the place could not be read; null if it could.</param>
internal sealed record PlaceListing(int Older, int Unusable, string? Problem = null);

/// <summary>The progress of a backup, a restore or a check.</summary>
/// <param name="Slots">The number of slots that are done, of 16,384.</param>
/// <param name="Keys">The number of keys in them.</param>
/// <param name="Bytes">The number of bytes written to the place, or read from it.</param>
internal sealed record BackupProgress(int Slots, long Keys, long Bytes);

/// <summary>A finished backup.</summary>
/// <param name="Id">The id, which begins with the time.</param>
/// <param name="Begun">The time before which every acknowledged write is in it, by the cluster's clock.</param>
/// <param name="Ended">The time after which no write is.</param>
/// <param name="Prefix">The prefix of its keys.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="BytesWritten">The number of bytes that it added to the place.</param>
/// <param name="IncompleteSlots">The number of slots that may lack acknowledged writes.</param>
/// <param name="Key">The fingerprint of the key that it is encrypted with; null if it is not.</param>
internal sealed record BackupSummary(
    string Id,
    DateTimeOffset Begun,
    DateTimeOffset Ended,
    string Prefix,
    long Keys,
    long BytesWritten,
    int IncompleteSlots,
    string? Key
);

/// <summary>The JSON of the messages about backups.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata, // the generated writer makes "" of bytes that are null
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BackupState))]
[JsonSerializable(typeof(SnapshotOrder))]
[JsonSerializable(typeof(SnapshotAnswer))]
[JsonSerializable(typeof(SlotQuery))]
[JsonSerializable(typeof(SlotPage))]
[JsonSerializable(typeof(PartQuery))]
[JsonSerializable(typeof(PartPage))]
[JsonSerializable(typeof(RestoreBatch))]
[JsonSerializable(typeof(RestoreAnswer))]
internal sealed partial class BackupWire : JsonSerializerContext;
