using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Queues;

/// <summary>
/// Judges whether a job that was enqueued as one class is meant for the handler of another. The serializer cannot tell: it reads a refund
/// as a mail without an address.
/// </summary>
internal static class PayloadFit
{
    /// <summary>True if a type reads objects with a fixed set of members.</summary>
    public static bool HasMembers(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } && !type.Properties.Any(static each => each.IsExtensionData);

    /// <summary>
    /// Returns false if a payload shares no member with a type that <see cref="HasMembers"/>, or if each has one that the other lacks. A
    /// parameter with a default value may be missing.
    /// </summary>
    /// <exception cref="JsonException">The payload is no JSON.</exception>
    /// <exception cref="InvalidOperationException">The payload is JSON, but no object.</exception>
    public static bool Fits(ReadOnlyMemory<byte> payload, JsonTypeInfo type)
    {
        var comparer = type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        var stored = MembersOf(payload, type.Options).ToHashSet(comparer);
        var members = type.Properties.Where(static member => member is not { Get: null, Set: null }).ToList();
        var shared = members.Count(member => stored.Contains(member.Name));
        if (shared == 0)
        {
            return stored.Count == 0 && !members.Exists(IsNeeded);
        }

        return shared == stored.Count || !members.Exists(member => IsNeeded(member) && !stored.Contains(member.Name));
    }

    /// <summary>Returns eight hexadecimal digits that change with the name and the members of a type.</summary>
    public static string ShapeOf(JsonTypeInfo type)
    {
        var members = type.Properties.Select(static member => $"{member.Name} {IsNeeded(member)}");
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{type.Type} {string.Join(' ', members)}"));
        return Convert.ToHexStringLower(hash.AsSpan(0, 4));
    }

    private static bool IsNeeded(JsonPropertyInfo member) =>
        member.AssociatedParameter is { IsMemberInitializer: false } parameter ? !parameter.HasDefaultValue : member.Set is not null;

    // Metadata, such as $id, is no member.
    private static List<string> MembersOf(ReadOnlyMemory<byte> payload, JsonSerializerOptions options)
    {
        var lenient = new JsonDocumentOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = options.MaxDepth,
        };
        using var document = JsonDocument.Parse(payload, lenient);
        return [.. document.RootElement.EnumerateObject().Select(static member => member.Name).Where(static name => name is not ['$', ..])];
    }
}
