using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Client;
using Toystore.Tests.Client;
using Problem = Toystore.Server.Http.Problem;

namespace Toystore.Tests.Cli.Serve;

/// <summary>What a joining node sends to a member whose address has no <c>https://</c>.</summary>
public sealed class JoinTlsTests : IDisposable
{
    private const string Token = "a-token-that-nobody-guesses";

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-join-").FullName;
    private readonly TestTerminal _terminal = new();

    public void Dispose()
    {
        _terminal.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("", "--certificate", "n4.pem")]
    [InlineData("http://", "--certificate", "n4.pem")]
    [InlineData("", "--ca", "ca.pem")]
    [InlineData("", "--peer-certificate", "n4.pem")]
    public async Task A_joiner_with_certificates_sends_no_secret_in_plain_text(string scheme, string flag, string file)
    {
        await using var member = await ScriptedNode.StartAsync(
            400,
            $$"""{"type":"{{Problem.TypePrefix}}bad-request","status":400,"detail":"{{Problem.NeedsTls.Detail}}"}""",
            ("Content-Type", "application/problem+json")
        );
        await JoinAsync(scheme + member.HostAndPort, flag, file);
        Assert.DoesNotContain(member.Asked, static asked => asked.Headers.ContainsKey("Authorization"));
        Assert.Contains($"https://{member.HostAndPort}", _terminal.Error, StringComparison.Ordinal);
        Assert.Contains("changed the addresses to https://", _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_with_TLS_only_between_its_nodes_is_joined_over_plain_HTTP()
    {
        await using var member = await ScriptedNode.StartWithProblemAsync(401, "unauthorized");
        await JoinAsync(member.HostAndPort, "--peer-certificate", "n4.pem");
        Assert.Equal($"Bearer {Token}", member.Asked[^1].Headers["Authorization"]);
    }

    [Fact]
    public async Task The_probe_waits_for_a_busy_member_as_long_as_the_request_would()
    {
        var time = new FakeTimeProvider();
        await using var member = await ScriptedNode.StartAsync(context =>
        {
            time.Advance(TimeSpan.FromSeconds(12));
            var problem = $$"""{"type":"{{Problem.TypePrefix}}unauthorized","status":401,"detail":"Log in."}""";
            return ScriptedNode.WriteAsync(context, 401, problem, ("Content-Type", "application/problem+json"));
        });
        var given = new ToystoreHttpOptions
        {
            Nodes = [member.Address],
            Token = Token,
            Timeout = TimeSpan.FromSeconds(30),
            TimeProvider = time,
        };
        var client = await JoinTls.SecureAsync(given, static name => name == "peer-certificate", TestContext.Current.CancellationToken);
        Assert.Equal(member.Address, Assert.Single(client.Nodes));
    }

    private async Task JoinAsync(string member, string flag, string file)
    {
        var certificates = Path.Combine(_directory, "certs");
        var data = Path.Combine(_directory, "data");
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("certificates", "make", certificates, "n4"));
        _terminal.Environment.Add("TOYSTORE_TOKEN", Token);
        await _terminal.RunAsync(
            "serve",
            "--join",
            member,
            "--peer",
            "127.0.0.1:9",
            "--data",
            data,
            flag,
            Path.Combine(certificates, file)
        );
    }
}
