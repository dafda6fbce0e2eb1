using System.Text;
using System.Text.Json;
using Toystore.Core;

namespace Toystore;

/// <summary>Commands, their replies and the messages of channels in JSON (docs/http.md), for the server and the client alike.</summary>
internal static class CommandJson
{
    private static readonly string[] CommandMembers = ["command", "key", "arguments", "expect", "contentType"];

    /// <summary>Returns the body of a request.</summary>
    public static ReadOnlyMemory<byte> Of(KeyCommand command) =>
        ElementJson.Object(json =>
        {
            json.WriteString("command", command.Name);
            json.WritePropertyName("key");
            ElementJson.WriteBytes(json, command.Key.Span);
            WriteArguments(json, command.Arguments);
        });

    /// <summary>Returns the body of a request that <see cref="RequestRules"/> accepts. The database is not part of it.</summary>
    public static ReadOnlyMemory<byte> Of(CommandRequest request) =>
        ElementJson.Object(json =>
        {
            if (!request.IsTransaction)
            {
                WriteMembers(json, request.Commands[0]);
                return;
            }

            json.WriteStartArray("commands");
            foreach (var command in request.Commands)
            {
                json.WriteStartObject();
                WriteMembers(json, command);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        });

    /// <summary>Returns the body of an answer.</summary>
    public static ReadOnlyMemory<byte> Of(CommandOutcome reply) =>
        ElementJson.Object(json =>
        {
            json.WritePropertyName("reply");
            Write(json, reply);
            if (reply is CommandOutcome.ConditionFailed(var index))
            {
                json.WriteNumber("failedCondition", index);
            }
        });

    /// <summary>Returns the data of a channel's event.</summary>
    public static ReadOnlyMemory<byte> Of(ChannelEvent happened) =>
        ElementJson.Object(json =>
        {
            json.WriteString("event", happened is ChannelEvent.Message ? "message" : "subscribed");
            if (happened is ChannelEvent.Message(var message))
            {
                json.WritePropertyName("message");
                ElementJson.WriteBytes(json, message.Span);
            }
        });

    /// <summary>Reads the body of a request for one command; null, with the problem, if it is invalid.</summary>
    public static CommandRequest? ReadCommand(ReadOnlyMemory<byte> bytes, out ElementProblem problem) =>
        ElementJson.Parse(bytes, out problem, isWrite: true, read: static root =>
            ElementJson.Given(root, "key") is null
                ? new CommandRequest([CommandOf(WithOnly(root, CommandMembers))])
                : new CommandRequest([CommandOf(root)]) { IsOnOneKey = true } // unknown properties are ignored in this form
        );

    /// <summary>Reads the body of a request for a transaction; null, with the problem, if it is invalid.</summary>
    public static CommandRequest? ReadTransaction(ReadOnlyMemory<byte> bytes, out ElementProblem problem) =>
        ElementJson.Parse(bytes, out problem, isWrite: true, read: static root =>
        {
            var commands = ElementJson.Needed(WithOnly(root, "commands"), "commands").EnumerateArray();
            return new CommandRequest([.. commands.Select(static each => CommandOf(WithOnly(each, CommandMembers)))])
            {
                IsTransaction = true,
            };
        });

    /// <summary>Reads the body of an answer; null if it is none.</summary>
    public static CommandOutcome? ReadReply(ReadOnlyMemory<byte> bytes) => ElementJson.Read(bytes, out _, static root => ElementJson.Given(
                root,
                "failedCondition"
            )
                is { } index
                ? new CommandOutcome.ConditionFailed(index.GetInt32())
            : root.TryGetProperty("reply", out var reply) ? ReplyOf(reply)
            : throw new FormatException());

    /// <summary>Reads the data of a channel's event; null for an event that this release does not know.</summary>
    public static ChannelEvent? ReadEvent(ReadOnlySpan<byte> bytes)
    {
        var root = JsonElement.Parse(bytes);
        return ElementJson.Given(root, "event")?.GetString() switch
        {
            "subscribed" => new ChannelEvent.Subscribed(),
            "message" => new ChannelEvent.Message(ElementJson.ReadBytes(ElementJson.Needed(root, "message"))),
            _ => null,
        };
    }

    // A misspelled condition must not turn into an unconditional write.
    private static JsonElement WithOnly(JsonElement parent, params string[] members) =>
        parent.EnumerateObject().Select(static member => member.Name).FirstOrDefault(name => !members.Contains(name)) is { } unknown
            ? throw new FormatException($"Unknown property '{unknown}'. Expected: {string.Join(", ", members)}.")
            : parent;

    private static ToystoreCommand CommandOf(JsonElement command)
    {
        var arguments = new List<ReadOnlyMemory<byte>>();
        if (ElementJson.Given(command, "key") is { } name)
        {
            arguments.Add(
                Key.TryCreate(ElementJson.ReadBytes(name), out var key)
                    ? key.Memory
                    : throw new FormatException("A key has 1 to 4096 bytes.")
            );
        }

        arguments.AddRange(ElementJson.Given(command, "arguments")?.EnumerateArray().Select(ArgumentOf) ?? []);
        return new ToystoreCommand(ElementJson.Needed(command, "command").GetString()!, arguments)
        {
            Expected = command.TryGetProperty("expect", out var expected) ? ReplyOf(expected) : null,
            ContentType = ElementJson.Given(command, "contentType")?.GetString(),
        };
    }

    private static ReadOnlyMemory<byte> ArgumentOf(JsonElement argument) =>
        argument.ValueKind == JsonValueKind.Number ? Encoding.ASCII.GetBytes(argument.GetRawText()) : ElementJson.ReadBytes(argument);

    private static CommandOutcome ReplyOf(JsonElement reply) =>
        reply.ValueKind switch
        {
            JsonValueKind.Null => new CommandOutcome.Nothing(),
            JsonValueKind.Number => new CommandOutcome.Number(reply.GetInt64()),
            JsonValueKind.Array => new CommandOutcome.Many([.. reply.EnumerateArray().Select(ReplyOf)]),
            JsonValueKind.Object when ElementJson.Given(reply, "error") is { } error => new CommandOutcome.Invalid(error.GetString()!),
            _ => new CommandOutcome.Text(ElementJson.ReadBytes(reply)),
        };

    private static void WriteMembers(Utf8JsonWriter json, ToystoreCommand command)
    {
        json.WriteString("command", command.Name);
        WriteArguments(json, command.Arguments);
        if (command.Expected is { } expected)
        {
            json.WritePropertyName("expect");
            Write(json, expected);
        }

        if (command.ContentType is { } type)
        {
            json.WriteString("contentType", type);
        }
    }

    private static void WriteArguments(Utf8JsonWriter json, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        json.WriteStartArray("arguments");
        foreach (var argument in arguments)
        {
            ElementJson.WriteBytes(json, argument.Span);
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, CommandOutcome reply)
    {
        switch (reply)
        {
            case CommandOutcome.Number(var number):
                json.WriteNumberValue(number);
                break;
            case CommandOutcome.Text(var bytes):
                ElementJson.WriteBytes(json, bytes.Span);
                break;
            case CommandOutcome.Many(var items):
                json.WriteStartArray();
                foreach (var item in items)
                {
                    Write(json, item);
                }

                json.WriteEndArray();
                break;
            case CommandOutcome.Invalid(var problem):
                json.WriteStartObject();
                json.WriteString("error", problem);
                json.WriteEndObject();
                break;
            default:
                json.WriteNullValue();
                break;
        }
    }
}
