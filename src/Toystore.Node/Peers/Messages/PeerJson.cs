using System.Text.Json.Serialization;

namespace Toystore.Node.Peers.Messages;

/// <summary>Serializes the messages that travel as JSON. These are rare and bounded, and may gain fields from release to release.</summary>
[JsonSerializable(typeof(NodeStatus))]
[JsonSerializable(typeof(NodeRepair))]
[JsonSerializable(typeof(NodeHistory))]
[JsonSerializable(typeof(AccessStanding))]
internal sealed partial class PeerJson : JsonSerializerContext;
