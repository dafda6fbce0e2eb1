using System.Text.Json;
using System.Text.Json.Serialization;

namespace Toystore.Client;

/// <summary>An error as the server sends it (RFC 9457), with the counts that quorum errors carry.</summary>
internal sealed record Problem(string? Type, string? Title, string? Detail, int? Needed, int? Got)
{
    private const string TypePrefix = "urn:toystore:problem:";

    /// <summary>True if the cause is the state of the node that answers.</summary>
    public bool NodeTrouble { get; init; }

    /// <summary>The last part of the type, such as <c>disk-full</c>; empty if the error does not come from a Toystore node.</summary>
    [JsonIgnore]
    public string Name => Type is not null && Type.StartsWith(TypePrefix, StringComparison.Ordinal) ? Type[TypePrefix.Length..] : "";
}

/// <summary>The concurrent values of a key as JSON.</summary>
internal sealed record SiblingsBody(string? Context, IReadOnlyList<SiblingBody>? Values);

/// <summary>One of several concurrent values as JSON.</summary>
internal sealed record SiblingBody(string? ContentType, string? ContentEncoding, DateTimeOffset? ExpiresAt, byte[]? Bytes);

/// <summary>A page of keys as JSON: each a string, or an object with <c>base64</c> if it is not text.</summary>
internal sealed record KeysBody(IReadOnlyList<JsonElement>? Keys, IReadOnlyList<JsonElement>? Prefixes, string? Next);

/// <summary>The JSON format of everything that the client sends and receives.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(SiblingsBody))]
[JsonSerializable(typeof(KeysBody))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(RingStatus))]
[JsonSerializable(typeof(KeyPlacement))]
[JsonSerializable(typeof(HintsReport))]
[JsonSerializable(typeof(RepairReport))]
[JsonSerializable(typeof(HistoryReport))]
[JsonSerializable(typeof(CopiesReport))]
[JsonSerializable(typeof(UsersReport))]
[JsonSerializable(typeof(UserOrder))]
[JsonSerializable(typeof(UserChangeReport))]
[JsonSerializable(typeof(RightReport))]
[JsonSerializable(typeof(AuditReport))]
[JsonSerializable(typeof(KeysReport))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(KeyChange))]
[JsonSerializable(typeof(TopologyReport))]
[JsonSerializable(typeof(TopologyHistory))]
[JsonSerializable(typeof(ForceOrder))]
[JsonSerializable(typeof(ForceReport))]
[JsonSerializable(typeof(ChangeOrder))]
[JsonSerializable(typeof(ChangeReport))]
[JsonSerializable(typeof(MovesReport))]
[JsonSerializable(typeof(DrainReport))]
internal sealed partial class Wire : JsonSerializerContext;
