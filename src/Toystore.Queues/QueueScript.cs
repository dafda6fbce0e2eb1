using System.Text;
using System.Text.RegularExpressions;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>A Lua script from the embedded folder <c>Scripts</c>. It is called with its keys and arguments by name.</summary>
/// <remarks>
/// Redis passes values by position, so a script <em>declares</em> their names, and a call with other names or another order throws.
/// The names are not sent.
/// <code>
/// local jobs, states = unpack(KEYS)                     all keys; likewise unpack(ARGV)
/// local deadline, capacity = nextArguments(2)           the next two arguments; likewise nextKeys
/// local id, payload = nextArguments(2) -- repeated      a group that comes any number of times; "optional" for at most once
/// -- #include states.lua                                the text of a file in Scripts/Include, unless it is there already
/// </code>
/// The file is read at the first call. Indentation and lines of comments are dropped, so a string cannot span lines.
/// </remarks>
/// <param name="file">The name of the file.</param>
internal sealed partial class QueueScript(string file)
{
    private const string Include = "-- #include ";

    private readonly Lazy<Loaded> _loaded = new(() => Load(file));

    /// <summary>The name of the file.</summary>
    public string File => file;

    /// <summary>The text that is sent, in UTF-8.</summary>
    public ReadOnlyMemory<byte> Source => _loaded.Value.Source;

    /// <summary>Returns the <c>EVAL</c> that runs the script. The values are keys, strings, numbers or bytes.</summary>
    /// <exception cref="ArgumentException">The names are not those that the script declares, in its order.</exception>
    public ToystoreCommand With(ReadOnlySpan<(string Name, Key Value)> keys, params ReadOnlySpan<(string Name, object Value)> arguments)
    {
        var script = _loaded.Value;
        RequireNames(script.Keys, keys);
        RequireNames(script.Arguments, arguments);

        var words = new List<ReadOnlyMemory<byte>>(2 + keys.Length + arguments.Length) { script.Source, KeyCommand.BytesOf(keys.Length) };
        foreach (var (_, key) in keys)
        {
            words.Add(key.Memory);
        }

        foreach (var (_, argument) in arguments)
        {
            words.Add(KeyCommand.BytesOf(argument));
        }

        return new ToystoreCommand("EVAL", words);
    }

    private void RequireNames<T>(Group[] declared, ReadOnlySpan<(string Name, T Value)> given)
    {
        if (!Matches(declared, given))
        {
            var names = string.Join(", ", given.ToArray().Select(static each => each.Name));
            throw new ArgumentException($"{file} takes [{string.Join("; ", declared.AsEnumerable())}], but was given [{names}].");
        }
    }

    private static bool Matches<T>(Group[] declared, ReadOnlySpan<(string Name, T Value)> given)
    {
        foreach (var group in declared)
        {
            var times = 0;
            while ((times == 0 || group.Occurs == Occurs.Repeated) && group.Begins(given))
            {
                given = given[group.Names.Length..];
                times++;
            }

            if (times == 0 && group.Occurs == Occurs.Once)
            {
                return false;
            }
        }

        return given.IsEmpty;
    }

    private static Loaded Load(string file)
    {
        var source = string.Join('\n', LinesOf(file, included: []).Prepend(QueueScripts.Constants));
        var declarations = Declaration()
            .Matches(source)
            .ToLookup(static match => match.Groups["keys"].Success, match => GroupOf(file, match));
        return new Loaded(Encoding.UTF8.GetBytes(source), [.. declarations[true]], [.. declarations[false]]);
    }

    private static List<string> LinesOf(string file, HashSet<string> included)
    {
        using var reader = new StreamReader(
            typeof(QueueScript).Assembly.GetManifestResourceStream($"queues/{file}")
                ?? throw new InvalidOperationException($"The script {file} is not embedded.")
        );
        List<string> lines = [];
        foreach (var line in reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!line.StartsWith("--", StringComparison.Ordinal))
            {
                lines.Add(line);
            }
            else if (line.StartsWith(Include, StringComparison.Ordinal) && included.Add(line))
            {
                lines.AddRange(LinesOf(line[Include.Length..], included));
            }
        }

        return lines;
    }

    private static Group GroupOf(string file, Match declaration)
    {
        var names = declaration.Groups["names"].Value.Split(',', StringSplitOptions.TrimEntries);
        if (declaration.Groups["count"] is { Success: true } count && count.Value != FormattableString.Invariant($"{names.Length}"))
        {
            throw new InvalidOperationException($"{file} has {names.Length} names for {count.Value} values: {declaration.Value}");
        }

        var occurs = declaration.Groups["occurs"].Value switch
        {
            "optional" => Occurs.Optional,
            "repeated" => Occurs.Repeated,
            _ => Occurs.Once,
        };
        return new Group(names, occurs);
    }

    [GeneratedRegex(
        @"^local (?<names>\w+(,\s\w+)*) = (unpack\(((?<keys>KEYS)|ARGV)\)|next((?<keys>Keys)|Arguments)\((?<count>\d+)\))"
            + @"( -- (?<occurs>optional|repeated))?$",
        RegexOptions.Multiline
    )]
    private static partial Regex Declaration();

    private sealed record Loaded(ReadOnlyMemory<byte> Source, Group[] Keys, Group[] Arguments);

    // The names of one declaration.
    private sealed record Group(string[] Names, Occurs Occurs)
    {
        public bool Begins<T>(ReadOnlySpan<(string Name, T Value)> given)
        {
            for (var i = 0; i < Names.Length; i++)
            {
                if (i == given.Length || given[i].Name != Names[i])
                {
                    return false;
                }
            }

            return true;
        }

        public override string ToString() => string.Join(", ", Names) + (Occurs == Occurs.Once ? "" : $" ({Occurs})");
    }

    private enum Occurs
    {
        Once,
        Optional,
        Repeated,
    }
}
