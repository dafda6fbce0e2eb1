using System.Text.Json;
using Toystore.Cli;
using Toystore.Cli.Commands;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Commands;

public sealed class ClusterCommandTests
{
    private const string Plan =
        """{"slots":9,"copies":12288,"leastPossible":12000,"bytes":2147483648,"seconds":128,"underWay":0,"calledOff":0,"fewerThanN":0,"fewerThanW":0,"crowdedNow":0,"crowdedThen":0,"members":[{"id":"n4","copiesNow":0,"copiesThen":12288,"gains":12288,"gives":0,"bytesGained":2147483648,"bytesGiven":0,"bytesFree":null},{"id":"n9","copiesNow":1,"copiesThen":1,"gains":0,"gives":0,"bytesGained":0,"bytesGiven":0,"bytesFree":1}],"risks":["Nothing moves to n4 before it runs."]}""";

    public static readonly TheoryData<string, string> Lines = new()
    {
        { "join n4 h:1 --http h:2 --zone b --weight 3", """{"what":"join","node":"n4","peer":"h:1","http":"h:2","zone":"b","weight":3}""" },
        { "leave n2 n3", """{"what":"leave","node":"n2"} {"what":"leave","node":"n3"}""" },
        { "stay n2", """{"what":"stay","node":"n2"}""" },
        { "remove n2 --yes", """{"what":"remove","node":"n2"}""" },
        { "replace n2 n4 h:1 --lost --yes", """{"what":"replace","node":"n2","by":"n4","lost":true,"peer":"h:1"}""" },
        { "replace n2 n3", """{"what":"replace","node":"n2","by":"n3"}""" },
        { "weight n2 4", """{"what":"weight","node":"n2","weight":4}""" },
        { "relayout", """{"what":"relayout"}""" },
        { "zone n2 b", """{"what":"zone","node":"n2","zone":"b"}""" },
        { "address n2 h:1 --redis h:3", """{"what":"address","node":"n2","peer":"h:1","redis":"h:3"}""" },
        {
            "change leave=n2 weight=n3:2 zone=n3:b join=n4,peer=h:1,zone=c replace=n5:n6,peer=h:2,weight=3",
            """{"what":"leave","node":"n2"} {"what":"weight","node":"n3","weight":2} {"what":"zone","node":"n3","zone":"b"} {"what":"join","node":"n4","peer":"h:1","zone":"c"} {"what":"replace","node":"n5","by":"n6","peer":"h:2","weight":3}"""
        },
    };

