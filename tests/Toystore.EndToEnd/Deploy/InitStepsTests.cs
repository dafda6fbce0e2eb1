using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StackExchange.Redis;
using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>Starts the nodes that <c>toystore init</c> describes, then runs the commands that it prints in a shell.</summary>
public sealed class InitStepsTests : DeploymentTests
{
    [Fact]
    public async Task The_steps_without_TLS_end_with_an_admin_the_console_and_a_backup()
    {
        var steps = await InitAsync($"--for systemd --hosts {string.Join(',', Hosts)}");
        StartUnits(steps);
        await FollowAsync(steps);
    }

    [Fact]
    public async Task The_steps_for_systemd_end_in_encrypted_connections()
    {
        var steps = await InitAsync($"--tls --for systemd --hosts {string.Join(',', Hosts)}");
        StartUnits(steps);
        await FollowWithTlsAsync(steps);
    }

    [Fact]
    [FullCheck]
    public async Task The_steps_for_Compose_end_in_encrypted_connections()
    {
        var steps = await InitAsync($"--tls --for compose --announce {Hosts[0]}");
        var compose = Manifests.Documents(Read("compose.yaml")).Single();
        foreach (var (node, service) in compose.At("services").AsObject().Select(named => named.Value!).Index())
        {
            foreach (
                var mount in service.Items("volumes").Select(volume => volume.ToString().Split(':')).Where(parts => parts[0][0] == '.')
            )
            {
                Mount(node, mount[1], Read(mount[0]));
            }

            var published = service.Items("ports").Select(port => port.ToString().Split(':')[1]);
            Start(
                node,
                service.Items("command").Select(word => word.ToString()),
                [.. Read(compose.Text("x-node/env_file/0")).Split('\n'), .. Listening(Hosts[0], published)]
            );
        }

        await FollowWithTlsAsync(steps);
    }

    [Fact]
    [FullCheck]
    public async Task The_steps_for_Kubernetes_end_in_encrypted_connections()
    {
        var steps = await InitAsync($"--tls --for kubernetes --announce {Hosts[0]}");
        StartPods(await KustomizeAsync());
        await FollowWithTlsAsync(steps);
    }

    private void StartUnits(string steps)
    {
        var command = Regex.Match(Read("toystore@.service"), @"ExecStart=\S+ (.*)").Groups[1].Value;
        var copied = Regex
            .Matches(steps, "Copy (.*?) into /etc/toystore")
            .SelectMany(copy => Regex.Matches(copy.Groups[1].Value, @"[\w/]+\.\w+"))
            .ToList();
        for (var node = 0; node < Hosts.Count; node++)
        {
            var id = Regex.Match(steps, $"on {Hosts[node]}: systemctl enable --now toystore@(.*)").Groups[1].Value;
            foreach (var file in copied.Select(name => name.Value.Replace("ID", id, StringComparison.Ordinal)))
            {
                Mount(node, $"/etc/toystore/{Path.GetFileName(file)}", Read(file));
            }

            Start(node, command.Replace("%i", id, StringComparison.Ordinal).Split(' '), Read("toystore.env").Split('\n'));
        }
    }

    // Runs the commands, and checks the admin, the console and the backup. Returns the lines that were printed before the admin's secret.
    private async Task<string[]> FollowAsync(string steps)
    {
        foreach (var member in Members())
        {
            await ProbeAsync(member.Text("http"), "/health/writable");
        }

        var commands = Regex.Matches(steps, @"(?m)^ {4}\S.*").Select(line => line.Value);
        var script = $"toystore() {{ '{Dotnet.Host}' '{Dotnet.ToystoreDll}' \"$@\"; }}\n{string.Join('\n', commands)}";
        var shell = (await Keep(RunningProcess.Start("sh", ["-ec", script])).EndAsync(Cancel)).Expect(0);
        Assert.DoesNotContain("cracked", shell.Error, StringComparison.Ordinal);
        var lines = shell.Output.TrimEnd().Split('\n');
        var secret = Assert.Single(lines, line => Regex.IsMatch(line, "^[0-9a-f]{64}$"));

        var console = Regex.Match(steps, @"http\S+/console/").Value;
        string[] trust = console.StartsWith("https", StringComparison.Ordinal) ? ["--cacert", Path.Combine(Folder, "certs", "ca.pem")] : [];
        string[] browser = ["--fail", "--silent", "--show-error", "--noproxy", "*", "--location", "--cookie", "", .. trust];
        var page = await RunAsync("curl", [.. browser, "--data", $"name=admin&secret={secret}", console]);
        Assert.Contains("blazor", page, StringComparison.OrdinalIgnoreCase);

        (await ToystoreAsync("backup", "verify", Path.Combine(Folder, "backups"))).Expect(0);
        return lines[..Array.IndexOf(lines, secret)];
    }

    private async Task FollowWithTlsAsync(string steps)
    {
        Machine.RequireProgram("redis-cli");
        var lines = await FollowAsync(steps);
        Assert.Equal("OK", lines[^3]);

        var options = ToystoreHttpOptions.Parse(lines[^2]);
        Assert.Equal(["https", "https", "https"], options.Nodes.Select(node => node.Scheme));
        foreach (var node in options.Nodes)
        {
            using var client = new ToystoreHttpClient(options with { Nodes = [node], RingInterval = null });
            Assert.Equal("hello", await client.GetAsync<string>("greeting", cancellationToken: Cancel));
        }

        var redisOptions = ConfigurationOptions.Parse(lines[^1]);
        redisOptions.TrustIssuer(options.Ca!);
        redisOptions.ConnectTimeout = redisOptions.AsyncTimeout = (int)Polling.Limit.TotalMilliseconds;
        await using var redis = await ConnectionMultiplexer.ConnectAsync(redisOptions);
        Assert.Equal("hello", await redis.GetDatabase().StringGetAsync("greeting"));

        var address = Members().First().Text("redis").Split(':');
        var plain = await Keep(RunningProcess.Start("redis-cli", ["-h", address[0], "-p", address[1], "ping"])).EndAsync(Cancel);
        Assert.Contains("requires TLS", plain.Output + plain.Error, StringComparison.Ordinal);

        var token = Regex.Match(Read("toystore.env"), "TOYSTORE_TOKEN=(.*)").Groups[1].Value;
        using var cluster = new ToystoreHttpClient(options with { User = null, Secret = null, Token = token });
        var status = await cluster.StatusAsync(Cancel);
        Assert.Equal(["require", "require", "require"], status.Members.Select(member => member.Node!.PeerTls));
        var gossip = await cluster.KeysAsync(Cancel);
        Assert.Equal(3, gossip.Members.Count(member => member is { Seals: true, TakesOpen: false }));
    }

    private IEnumerable<JsonNode> Members() => JsonNode.Parse(Read("cluster.json"))!.Items("members");

    private string Read(string file) => File.ReadAllText(Path.Combine(Folder, file)).TrimEnd();
}
