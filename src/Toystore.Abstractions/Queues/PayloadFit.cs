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
    /// <summary>
    /// Returns false if a payload and a type share no member, or if each has one that the other lacks and the type needs its own. A
    /// payload with only more members, or only fewer, fits.
    /// </summary>
    /// <exception cref="JsonException">The type is an object, and the payload is no JSON.</exception>
    /// <exception cref="InvalidOperationException">The type is an object, and the payload is other JSON.</exception>
    public static bool Fits(ReadOnlyMemory<byte> payload, JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || type.PolymorphismOptions is not null || type.Properties.Any(IsExtension))
        {
            return true;
        }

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
        var members = type.Properties.Select(static member => $"{member.Name} {member.PropertyType} {IsNeeded(member)}");
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{type.Type} {string.Join(' ', members)}"));
        return Convert.ToHexStringLower(hash.AsSpan(0, 4));
    }

    private static bool IsExtension(JsonPropertyInfo member) => member.IsExtensionData;

    private static bool IsNeeded(JsonPropertyInfo member) =>
        member.AssociatedParameter is { IsMemberInitializer: false } parameter
            ? !parameter.HasDefaultValue
            : member is { Set: not null, IsSetNullable: false };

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
