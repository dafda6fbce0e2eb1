using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Toystore.EndToEnd.Deploy;

/// <summary>Reads YAML as JSON, which is easier to query and compare.</summary>
internal static class Manifests
{
    /// <summary>Returns Kubernetes objects by kind and name, such as <c>Service/toystore</c>.</summary>
    public static Dictionary<string, JsonNode> Read(string yaml) =>
        Documents(yaml).ToDictionary(document => $"{document["kind"]}/{document["metadata"]!["name"]}");

    public static IEnumerable<JsonNode> Documents(string yaml)
    {
        using var text = new StringReader(yaml);
        var parser = new Parser(text);
        var reader = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().WithDuplicateKeyChecking().Build();
        parser.Consume<StreamStart>();
        while (parser.Accept<DocumentStart>(out _))
        {
            yield return JsonSerializer.SerializeToNode(reader.Deserialize(parser))!;
        }
    }

    /// <summary>Returns the node at a path like <c>spec/containers/0</c>, which must exist.</summary>
    public static JsonNode At(this JsonNode node, string path) =>
        path.Split('/')
            .Aggregate(node, (at, step) => (at is JsonArray ? at[int.Parse(step)] : at[step]) ?? throw new KeyNotFoundException(path));

    public static string Text(this JsonNode node, string path) => node.At(path).ToString();

    public static IEnumerable<JsonNode> Items(this JsonNode node, string path) => node.At(path).AsArray().OfType<JsonNode>();

    /// <summary>Returns a line for each value, with its path, so that a failed comparison names the difference.</summary>
    public static IEnumerable<string> Lines(this JsonNode? node) =>
        node switch
        {
            JsonObject { Count: > 0 } map => map.SelectMany(property => property.Value.Lines()),
            JsonArray { Count: > 0 } list => list.SelectMany(Lines),
            _ => [$"{node?.GetPath()} = {node?.ToJsonString()}"],
        };
}
