using System.Buffers;
using System.Text.Json;

namespace Toystore.Queues;

/// <summary>The jobs that a <see cref="Consumer"/> takes besides those of its own type, and those that record no type.</summary>
internal enum OtherTypes
{
    /// <summary>None.</summary>
    None,

    /// <summary>Jobs of types that no host has registered, unless it has declined them.</summary>
    Unregistered,

    /// <summary>All jobs.</summary>
    All,
}

/// <summary>One handler of a host, or the callers of <see cref="WorkQueue{T}.ReceiveAsync"/>, as the queue's scripts see them.</summary>
/// <param name="type">The type that it reads.</param>
/// <param name="options">The options for the jobs that it leases.</param>
/// <param name="takes">The jobs of other types that it takes.</param>
/// <param name="shape">The <see cref="PayloadFit.ShapeOf">shape</see> of its type, with which it marks the jobs that it declines.</param>
internal sealed class Consumer(JobTypeName type, WorkQueueOptions options, OtherTypes takes, string shape = "")
{
    /// <summary>The length of its leases.</summary>
    public TimeSpan Lease => options.Lease;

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

    private void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("type", type.Shown);
        writer.WriteString("class", type.Class);
        writer.WriteBoolean("isNamed", type.Stable.Length > 0);
        writer.WriteStartObject("names");
        foreach (var name in type.Former.Append(type.Class).Append(type.Shown).Distinct())
        {
            writer.WriteBoolean(name, true);
        }

        writer.WriteEndObject();
        writer.WriteString("takes", takes.ToString());
        writer.WriteString("shape", shape);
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
