using System.CommandLine;
using System.Text;
using Toystore.Cli.Serve;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore put KEY [VALUE]</c>: writes a value from the argument, a file or standard input.</summary>
internal static class PutCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var key = new KeyArgument();
        var text = new Argument<string?>("VALUE")
        {
            Description = "The value as text. Without it or --file, the value is read from standard input, which must not be empty.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var file = new Option<FileInfo?>("--file", "-f")
        {
            Description = "Take the value from this file; - for standard input.",
            HelpName = "FILE",
        };
        var contentType = new Option<string?>("--content-type")
        {
            Description = "The media type to keep with the value.",
            HelpName = "TYPE",
        };
        var contentEncoding = new Option<string?>("--content-encoding")
        {
            Description = "The content encoding to keep with the value, such as gzip. The value itself is not changed.",
            HelpName = "NAME",
        };
        var ttl = Durations.Option("--ttl", "The value expires after this time. [default: never]");
        var w = RequestChoices.W();
        var sloppy = RequestChoices.Sloppy();
        var context = new Option<string?>("--context")
        {
            Description =
                "Replace the values that the answer with this context showed. "
                + "Without it, the key's policy decides what the value replaces.",
            HelpName = "TOKEN",
        };
        var ifAbsent = new Option<bool>("--if-absent") { Description = "Write only if the key has no value." };
        var durability = RequestChoices.Durability();
        var policy = RequestChoices.WritePolicy(
            "lww: the last write wins. replace: replace the earlier values. siblings: keep them as siblings. "
                + "[default: the cluster's setting]"
        );
        var command = new Command("put", "Write a value.");
        command.Aliases.Add("set");
        key.AddTo(command);
        command.Add(text);
        foreach (var option in (Option[])[file, contentType, contentEncoding, ttl, w, sloppy, context, ifAbsent, durability, policy])
        {
            command.Add(option);
        }

        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var given = parsed.GetResult(text) is { Tokens.Count: > 0 } result ? result.Tokens[0].Value : null;
            if (given is not null && parsed.GetValue(file) is not null)
            {
                throw new UsageException("Give the value as VALUE or as --file, not both.");
            }

            var name = key.Get(parsed);
            var bytes = given is not null
                ? Encoding.UTF8.GetBytes(TextFile.Require(given, "VALUE", "Read it from a file with --file, or from standard input."))
                : await ReadAsync(terminal, parsed.GetValue(file), cancellationToken);
            using var client = shared.Connect(parsed);
            var value = new Value(
                bytes,
                parsed.GetValue(contentType),
                parsed.GetValue(ttl) is { } span ? TimeProvider.System.GetUtcNow() + span : null
            )
            {
                ContentEncoding = parsed.GetValue(contentEncoding),
            };
            var options = new WriteOptions
            {
                Context = parsed.GetValue(context) is { } token ? new ContextToken(token) : null,
                W = parsed.GetValue(w),
                Sloppy = parsed.GetValue(sloppy),
                Precondition = parsed.GetValue(ifAbsent) ? new Precondition.Absent() : null,
                Durability = RequestChoices.ReadDurability(parsed.GetValue(durability)),
                Policy = RequestChoices.ReadPolicy(parsed.GetValue(policy)),
                Timeout = parsed.GetValue(shared.Timeout),
            };
            return await WriteReport.PrintAsync(
                terminal,
                await client.PutAsync(name, value, options, cancellationToken),
                parsed.GetValue(shared.Json)
            );
        });
        return command;
    }

    private static async Task<byte[]> ReadAsync(Terminal terminal, FileInfo? file, CancellationToken cancellationToken)
    {
        const string StandardInput = "-";
        var isNamed = file?.ToString() == StandardInput;
        if (file is not null && !isNamed)
        {
            return await File.ReadAllBytesAsync(file.FullName, cancellationToken);
        }

        if (terminal.Typed)
        {
            terminal.Error.WriteLine("Type the value. Ctrl-D on a line of its own ends it.");
        }

        await using var input = terminal.OpenInput();
        using var collected = new MemoryStream();
        await input.CopyToAsync(collected, cancellationToken).WaitAsync(cancellationToken); // a terminal's read cannot be cancelled, only left alone
        return collected.Length > 0 || isNamed
            ? collected.ToArray()
            : throw new UsageException(
                "There is no value: standard input is empty, and nothing was written. For an empty value: toystore put KEY ''"
            );
    }
}
