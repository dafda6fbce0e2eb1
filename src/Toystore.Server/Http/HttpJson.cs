using System.Text.Json.Serialization;

namespace Toystore.Server.Http;

/// <summary>The JSON form of an error.</summary>
internal sealed record ProblemDocument(
    string Type,
    string Title,
    int Status,
    string Detail,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Needed,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Got,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool NodeTrouble
);

/// <summary>Serializers for all JSON that the HTTP API reads and writes, generated at compile time.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ProblemDocument))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(RingStatus))]
[JsonSerializable(typeof(KeyPlacement))]
[JsonSerializable(typeof(HintsReport))]
[JsonSerializable(typeof(RepairReport))]
[JsonSerializable(typeof(HistoryReport))]
[JsonSerializable(typeof(CopiesReport))]
[JsonSerializable(typeof(KeysReport))]
[JsonSerializable(typeof(KeyChange))]
[JsonSerializable(typeof(TopologyReport))]
[JsonSerializable(typeof(TopologyHistory))]
[JsonSerializable(typeof(ForceOrder))]
[JsonSerializable(typeof(ForceReport))]
[JsonSerializable(typeof(ChangeOrder))]
[JsonSerializable(typeof(ChangeReport))]
[JsonSerializable(typeof(MovesReport))]
[JsonSerializable(typeof(DrainReport))]
[JsonSerializable(typeof(UsersReport))]
[JsonSerializable(typeof(UserOrder))]
[JsonSerializable(typeof(UserChangeReport))]
[JsonSerializable(typeof(RightReport))]
[JsonSerializable(typeof(AuditReport))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(string))]
internal sealed partial class HttpJson : JsonSerializerContext;
