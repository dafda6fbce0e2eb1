using System.Runtime.Versioning;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Shell;

/// <summary>
/// The set-up of <c>./check rest</c>, on a PATH without <c>redis-server</c> and <c>kubectl</c>. Its <c>apt-get</c> only creates them.
/// </summary>
[UnsupportedOSPlatform("windows")]
public sealed class InstallToolsTests : RealProcessTests
{
    private const string Advice = @"sudo apt-get install redis-server( python3-[a-z]+)* kubernetes-client\n";

    public InstallToolsTests()
    {
        Array.ForEach(
            "git curl ip iptables faketime mkfs.ext4 redis-benchmark node npm chromium nginx pg_ctlcluster systemd-analyze".Split(' '),
            name => Fake(name, "")
        );
        Fake("apt-cache", """[ "$2" = kubectl ] || echo '  Candidate: 1.0'""");
        Fake(
            "apt-get",
            $"""[ "$1" = update ] || echo "$@" >{Root}/installed; /bin/cp {Root}/git {Root}/redis-server; /bin/cp {Root}/git {Root}/kubectl"""
        );
    }

    [Fact]
    public async Task Root_gets_the_missing_packages_under_the_names_that_apt_has()
    {
        var output = (await RunAsync(user: 0, ci: "")).Expect(0).Output;
        Assert.Matches(
            @"^install .*recommends redis-server( python3-[a-z]+)* kubernetes-client\n",
            File.ReadAllText(Path.Combine(Root, "installed"))
        );
        Assert.DoesNotContain("redis-server", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("true", 1)]
    public async Task Other_users_get_one_command_and_only_CI_fails(string ci, int exitCode)
    {
        Assert.Matches(Advice, (await RunAsync(user: 1000, ci)).Expect(exitCode).Output);
        Assert.False(File.Exists(Path.Combine(Root, "installed")));
    }

    private Task<CommandResult> RunAsync(int user, string ci)
    {
        Fake("id", $"echo {user}");
        var script = Path.Combine(Dotnet.Repository, "tests", "install-tools");
        return Keep(RunningProcess.Start("bash", [script], environment: [new("PATH", Root), new("CI", ci)])).EndAsync(Cancel);
    }

    private void Fake(string program, string script)
    {
        var path = Path.Combine(Root, program);
        File.WriteAllText(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
