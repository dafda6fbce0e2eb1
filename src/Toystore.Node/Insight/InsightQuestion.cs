using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Node.Insight;

/// <summary>A question to one member. Each property asks for the one of <see cref="InsightAnswer"/> with the same name.</summary>
/// <param name="User">The user whose keys are shown; null for all keys.</param>
internal sealed record InsightQuestion(string? User)
{
    /// <summary>The period for which slow commands are wanted.</summary>
    public TimeSpan? Slow { get; init; }

    /// <summary>True if the busiest keys and commands are wanted.</summary>
    public bool Hot { get; init; }

    /// <summary>The page of a size scan that is wanted.</summary>
    public SizeQuery? Sizes { get; init; }
}

/// <summary>A member's answer, with the parts that it was asked for.</summary>
internal sealed record InsightAnswer(IReadOnlyList<SlowCommand>? Slow, HotReport? Hot, SizePage? Sizes);

/// <summary>A request for the sizes of keys, as far as one page goes.</summary>
/// <param name="Slots">The slots, in the order in which to scan them.</param>
/// <param name="From">The position in the first slot; null for its start.</param>
/// <param name="Prefix">The prefix of the names that count, in any database.</param>
internal sealed record SizeQuery(IReadOnlyList<int> Slots, SizeCursor? From, byte[] Prefix);

/// <summary>A position in a slot. All owners store keys in the same order, so any of them can continue from it.</summary>
/// <param name="After">The last record that was read.</param>
/// <param name="Collection">The progress through that key's elements; null if the key is finished.</param>
internal sealed record SizeCursor(byte[] After, CollectionCursor? Collection);

/// <summary>A collection whose elements are being added up.</summary>
/// <param name="Type">The name of its type.</param>
/// <param name="Generations">The generations of its live element records.</param>
/// <param name="From">The key of the next record.</param>
/// <param name="Bytes">The size so far.</param>
internal sealed record CollectionCursor(string Type, ulong[] Generations, byte[] From, long Bytes);

/// <summary>One page of a size scan.</summary>
/// <param name="Found">The keys that it has counted, and the number of slots that it has finished.</param>
/// <param name="Next">The position in the next slot; null for its start.</param>
/// <param name="Refusal">The reason why another owner has to scan that slot; null if this one can.</param>
internal sealed record SizePage(BigReport Found, SizeCursor? Next, string? Refusal);

/// <summary>The JSON format of these messages.</summary>
[JsonSourceGenerationOptions(RespectNullableAnnotations = true)]
[JsonSerializable(typeof(InsightQuestion))]
[JsonSerializable(typeof(InsightAnswer))]
internal sealed partial class InsightJson : JsonSerializerContext
{
    /// <summary>Parses a message; null if it is malformed.</summary>
    public static T? Parse<T>(ReadOnlyMemory<byte> message, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(message.Span, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
