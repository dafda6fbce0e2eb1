using System.Buffers;
using System.Text.Json;

namespace Toystore.Queues;

/// <summary>One handler of a host, or the callers of <see cref="WorkQueue{T}.ReceiveAsync"/>, as the queue's scripts see them.</summary>
/// <param name="type">The type that it reads.</param>
/// <param name="options">The options for the jobs that it leases.</param>
/// <param name="takesAll">True if it takes jobs of every type.</param>
internal sealed class Consumer(JobTypeName type, WorkQueueOptions options, bool takesAll = false)
{
    /// <summary>The length of its leases.</summary>
    public TimeSpan Lease => options.Lease;

    /// <summary>The <see cref="Subtypes"/> of its type.</summary>
    public IReadOnlyList<JobTypeName> Derived { get; init; } = [];

    /// <summary>The generic definitions among those subtypes, whose jobs it takes whatever their type arguments.</summary>
    public IReadOnlyList<JobTypeName> Generic { get; init; } = [];

    /// <summary>The number of its type's base types. Of the consumers of a job's base types, the deepest gets the job.</summary>
    public int Depth { get; init; }

    /// <summary>Returns consumers as the JSON that the scripts read.</summary>
    public static ReadOnlyMemory<byte> ToJson(IEnumerable<Consumer> consumers)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(bytes);
        writer.WriteStartArray();
        foreach (var consumer in consumers)
        {
            consumer.WriteTo(writer);
        }

        writer.WriteEndArray();
        writer.Flush();
        return bytes.WrittenMemory;
    }

    // Each name says whether its type has a stable one.
    private static void WriteSubtypes(Utf8JsonWriter writer, string property, IReadOnlyList<JobTypeName> types)
    {
        writer.WriteStartObject(property);
        foreach (
            var name in types.SelectMany(static each => each.All, static (each, name) => (each, name)).GroupBy(static pair => pair.name)
        )
        {
            writer.WriteString(name.Key, name.All(static pair => pair.each.Stable.Length > 0) ? "Named" : "Unnamed");
        }

        writer.WriteEndObject();
    }

    private void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("type", type.Shown);
        writer.WriteString("class", type.Class);
        writer.WriteBoolean("isNamed", type.Stable.Length > 0);
        writer.WriteStartObject("names");
        foreach (var name in type.All)
        {
            writer.WriteBoolean(name, true);
        }

        writer.WriteEndObject();
        WriteSubtypes(writer, "derived", Derived);
        WriteSubtypes(writer, "generic", Generic);
        writer.WriteNumber("depth", Depth);
        writer.WriteString("takes", takesAll ? "All" : "None");
        writer.WriteNumber("lease", QueueCommands.Milliseconds(options.Lease));
        writer.WriteStartArray("rules");
        writer.WriteNumberValue(options.MaxAttempts);
        writer.WriteNumberValue(QueueCommands.Milliseconds(options.RetryDelay));
        writer.WriteNumberValue(QueueCommands.Milliseconds(options.MaxRetryDelay));
        writer.WriteNumberValue(QueueCommands.Milliseconds(options.DeduplicationWindow));
        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
