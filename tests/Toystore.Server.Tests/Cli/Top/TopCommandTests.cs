using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Spectre.Console;
using Spectre.Console.Rendering;
using Toystore.Cli;
using Toystore.Cli.Status;
using Toystore.Cli.Top;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Top;

public sealed class TopCommandTests
{
    private static readonly DateTimeOffset Noon = new(2026, 7, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Where_the_output_is_no_terminal_it_prints_one_picture()
    {
        await using var node = await NodeAsync();
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("top", "--node", node.HostAndPort));
        Assert.Equal("", terminal.Error);
        Assert.All((string[])["All is well.", "Two slots move.", "30 reads/s", "12.5", "150%", "1 MiB", " 3 ", "▁▄█"], text =>
            Assert.Contains(text, terminal.Output, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task On_a_terminal_it_draws_until_q_is_pressed_and_gives_the_cursor_back()
    {
        await using var node = await NodeAsync();
        var terminal = new TestTerminal { IsLive = true, Keys = new Queue<char?>(['x', null, null, 'q']) };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("top", "--interval", "1ms", "--node", node.HostAndPort));
        Assert.True(terminal.Output.Split("All is well.").Length > 2);
        Assert.True(
            terminal.Output.LastIndexOf("\e[?25h", StringComparison.Ordinal)
                > terminal.Output.LastIndexOf("\e[?25l", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Top_needs_only_the_status_and_fails_without_a_node()
    {
        await using var node = await NodeAsync(tells: false);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("top", "--node", node.HostAndPort));
        Assert.Contains("All is well.", terminal.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Unavailable, await new TestTerminal().RunAsync("top", "--node", BrokenNode.Nobody().Authority));
    }

    [Fact]
    public async Task The_JSON_output_has_the_status_the_moves_and_the_history()
    {
        await using var node = await NodeAsync();
        var terminal = new TestTerminal { IsLive = true };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("top", "--json", "--node", node.HostAndPort));
        using var document = JsonDocument.Parse(terminal.Output);
        Assert.Equal(["status", "moves", "history"], document.RootElement.EnumerateObject().Select(property => property.Name));
    }

    [Theory]
    [InlineData(300, "node state reads/s writes/s failed/s p50 ms p99 ms cpu memory stored free hints moving requests")]
    [InlineData(80, "node state reads/s writes/s failed/s p99 ms cpu hints requests")]
    [InlineData(40, "node state reads/s requests")]
    public void Where_there_is_little_room_the_less_important_columns_are_left_out(int width, string heads)
    {
        var lines = Lines(Seen(Status(Member("n1", 100, 50))), null, width);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, width));
        Assert.Equal(
            heads,
            string.Join(
                ' ',
                lines
                    .First(line => line.StartsWith("node", StringComparison.Ordinal))
                    .Split("  ", StringSplitOptions.RemoveEmptyEntries)
                    .Select(head => head.Trim())
            )
        );
    }

    [Fact]
    public void Rates_are_those_since_the_last_look_unless_the_node_has_started_anew()
    {
        var before = Status(Member("n1", 100, 50));
        var now = Status(Member("n1", 102, 250));
        Assert.Contains("100 reads/s", string.Join('\n', Lines(Seen(now), before, 300)), StringComparison.Ordinal);
        Assert.Contains(
            "30 reads/s",
            string.Join('\n', Lines(Seen(now), Status(Member("n1", 100, 50, process: 8)), 300)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unreachable_member_is_shown_with_dashes_instead_of_figures()
    {
        var away = new MemberStatus("n2", "z", 1, "p", null, null, 0, false, "It is away.", null)
        {
            Membership = new MembershipStatus("dead", 5, "n1"),
        };
        Assert.Matches(
            "^n2 +dead +- +- +- +- +- +- +- +- +- +- +- *$",
            Lines(Seen(Status(Member("n1", 100, 50), away)), null, 300).Single(line => line.StartsWith("n2", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("0 1 8 4 2", 8, 5, "▁▁█▄▂")]
    [InlineData("0 1 8 4 2", 8, 2, "▄▂")]
    [InlineData("5", 8, 3, "  ▅")]
    [InlineData("0 0", 0, 2, "▁▁")]
    public void Bars_are_scaled_to_the_highest_value(string figures, double most, int width, string bars) =>
        Assert.Equal(bars, Sparkline.Of([.. figures.Split(' ').Select(double.Parse)], most, width));

    [Fact]
    public async Task Events_of_all_nodes_are_filtered_and_sorted_by_time()
    {
        var history = new HistoryReport(
            [
                new NodeHistory(
                    "n1",
                    10,
                    [],
                    [
                        new NodeEvent(Noon, "information", "node", 1, "up"),
                        new NodeEvent(Noon.AddSeconds(2), "warning", "hints", 1203, "a hint is lost"),
                    ]
                ),
                new NodeHistory("n2", 10, [], [new NodeEvent(Noon.AddSeconds(1), "error", "node", 7, "does not start")]),
            ],
            ["n3"]
        );
        await using var node = await ScriptedNode.StartAsync(200, Text(history));
        Assert.Equal(
            (
                "2026-07-01 12:00:00.000 n1   information node          1 up\n2026-07-01 12:00:01.000 n2   error       node          7 does not start\n2026-07-01 12:00:02.000 n1   warning     hints      1203 a hint is lost\n",
                "n3 did not answer.\n"
            ),
            await EventsAsync()
        );
        Assert.Equal("/v1/cluster/history?last=3600", node.Asked[0].Target);
        Assert.DoesNotContain("up", (await EventsAsync("--level", "warning", "--last", "10m")).Output, StringComparison.Ordinal);
        Assert.Equal("/v1/cluster/history?last=600", node.Asked[1].Target);
        Assert.Equal(
            "2026-07-01 12:00:02.000 n1   warning     hints      1203 a hint is lost\n",
            (await EventsAsync("--area", "hints")).Output
        );
        Assert.Contains("\"node\": \"n2\"", (await EventsAsync("--json")).Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, await new TestTerminal().RunAsync("events", "--area", "weather"));

        async Task<(string Output, string Error)> EventsAsync(params string[] more)
        {
            var terminal = new TestTerminal();
            Assert.Equal(ExitCode.Done, await terminal.RunAsync(["events", "--node", node.HostAndPort, .. more]));
            return (terminal.Output, terminal.Error);
        }
    }

    private static Task<ScriptedNode> NodeAsync(bool tells = true)
    {
        var seen = Seen(Status(Member("n1", 100, 50)));
        return ScriptedNode.StartAsync(context =>
            context.Request.Path.Value switch
            {
                "/v1/cluster/status" => Answer(context, seen.Status.Status!),
                "/v1/cluster/moves" when tells => Answer(context, seen.Moves!),
                "/v1/cluster/history" when tells => Answer(context, seen.History!),
                _ => ScriptedNode.WriteAsync(context, 404, ""),
            }
        );

        static Task Answer<T>(HttpContext context, T answer) => ScriptedNode.WriteAsync(context, 200, Text(answer));
    }

    private static string Text<T>(T answer) => JsonSerializer.Serialize(answer, JsonSerializerOptions.Web);

    private static ClusterStatus Status(params MemberStatus[] members) => new("c", "1.7", "n1", true, "All is well.", 3, 3, 2, 2, members);

    private static MemberStatus Member(string id, double uptime, long reads, int process = 7) =>
        new(
            id,
            "z",
            1,
            "p",
            "127.0.0.1:1",
            null,
            5,
            true,
            null,
            new NodeStatus("1", process, uptime, 12, 3 << 20, 0, reads, 20, 0, 0, 0, 0, 1 << 20, 5 << 20, "fsync", null)
            {
                Hints = [new HintStatus("n2", 3, 10, 1)],
            }
        );

    private static TopSeen Seen(ClusterStatus status) =>
        new(
            new StatusSeen(status, new Uri("http://127.0.0.1:1"), null),
            new MovesReport(
                "1.7",
                false,
                "Two slots move.",
                2,
                0,
                2,
                0,
                null,
                [],
                [],
                [new MovingMember("n1", "present", 5, 0, 0, 0, false)]
            ),
            new HistoryReport([new NodeHistory("n1", 10, [Sample(0), Sample(15), Sample(30)], [])], [])
        );

    private static NodeSample Sample(double reads) => new(Noon, reads, 0, 0, 0.001, 0.0125, 1.5, 1, 1, 1);

    private static string[] Lines(TopSeen seen, ClusterStatus? before, int width)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Out = new AnsiConsoleOutput(output),
                Ansi = AnsiSupport.No,
                ColorSystem = ColorSystemSupport.NoColors,
            }
        );
        console.Profile.Width = width;
        IRenderable picture = TopPicture.Of(seen, before, width);
        console.Write(picture);
        return output.ToString().Split(Environment.NewLine);
    }
}
