using System.Text.Json.Serialization;

namespace Toystore.Node.Backup;

/// <summary>
/// The description of a backup: what it covers, and where its rows are (see <see cref="Archive"/>). A backup is finished once its manifest
/// is stored. The manifest of an unfinished run lists the rows of its <em>base</em>, the earlier backup that it builds on.
/// </summary>
/// <param name="Id">The id, which begins with the time.</param>
/// <param name="Level">The level of the cluster.</param>
/// <param name="Policies">The conflict policies of the cluster.</param>
/// <param name="Prefix">The prefix of the keys.</param>
/// <param name="Key">The fingerprint of the key; null if the backup is not encrypted.</param>
/// <param name="Begun">The time before which every acknowledged write is in it, by the cluster's clock.</param>
/// <param name="Ended">The time at which it was closed.</param>
/// <param name="Rows">The 128 rows.</param>
internal sealed record BackupManifest(
    string Id,
    int Level,
    string[] Policies,
    string Prefix,
    string? Key,
    DateTimeOffset Begun,
    DateTimeOffset Ended,
    RowNote[] Rows
)
{
    /// <summary>The number of rows.</summary>
    public const int RowCount = Core.Placement.Slot.Count / BackupRow.SlotCount;

    /// <summary>The lineage of the cluster's topology.</summary>
    public string? Lineage { get; set; }

    /// <summary>The slots that may lack acknowledged writes.</summary>
    [JsonIgnore]
    public IEnumerable<SlotDoubt> Doubts => Rows.SelectMany(static row => row.Doubts);

    /// <summary>The backup in a line.</summary>
    [JsonIgnore]
    public BackupSummary Summary =>
        new(Id, Begun, Ended, Prefix, Rows.Sum(static row => row.Keys), Rows.Sum(static row => row.BytesWritten), Doubts.Count(), Key);
}

/// <summary>A row of a backup, as its manifest has it.</summary>
/// <param name="Name">The SHA-256 of its file.</param>
/// <param name="Terms">The hash of the policies and the prefix that its slots were read under.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="BytesWritten">The number of bytes that it added to the place.</param>
/// <param name="From">The time at which the reading of its slots began.</param>
/// <param name="To">The time at which that ended.</param>
/// <param name="Doubts">The slots that may lack acknowledged writes.</param>
internal sealed record RowNote(
    string Name,
    string Terms,
    long Keys,
    long BytesWritten,
    DateTimeOffset From,
    DateTimeOffset To,
    SlotDoubt[] Doubts
);

/// <summary>A slot that may lack acknowledged writes.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Reason">The reason.</param>
/// <param name="AsOf">The time of the earlier backup that its content is taken from, since nobody could read it; null if it was
/// read.</param>
internal sealed record SlotDoubt(int Slot, string Reason, DateTimeOffset? AsOf);

/// <summary>The files that no backup or run refers to, with the time at which each was first found unreferenced.</summary>
internal sealed record UnnamedFiles(DateTimeOffset LookedAt, Dictionary<string, DateTimeOffset> Since);

/// <summary>The JSON of the files at a place.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BackupManifest))]
[JsonSerializable(typeof(RowNote))]
[JsonSerializable(typeof(UnnamedFiles))]
[JsonSerializable(typeof(RestoreState))]
internal sealed partial class BackupJson : JsonSerializerContext;
