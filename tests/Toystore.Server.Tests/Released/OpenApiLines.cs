using System.Text.Json;

namespace Toystore.Tests.Released;

/// <summary>An OpenAPI document as lines of a <see cref="ReleasedList"/>.</summary>
internal static class OpenApiLines
{
    /// <summary>
    /// Each route alone, with each parameter, and with each header of its answers: <c>GET /v1/keys ?prefix</c>,
    /// <c>GET /v1/keys -> 200 Toystore-Next</c>. What a request must have is part of all its lines.
    /// </summary>
    public static IEnumerable<string> OfRoutes(JsonElement document) =>
        from path in document.GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        from line in OfRoute(document, $"{method.Name.ToUpperInvariant()} {path.Name}", method.Value)
        select line;

    /// <summary>Each property of each schema: <c>ClusterStatus.members</c>.</summary>
    public static IEnumerable<string> OfSchemas(JsonElement document) =>
        document
            .GetProperty("components")
            .GetProperty("schemas")
            .EnumerateObject()
            .SelectMany(schema => PropertiesOf(schema.Value, schema.Name));

    private static IEnumerable<string> OfRoute(JsonElement document, string route, JsonElement operation)
    {
        var parameters = new List<string>();
        foreach (var given in operation.TryGetProperty("parameters", out var all) ? all.EnumerateArray() : default)
        {
            var parameter = Resolve(document, given);
            var name = parameter.GetProperty("name").GetString();
            switch (parameter.GetProperty("in").GetString())
            {
                case "path":
                    break;
                case var place when IsRequired(parameter):
                    route += $" {name} ({place})";
                    break;
                case "query":
                    parameters.Add($"?{name}");
                    break;
                default:
                    parameters.Add($"{name}");
                    break;
            }
        }

        route += operation.TryGetProperty("requestBody", out var body) && IsRequired(body) ? " BODY" : "";
        var headers =
            from response in operation.GetProperty("responses").EnumerateObject()
            where response.Value.TryGetProperty("headers", out _)
            from header in response.Value.GetProperty("headers").EnumerateObject()
            select $"-> {response.Name} {header.Name}";
        return parameters.Concat(headers).Select(each => $"{route} {each}").Prepend(route);
    }

    private static JsonElement Resolve(JsonElement document, JsonElement element) =>
        element.TryGetProperty("$ref", out var reference)
            ? reference.GetString()!.Split('/').Skip(1).Aggregate(document, (at, step) => at.GetProperty(step))
            : element;

    private static bool IsRequired(JsonElement element) => element.TryGetProperty("required", out var required) && required.GetBoolean();

    private static IEnumerable<string> PropertiesOf(JsonElement schema, string path) =>
        schema.ValueKind switch
        {
            JsonValueKind.Object => schema
                .EnumerateObject()
                .SelectMany(part =>
                    part.Name == "properties"
                        ? part
                            .Value.EnumerateObject()
                            .SelectMany(each => PropertiesOf(each.Value, $"{path}.{each.Name}").Prepend($"{path}.{each.Name}"))
                        : PropertiesOf(part.Value, path)
                ),
            JsonValueKind.Array => schema.EnumerateArray().SelectMany(part => PropertiesOf(part, path)),
            _ => [],
        };
}
