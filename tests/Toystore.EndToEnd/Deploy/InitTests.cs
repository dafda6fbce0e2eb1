using System.Globalization;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>Clusters run from the files that <c>toystore init</c> writes.</summary>
public sealed class InitTests : RealProcessTests
{
    [Fact]
    public async Task Three_nodes_run_as_their_systemd_unit_starts_them()
    {
        // Addresses of this machine's own that nobody else listens at.
        var hosts = Enumerable
            .Range(1, 3)
            .Select(number =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"127.{16 + (Environment.ProcessId % 200)}.{Environment.ProcessId / 200 % 250}.{number}"
                )
            )
            .ToList();
        (await ToystoreAsync("init", Root, "--for", "systemd", "--hosts", string.Join(',', hosts))).Expect(0);
        var unit = Path.Combine(Root, "toystore@.service");
        var program = Path.Combine(Path.GetDirectoryName(Dotnet.ToystoreDll)!, "toystore");
        var text = (await File.ReadAllTextAsync(unit, Cancel))
            .Replace("/opt/toystore/toystore", program, StringComparison.Ordinal)
            .Replace("/etc/toystore", Root, StringComparison.Ordinal)
            .Replace("/var/lib/toystore", Root, StringComparison.Ordinal);
        await File.WriteAllTextAsync(unit, text, Cancel);

        var environment = File.ReadLines(Path.Combine(Root, "toystore.env"))
            .Where(line => line[0] != '#')
            .Select(line => line.Split('=', 2))
            .Select(pair => KeyValuePair.Create(pair[0], pair[1]))
            .ToList();
        var command = text.Split('\n').Single(line => line.StartsWith("ExecStart=", StringComparison.Ordinal))["ExecStart=".Length..];
        foreach (var id in (string[])["n1", "n2", "n3"])
        {
            var words = command.Replace("%i", id, StringComparison.Ordinal).Split(' ');
            Keep(
                RunningProcess.Start(
                    words[0],
                    words[1..],
                    environment: [.. environment, new("DOTNET_ROOT", Path.GetDirectoryName(Dotnet.Host)!)]
                )
            );
        }

        var token = environment.Single(variable => variable.Key == "TOYSTORE_TOKEN").Value;
        await Polling.UntilAsync(
            "all three are well",
            async () => (await AskAsync(token, "status", "--node", hosts[0] + ":8101")).ExitCode == 0,
            Cancel
        );
        (await AskAsync(token, "put", "greeting", "good morning", "--node", hosts[1] + ":8101")).Expect(0);
        (await AskAsync(token, "put", "greeting", "hello", "--node", hosts[0] + ":8101")).Expect(0); // takes its place: the policy of new clusters
        Assert.Equal("hello", (await AskAsync(token, "get", "greeting", "--node", hosts[2] + ":8101")).Expect(0).Output.TrimEnd());
        (await AskAsync("wrong", "get", "greeting", "--node", hosts[2] + ":8101")).Expect(2);
        await VerifyAsync(unit); // last, so that the rest is tested on a machine without systemd
    }

    [Fact]
    public async Task Kubectl_kustomize_accepts_the_generated_manifests()
    {
        (await ToystoreAsync("init", Root, "--for", "kubernetes")).Expect(0);
        var manifests = (await Keep(RunningProcess.Start("kubectl", ["kustomize", Root])).EndAsync(Cancel)).Expect(0).Output; // talks to no cluster
        Assert.All((string[])["ConfigMap", "Secret", "Service", "StatefulSet", "PodDisruptionBudget"], kind =>
            Assert.Contains($"kind: {kind}\n", manifests, StringComparison.Ordinal)
        );
    }

    private Task<CommandResult> AskAsync(string token, params string[] words) =>
        Keep(RunningProcess.Toystore([], words, token)).EndAsync(Cancel);

    private async Task VerifyAsync(string unit)
    {
        string[] words = ["verify", "--man=no", "--recursive-errors=no", unit.Replace("@", "@n1", StringComparison.Ordinal)];
        Assert.Equal("", (await Keep(RunningProcess.Start("systemd-analyze", words)).EndAsync(Cancel)).Expect(0).Error);
    }
}
