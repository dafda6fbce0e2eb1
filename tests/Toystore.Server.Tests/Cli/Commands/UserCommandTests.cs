using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Toystore.Cli;
using Toystore.Tests.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Commands;

public sealed class UserCommandTests : IDisposable
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly string _file = Path.GetTempFileName();

    public void Dispose()
    {
        _terminal.Dispose();
        File.Delete(_file);
    }

    [Theory]
    [InlineData("add ada --role admin", 504)]
    [InlineData("secret ada --replace", 502)]
    public async Task A_secret_is_printed_if_the_change_may_have_been_made(string words, int status)
    {
        await using var node = await ScriptedNode.StartAsync(status);
        Assert.Equal(ExitCode.Unknown, await RunAsync(node.Address, words));
        Assert.Contains("valid if the change was made", _terminal.Error, StringComparison.Ordinal);
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(_terminal.Output.Trim())));
        Assert.Contains(hash, Encoding.UTF8.GetString(Assert.Single(node.Asked).Body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_gets_the_secret_if_no_answer_comes()
    {
        using var node = new BrokenNode();
        Assert.Equal(ExitCode.Unknown, await RunAsync(node.Address, "secret ada --replace --json"));
        using var outcome = JsonDocument.Parse(_terminal.Output);
        Assert.True(outcome.RootElement.GetProperty("unknown").GetBoolean());
        Assert.Equal(64, outcome.RootElement.GetProperty("secret").GetString()!.Length);
    }

    [Theory]
    [InlineData("user default on nopass ~* &* +@all", true)]
    [InlineData("user default off ON NOPASS +@all", true)]
    [InlineData("user default on nopass off", false)]
    [InlineData("user default on nopass resetpass", false)]
    public async Task A_file_that_lets_anybody_in_is_imported_only_by_force(string line, bool isRefused)
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"done":true,"summary":"Done.","behind":[]}""");
        await File.WriteAllTextAsync(_file, line, TestContext.Current.CancellationToken);
        Assert.Equal(isRefused ? ExitCode.Usage : ExitCode.Done, await RunAsync(node.Address, $"import {_file}"));
        Assert.Equal((isRefused, isRefused), (node.Asked.Count == 0, _terminal.Error.Contains("--force", StringComparison.Ordinal)));
        Assert.Equal(ExitCode.Done, await RunAsync(node.Address, $"import {_file} --force"));
    }

    [Theory]
    [InlineData("set ada >mypassword")]
    [InlineData("set ada <mypassword")]
    public async Task A_password_cannot_be_passed_as_an_argument(string words) =>
        Assert.Equal(ExitCode.Usage, await RunAsync(BrokenNode.Nobody(), words));

    [Fact]
    public async Task A_rule_may_begin_with_a_dash_and_one_without_effect_is_reported()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("op", "+%operator +%reader");
        Assert.Equal(ExitCode.Done, await RunAsync(server.Address, "set op -del -%reader -@dangerous"));
        Assert.EndsWith("+%operator -del -@dangerous", server.Node.Access.Now.Section.Find("op")!.ToLine(), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, await RunAsync(server.Address, "set op -%nosuch"));
        Assert.Equal(ExitCode.Done, await RunAsync(server.Address, "set op -%writer"));
        Assert.EndsWith("op is unchanged: these rules have no effect.\n", _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_secret_is_told_from_a_missing_one()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("ada", "+%admin");
        _terminal.Environment.Clear();
        await RunAsync(server.Address, "list");
        Assert.DoesNotContain("refused", _terminal.Error, StringComparison.Ordinal);
        _terminal.Environment["TOYSTORE_USER"] = "ada";
        _terminal.Environment["TOYSTORE_SECRET"] = "wrong";
        await RunAsync(server.Address, "list");
        Assert.Contains("refused", _terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "correct horse\n")]
    [InlineData(true, "oops\u0015correct horsx\be\rcorrect horse\r")]
    public async Task A_new_user_logs_in_with_a_piped_or_typed_password(bool isTyped, string input)
    {
        await using var server = await GuardedServer.StartAsync();
        Enter(isTyped, input);
        Assert.Equal(ExitCode.Done, await RunAsync(server.Address, "add ada --role admin --password"));
        Assert.Equal("", _terminal.Output);
        Assert.DoesNotContain("correct", _terminal.Error, StringComparison.Ordinal);
        _terminal.Environment.Clear();
        _terminal.Environment["TOYSTORE_USER"] = "ada";
        _terminal.Environment["TOYSTORE_SECRET"] = "correct horse";
        Assert.Equal(ExitCode.Done, await RunAsync(server.Address, "list"));
    }

    [Theory]
    [InlineData(false, "\n", "--password", "1 to 512 bytes")]
    [InlineData(true, "one\rtwo\r", "--password", "passwords differ")]
    [InlineData(false, "one", "--password --no-secret", "cannot be combined")]
    [InlineData(false, "one", "--password two", "")]
    public async Task An_unusable_password_adds_no_user(bool isTyped, string input, string flags, string message)
    {
        await using var node = await ScriptedNode.StartAsync(200);
        Enter(isTyped, input);
        Assert.Equal(ExitCode.Usage, await RunAsync(node.Address, $"add ada --role admin {flags}"));
        Assert.Contains(message, _terminal.Error, StringComparison.Ordinal);
        Assert.Empty(node.Asked);
    }

    private void Enter(bool isTyped, string input)
    {
        _terminal.IsLive = isTyped;
        _terminal.Input = Encoding.UTF8.GetBytes(input);
        input.ToList().ForEach(key => _terminal.Keys.Enqueue(key));
    }

    private Task<int> RunAsync(Uri node, string words) => _terminal.RunAsync(["user", .. words.Split(' '), "--node", node.Authority]);
}
