using System.Text;
using System.Text.Json;
using Spectre.Console;
using Toystore.Cli;
using Toystore.Tests.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli;

/// <summary>Nothing that a user has stored can control the terminal of another.</summary>
public sealed class SafeTextTests : IDisposable
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };

    public void Dispose() => _terminal.Dispose();

    [Theory]
    [InlineData("grüße \\ 😀\ta\nb\r\n", "grüße \\ 😀\ta\nb\r\n")]
    [InlineData("\e[2Jx\a", @"\u001b[2Jx\u0007")]
    [InlineData("a\rb\b\0\x7f\u009b", @"a\u000db\u0008\u0000\u007f\u009b")]
    [InlineData("a\u202egpj.exe\u2066 שלום", @"a\u202egpj.exe\u2066 שלום")]
    public void Control_characters_are_escaped_and_the_layout_stays(string text, string safe) => Assert.Equal(safe, SafeText.Of(text));

    [Fact]
    public void Text_in_one_line_cannot_begin_another() => Assert.Equal(@"a\u000d\u000ab\u0009", SafeText.InOneLine("a\r\nb\t"));

    [Fact]
    public async Task A_rule_is_shown_as_text_in_a_table_that_keeps_its_shape_and_json_keeps_its_meaning()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("eve", "~\e]0;x\a\u009b*");
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("user", "list", "--node", server.Address.Authority));
        Assert.Contains(@"~\u001b]0;x\u0007\u009b*", _terminal.Output, StringComparison.Ordinal);
        Assert.Single(_terminal.Output.Split('\n').Where(line => line is ['│', ..]).Select(line => line.Length).Distinct());

        var before = _terminal.Output.Length;
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("user", "list", "--json", "--node", server.Address.Authority));
        using var json = JsonDocument.Parse(_terminal.Output[before..]);
        Assert.Contains(
            "~\e]0;x\a\u009b*",
            json.RootElement.GetProperty("users")[0].GetProperty("rules").EnumerateArray().Select(rule => rule.GetString())
        );
        Assert.DoesNotContain(_terminal.Output, letter => char.IsControl(letter) && letter != '\n');
    }

    [Theory]
    [InlineData(true, "\\u001b[2J\n")]
    [InlineData(false, "\e[2J")]
    public async Task A_value_is_text_on_a_terminal_and_unchanged_in_a_pipe(bool isTerminal, string output)
    {
        await using var node = await ScriptedNode.StartAsync(200, "\e[2J", ("Toystore-Context", "c"));
        _terminal.IsLive = isTerminal;
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("get", "k", "--node", node.HostAndPort));
        Assert.Equal(output, _terminal.Output);
    }

    [Fact]
    public void A_character_that_arrives_in_two_writes_is_one()
    {
        using var text = new StringWriter();
        using var stream = SafeText.StreamTo(text);
        Array.ForEach(Encoding.UTF8.GetBytes("é\u009b"), stream.WriteByte);
        Assert.Equal(@"é\u009b", text.ToString());
    }

    [Fact]
    public async Task Messages_are_safe()
    {
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync("get", "k", "--node", "\e[2J"));
        Assert.StartsWith(@"'\u001b[2J' is not an address", _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_live_display_is_safe_and_still_moves_the_cursor()
    {
        _terminal.IsLive = true;
        _terminal.Open().Tables.Live(new Text("first")).Start(live => live.UpdateTarget(new Rows(new Text("\e[9Z"))));
        Assert.Contains(@"\u001b[9Z", _terminal.Output, StringComparison.Ordinal);
        Assert.Equal(_terminal.Output.Split(@"\u001b[9Z").Length, _terminal.Output.Split(@"\u00").Length);
        Assert.Contains("\e[?25l", _terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_with_any_control_character_is_listed_in_a_form_that_can_be_typed() =>
        Assert.Equal(("a%C2%9B", false), (KeyArgument.Show("a\u009b", encoded: false, out var plain), plain));
}
