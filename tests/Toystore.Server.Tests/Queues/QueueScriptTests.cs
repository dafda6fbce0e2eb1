using System.Text;
using System.Text.RegularExpressions;
using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>The files of the scripts, and the check of the names in a call.</summary>
public sealed partial class QueueScriptTests
{
    private const string Known =
        "and break do else elseif end false for function if in local nil not or return then true while "
        + "cjson ipairs math next pairs pcall redis string table tonumber type unpack KEYS ARGV";

    private static readonly QueueScript[] Scripts =
    [
        .. typeof(QueueScripts).GetFields().Select(static each => each.GetValue(null)).OfType<QueueScript>(),
    ];

    public static TheoryData<string> Files => new(Scripts.Select(static script => script.File));

    // Lua notices a missing key or include only when the line runs.
    [Theory]
    [MemberData(nameof(Files))]
    public void A_script_declares_or_includes_every_name_that_it_uses(string file)
    {
        var code = StringsAndFields().Replace(SourceOf(file), " ");
        var declared = Declared().Matches(code).SelectMany(static match => NamesIn(match.Groups["names"].Value));
        Assert.Empty(NamesIn(code).Except(declared).Except(NamesIn(Known)));
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void A_script_reads_keys_and_arguments_only_in_declarations(string file) =>
        Assert.All(SourceOf(file).Split('\n').Where(static line => Reading().IsMatch(line)), static line =>
            Assert.Matches(Allowed(), line)
        );

    [Fact]
    public void Every_file_is_a_script_or_is_included()
    {
        var assembly = typeof(QueueScript).Assembly;
        var files = assembly.GetManifestResourceNames().Where(static name => name.EndsWith(".lua", StringComparison.Ordinal)).ToList();
        var text = string.Concat(files.Select(name => new StreamReader(assembly.GetManifestResourceStream(name)!).ReadToEnd()));
        Assert.Equal(
            Scripts.Select(static script => script.File).Order(),
            files.Select(Path.GetFileName).Where(file => !text.Contains($"-- #include {file}", StringComparison.Ordinal)).Order()
        );
    }

    [Fact]
    public void A_call_sends_the_values_without_their_names_and_the_script_without_its_comments()
    {
        var command = QueueScripts.Leave.With([("hosts", "h")], ("hostId", 7));
        var words = command.Arguments.Select(static word => Encoding.UTF8.GetString(word.Span)).ToList();
        Assert.Equal(["1", "h", "7"], words.Skip(1));
        Assert.DoesNotContain("--", words[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("receipt recurring schedules triggers", "action name")]
    [InlineData("receipt recurring schedules triggers", "name")]
    [InlineData("receipt recurring schedules triggers", "")]
    [InlineData("receipt recurring schedules triggers", "name action more")]
    [InlineData("receipt recurring schedules triggers", "name action name action")]
    [InlineData("recurring receipt schedules triggers", "name action")]
    [InlineData("recurring schedules triggers", "name action")]
    public void A_call_with_other_names_or_another_order_is_refused(string keys, string arguments)
    {
        var refusal = Assert.Throws<ArgumentException>(() => Call(QueueScripts.ChangeSchedule, keys, arguments));
        Assert.StartsWith("change-schedule.lua takes [", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_repeated_group_comes_whole_and_any_number_of_times()
    {
        const string Keys = "recurring schedules triggers";
        Assert.Equal(5, Call(QueueScripts.ReadSchedules, Keys, "").Arguments.Count);
        Assert.Equal(11, Call(QueueScripts.ReadSchedules, Keys, "name cron zone name cron zone").Arguments.Count);
        Assert.Throws<ArgumentException>(() => Call(QueueScripts.ReadSchedules, Keys, "name cron zone name cron"));
    }

    [Fact]
    public void An_optional_group_comes_at_most_once()
    {
        const string Keys = "jobs states waiting leased dead completed signal clock";
        const string Arguments = "id payload delay dueTime capacity class stableName traceParent traceState";
        Assert.Equal(19, Call(QueueScripts.Enqueue, Keys, Arguments).Arguments.Count);
        Assert.Equal(20, Call(QueueScripts.Enqueue, $"{Keys} receipt", Arguments).Arguments.Count);
        Assert.Throws<ArgumentException>(() => Call(QueueScripts.Enqueue, $"{Keys} receipt receipt", Arguments));
    }

    private static ToystoreCommand Call(QueueScript script, string keys, string arguments) =>
        script.With(
            [.. NamesIn(keys).Select(static name => (name, (Key)name))],
            [.. NamesIn(arguments).Select(static name => (name, (object)name))]
        );

    private static string SourceOf(string file) => Encoding.UTF8.GetString(Scripts.Single(script => script.File == file).Source.Span);

    private static IEnumerable<string> NamesIn(string code) => Name().Matches(code).Select(static match => match.Value);

    [GeneratedRegex(@"\b[A-Za-z_]\w*")]
    private static partial Regex Name();

    // Strings, comments, fields after a dot, and the names of fields in a table's constructor.
    [GeneratedRegex(@"'[^']*'|--.*|(?<!\.)\.\w+|(?<=\{(.*, )?)\w+ =(?!=)")]
    private static partial Regex StringsAndFields();

    [GeneratedRegex(@"local function (?<names>\w+\([^)]*\))|function[ \w]*\((?<names>[^)]*)\)|\b(local|for) (?<names>\w+(,\s\w+)*)")]
    private static partial Regex Declared();

    [GeneratedRegex(@"KEYS|ARGV|(?<!function )next(Keys|Arguments)\(")]
    private static partial Regex Reading();

    // A declaration or its last line, or a line of next-keys.lua or next-arguments.lua.
    [GeneratedRegex(@"^[\w, ]+ = (unpack\((KEYS|ARGV)\)|next(Keys|Arguments)\(\d+\))( -- (optional|repeated))?$|(keys|arguments)Read")]
    private static partial Regex Allowed();
}