    [Theory]
    [MemberData(nameof(Lines))]
    public async Task Each_verb_orders_its_change(string line, string changes)
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("It is so."));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync([.. ("cluster " + line).Split(' '), "--node", node.HostAndPort]));
        var asked = Assert.Single(node.Asked);
        Assert.Equal(("POST", "/v1/cluster/changes"), (asked.Method, asked.Target));
        Assert.Equal(changes, string.Join(' ', JsonElement.Parse(asked.Body).GetProperty("changes").EnumerateArray().Select(Given)));
        Assert.Contains("It is so.", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_is_shown_without_making_the_change()
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("Nothing has been changed yet.", plan: Plan));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("cluster", "join", "n4", "h:1", "--plan", "--node", node.HostAndPort));
        Assert.True(IsPlan(Assert.Single(node.Asked)));
        Assert.All(
            (string[])["12,288 copies to make (the minimum is 12,000); about 2 min 8 s", "2 GiB", "Nothing has been changed yet."],
            text => Assert.Contains(text, terminal.Output, StringComparison.Ordinal)
        );
        Assert.DoesNotContain("n9", terminal.Output, StringComparison.Ordinal);
        Assert.Contains("Nothing moves to n4 before it runs.", terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("remove n2")]
    [InlineData("replace n2 n3 --lost")]
    [InlineData("change weight=n3:2 remove=n2")]
    public async Task An_irreversible_change_needs_confirmation(string line)
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("n2 is removed.", plan: Plan));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync([.. ("cluster " + line).Split(' '), "--node", node.HostAndPort]));
        Assert.True(IsPlan(Assert.Single(node.Asked)));
        Assert.Contains("Add --yes to confirm", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_is_a_failure_and_says_why()
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("That would leave 2 members.", done: false));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("cluster", "leave", "n2", "--watch", "--node", node.HostAndPort));
        Assert.Contains("That would leave 2 members.", terminal.Error, StringComparison.Ordinal);
        Assert.Single(node.Asked);
    }

    [Fact]
    public async Task Consent_is_passed_on()
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("."));
        await new TestTerminal().RunAsync(
            "cluster",
            "leave",
            "n2",
            "--allow-crowded-zones",
            "--stopped",
            "--accept-lost-writes",
            "--node",
            node.HostAndPort
        );
        var body = JsonElement.Parse(Assert.Single(node.Asked).Body);
        Assert.All((string[])["crowdedZones", "stoppedForGood", "lostWrites"], name => Assert.True(body.GetProperty(name).GetBoolean()));
    }

    [Fact]
    public async Task Cancel_fetches_the_inverse_change_and_applies_it()
    {
        await using var node = await ScriptedNode.StartAsync(200, Report("n4 leaves."));
        Assert.Equal(ExitCode.Done, await new TestTerminal().RunAsync("cluster", "cancel", "--node", node.HostAndPort));
        Assert.Equal(2, node.Asked.Count);
        Assert.Equal((true, "cancel"), (IsPlan(node.Asked[0]), What(node.Asked[0])));
        Assert.Equal((false, "leave"), (IsPlan(node.Asked[1]), What(node.Asked[1])));
    }

    [Fact]
    public async Task Watching_continues_until_the_moves_of_the_requested_change_have_finished()
    {
        var moves = new Queue<string>([Moves("1.7", 0, true), Moves("1.8", 5, false), Moves("1.9", 5, false), Moves("1.10", 0, true)]);
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(context, 200, context.Request.Method == "POST" ? Report("n2 leaves.") : moves.Dequeue())
        );
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("cluster", "leave", "n2", "--watch", "--node", node.HostAndPort));
        Assert.Empty(moves);
        Assert.Equal(["n2 leaves.", "5 left.", "0 left."], terminal.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Watching_on_a_terminal_shows_a_progress_bar_and_then_the_final_summary()
    {
        var moves = new Queue<string>([Moves("1.8", 5, false), Moves("1.9", 0, true)]);
        await using var node = await ScriptedNode.StartAsync(context => ScriptedNode.WriteAsync(context, 200, moves.Dequeue()));
        var terminal = new TestTerminal { IsWatched = true, IsLive = true };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("cluster", "moves", "--watch", "--node", node.HostAndPort));
        Assert.Contains("0 of 5 copies, 700 B to come, about 2 s left.", terminal.Output, StringComparison.Ordinal);
        Assert.EndsWith("0 left.\n", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watching_ends_when_its_time_is_over()
    {
        await using var node = await ScriptedNode.StartAsync(200, Moves("1.8", 5, false));
        var terminal = new TestTerminal();
        Assert.Equal(
            ExitCode.Unavailable,
            await terminal.RunAsync("cluster", "moves", "--watch", "--timeout", "1ms", "--node", node.HostAndPort)
        );
        Assert.Contains("The moves continue", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Moves_are_shown_as_a_table()
    {
        await using var node = await ScriptedNode.StartAsync(200, Moves("1.8", 5, false));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("cluster", "moves", "--node", node.HostAndPort));
        Assert.All((string[])["leaving, away", "1,234", "5 left."], text =>
            Assert.Contains(text, terminal.Output, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("leave")]
    [InlineData("leave=")]
    [InlineData("leave=n2:5")]
    [InlineData("weight=n2:x")]
    [InlineData("join=n4,pear=h:1")]
    public void An_unknown_change_is_a_usage_error(string word) => Assert.Throws<UsageException>(() => ChangeArgument.Read(word));

    private static string Given(JsonElement change) =>
        "{"
        + string.Join(
            ',',
            change
                .EnumerateObject()
                .Where(property => property.Value.ValueKind is not (JsonValueKind.Null or JsonValueKind.False))
                .Select(property => $"\"{property.Name}\":{property.Value.GetRawText()}")
        )
        + "}";

    private static bool IsPlan(ScriptedNode.Request asked) => JsonElement.Parse(asked.Body).GetProperty("planOnly").GetBoolean();

    private static string? What(ScriptedNode.Request asked) =>
        JsonElement.Parse(asked.Body).GetProperty("changes")[0].GetProperty("what").GetString();

    private static string Report(string summary, bool done = true, string plan = "null") =>
        $$"""{"done":{{(done ? "true" : "false")}},"summary":"{{summary}}","epoch":"1.8","changes":[{"what":"leave","node":"n4"}],"plan":{{plan}}}""";

    private static string Moves(string epoch, int copies, bool settled) =>
        $$"""{"epoch":"{{epoch}}","settled":{{(settled ? "true" : "false")}},"summary":"{{copies}} left.","slotsMoving":1,"slotsPending":2,"copies":{{copies}},"bytes":700,"seconds":1.5,"leaving":["n2"],"waitsFor":[],"members":[{"id":"n2","state":"leaving","copies":1234,"gains":0,"gives":1,"bytesGained":0,"away":true}]}""";
}
