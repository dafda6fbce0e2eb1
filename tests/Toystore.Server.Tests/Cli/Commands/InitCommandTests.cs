using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Toystore.Cli.Init;
using Toystore.Cli.Serve;
using Toystore.Core.Placement;
using Toystore.Tests.Cli.Serve;
using YamlDotNet.RepresentationModel;

namespace Toystore.Tests.Cli.Commands;

/// <summary><c>toystore init</c>: what it writes is taken by those that it is for.</summary>
public sealed class InitCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-init-").FullName;
    private ServeSettings? _started;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("n3", "10.0.0.3", "10.0.0.3:8101 10.0.0.3:7101", "--for", "systemd", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3")]
    [InlineData("n3", "n3", "127.0.0.1:8103 127.0.0.1:7103", "--for", "compose")]
    [InlineData("n3", "n3", "n3:8101 n3:7101", "--for", "compose", "--announce", "inside")]
    [InlineData(
        "toystore-2",
        "toystore-2.toystore",
        "k8s.example:30803 k8s.example:30703",
        "--for",
        "kubernetes",
        "--announce",
        "k8s.example"
    )]
    [InlineData(
        "toystore-2",
        "toystore-2.toystore",
        "toystore-2.toystore.shop.svc:8101 toystore-2.toystore.shop.svc:7101",
        "--for",
        "kubernetes",
        "--namespace",
        "shop"
    )]
    public async Task A_node_started_with_the_generated_files_has_the_right_identity_and_settings(
        string id,
        string host,
        string announced,
        params string[] flags
    )
    {
        await InitAsync(0, flags);
        using var terminal = NewTerminal();
        foreach (var line in File.ReadLines(In("toystore.env")).Where(line => line[0] != '#'))
        {
            terminal.Environment.Add(
                line[..line.IndexOf('=', StringComparison.Ordinal)],
                line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..]
            );
        }

        terminal.Environment.Add("TOYSTORE_ID", id);
        Assert.Equal((0, ""), (await terminal.RunAsync("serve", "--config", In("cluster.json"), "--data", In("data")), terminal.Error));
        Assert.Equal(
            ("n3", 3, host, announced),
            (_started!.Id.ToString(), _started.Members.Count, _started.Self.Peer.Host, $"{_started.Self.Http} {_started.Self.Redis}")
        );
        Assert.Empty(_started.Policies);
        Assert.True(_started.Options() is { StaleReads: false, RedisMode: null, InitialOrder: CommandOrder.All });
        Assert.Equal(64, Assert.Single(_started.Tokens).Length);
        Assert.Equal(32, Convert.FromBase64String(Assert.Single(_started.ClusterKeys)).Length);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Only_the_owner_can_read_the_secrets_and_they_stand_in_no_other_file()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes.");
        await InitAsync(0, "--for", "kubernetes");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(In("toystore.env")));
        var secrets = File.ReadLines(In("toystore.env")).Where(line => line[0] != '#').Select(line => line.Split('=', 2)[1]).ToList();
        Assert.Equal(2, secrets.Count);
        foreach (var file in Directory.EnumerateFiles(_directory).Where(file => file != In("toystore.env")))
        {
            Assert.All(secrets, secret => Assert.DoesNotContain(secret, File.ReadAllText(file), StringComparison.Ordinal));
            Assert.True(File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead), file);
        }
    }

    [Fact]
    public async Task The_manifests_of_Kubernetes_fit_together()
    {
        await InitAsync(0, "--for", "kubernetes", "--nodes", "5");
        var manifests = Yaml("toystore.yaml").ToDictionary(manifest => $"{manifest["kind"]} {manifest["metadata"]["name"]}");
        var set = manifests["StatefulSet toystore"]["spec"];
        var names = manifests["Service toystore"]["spec"];
        Assert.Equal(("toystore", "5", "Parallel"), (Text(set["serviceName"]), Text(set["replicas"]), Text(set["podManagementPolicy"])));
        Assert.Equal("OnDelete", Text(set["updateStrategy"]["type"]));
        Assert.Equal(("None", "true"), (Text(names["clusterIP"]), Text(names["publishNotReadyAddresses"])));
        var labels = set["template"]["metadata"]["labels"];
        Assert.Equal(labels, set["selector"]["matchLabels"]);
        Assert.Equal(labels, names["selector"]);
        Assert.Equal(labels, manifests["Service toystore-clients"]["spec"]["selector"]);
        Assert.Equal(labels, manifests["PodDisruptionBudget toystore"]["spec"]["selector"]["matchLabels"]);

        var pod = set["template"]["spec"];
        var container = Assert.Single((YamlSequenceNode)pod["containers"]);
        var ports = ((YamlSequenceNode)container["ports"]).Select(port => Text(port["name"])).ToList();
        Assert.All((string[])["startupProbe", "livenessProbe", "readinessProbe"], probe =>
            Assert.Contains(Text(container[probe]["httpGet"]["port"]), ports)
        );
        var volumes = ((YamlSequenceNode)pod["volumes"])
            .Select(volume => Text(volume["name"]))
            .Concat(((YamlSequenceNode)set["volumeClaimTemplates"]).Select(claim => Text(claim["metadata"]["name"])));
        Assert.Equal(volumes.Order(), ((YamlSequenceNode)container["volumeMounts"]).Select(mount => Text(mount["name"])).Order());

        var all = Assert.Single(Yaml("kustomization.yaml"));
        Assert.Equal("default", Text(all["namespace"]));
        Assert.Equal(
            ["toystore.yaml", "cluster.json", "toystore.env"],
            [Text(all["resources"][0]), Text(all["configMapGenerator"][0]["files"][0]), Text(all["secretGenerator"][0]["env"])]
        );
        Assert.All((string[])["toystore.yaml", "cluster.json", "toystore.env"], file => Assert.True(File.Exists(In(file)), file));
    }

    [Fact]
    public async Task The_Compose_file_has_a_service_and_a_volume_for_each_member()
    {
        await InitAsync(0, "--for", "compose", "--nodes", "12");
        var compose = Assert.Single(Yaml("compose.yaml"));
        string[] ids = ["n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8", "n9", "na", "nb", "nc"];
        Assert.Equal(ids, ((YamlMappingNode)compose["services"]).Children.Keys.Select(Text));
        Assert.Equal(ids, ((YamlMappingNode)compose["volumes"]).Children.Keys.Select(Text));
        Assert.Equal("127.0.0.1:8112:8101", Text(compose["services"]["nc"]["ports"][0]));
        Assert.Equal("nc", Text(compose["services"]["nc"]["command"][4]));
    }

    [Theory]
    [InlineData("localhost", "127.0.0.1:7102:7101")]
    [InlineData("::1", "[::1]:7102:7101")]
    [InlineData("db.example", "7102:7101")]
    public async Task Compose_publishes_the_ports_where_they_are_announced(string host, string port)
    {
        await InitAsync(0, "--for", "compose", "--announce", host);
        Assert.Equal(port, Text(Assert.Single(Yaml("compose.yaml"))["services"]["n2"]["ports"][1]));
    }

    [Fact]
    public async Task Each_pod_that_is_announced_outside_has_a_service_with_its_ports()
    {
        await InitAsync(0, "--for", "kubernetes", "--announce", "10.0.0.9");
        Assert.Equal(
            [
                "toystore-0 8101 30801 7101 30701 7001 30601",
                "toystore-1 8101 30802 7101 30702 7001 30602",
                "toystore-2 8101 30803 7101 30703 7001 30603",
            ],
            from manifest in Yaml("toystore.yaml")
            let spec = (YamlMappingNode)manifest["spec"]
            where spec.Children.TryGetValue("type", out var type) && Text(type) == "NodePort"
            let ports = ((YamlSequenceNode)spec["ports"]).Select(port => $"{port["port"]} {port["nodePort"]}")
            select $"{spec["selector"]["statefulset.kubernetes.io/pod-name"]} {string.Join(' ', ports)}"
        );
        Assert.Contains("\"sentinelPort\": 7001", File.ReadAllText(In("cluster.json")), StringComparison.Ordinal);
        Assert.Contains("name: sentinel, containerPort: 7001", File.ReadAllText(In("toystore.yaml")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_systemd_unit_protects_only_the_system_so_that_backups_can_go_elsewhere()
    {
        await InitAsync(0, "--for", "systemd", "--hosts", "a,b,c");
        Assert.Contains("ProtectSystem=full", File.ReadLines(In("toystore@.service")));
    }

    [Theory]
    [InlineData("systemd", "/the tool", "copy the folder '/the tool' to /opt/toystore")]
    [InlineData("compose", "/the tool", "toystore.Dockerfile* '/the tool'")]
    [InlineData("kubernetes", "/the tool", "toystore.Dockerfile* '/the tool'")]
    [InlineData("systemd", null, "Unzip the package Toystore.Cli.linux-x64*copy the folder PROGRAM to /opt/toystore")]
    [InlineData("compose", null, "Unzip the package Toystore.Cli.linux-x64*toystore.Dockerfile* PROGRAM")]
    public async Task The_steps_begin_with_the_installed_program_and_end_with_an_admin_the_console_and_a_backup(
        string target,
        string? folder,
        string first
    )
    {
        var kind = InitPlan.KindOf(target);
        var plan = kind == InitKind.Systemd ? InitPlan.OnMachines("127.0.0.1") : InitPlan.InContainers(kind, "3");
        using var terminal = NewTerminal();
        await new InitFiles(_directory).WriteAsync(
            plan with
            {
                Program = new NodeProgram(folder),
            },
            replaces: false,
            terminal.Open(),
            TestContext.Current.CancellationToken
        );
        var steps = $"{first}*toystore user add admin --role admin*http://127.0.0.1:8101/console/*toystore backup ./backups";
        Assert.Matches($"(?s){string.Join(".*", steps.Split('*').Select(Regex.Escape))}", terminal.Output);
        Assert.DoesNotMatch("checkout|dotnet publish", terminal.Output);
        Assert.Equal(kind != InitKind.Systemd, File.Exists(In("toystore.Dockerfile")));
    }

    [Theory]
    [InlineData("--tls", "https")]
    [InlineData("--announce k8s.example", "tcp")]
    public async Task No_service_lets_a_mesh_take_the_HTTP_port_for_plain_HTTP(string flags, string protocol)
    {
        await InitAsync(0, ["--for", "kubernetes", .. flags.Split(' ')]);
        var protocols =
            from manifest in Yaml("toystore.yaml")
            where Text(manifest["kind"]) == "Service"
            from port in (YamlSequenceNode)manifest["spec"]["ports"]
            where Text(port["name"]) == "http"
            select Text(port["appProtocol"]);
        Assert.Equal([protocol], protocols.Distinct());
    }

    [Fact]
    public async Task The_Dockerfile_begins_with_the_chiseled_image_of_ASP_NET_that_has_time_zones()
    {
        await InitAsync(0, "--for", "compose");
        Assert.Matches(@"\nFROM \S+/dotnet/aspnet:11\.0-resolute-chiseled-extra\r?\n", File.ReadAllText(In("toystore.Dockerfile")));
    }

    [Fact]
    public async Task Existing_files_are_overwritten_only_on_request()
    {
        File.WriteAllText(In("compose.yaml"), "mine");
        Assert.Contains("compose.yaml already exists in", await InitAsync(2, "--for", "compose"), StringComparison.Ordinal);
        Assert.Equal(("mine", 1), (File.ReadAllText(In("compose.yaml")), Directory.GetFileSystemEntries(_directory).Length));
        await InitAsync(0, "--for", "compose", "--force");
        Assert.NotEqual("mine", File.ReadAllText(In("compose.yaml")));
    }

    [Theory]
    [InlineData("What will run the nodes")]
    [InlineData("'docker' is not systemd, kubernetes or compose", "--for", "docker")]
    [InlineData("'1' is not systemd,", "--for", "1")]
    [InlineData("'kubernetes,compose' is not systemd,", "--for", "kubernetes,compose")]
    [InlineData("The machines", "--for", "systemd")]
    [InlineData("without a port", "--for", "systemd", "--hosts", "10.0.0.1:8101")]
    [InlineData("a is listed 2 times", "--for", "systemd", "--hosts", "a,b,A")]
    [InlineData("List 1 to 99 machines", "--for", "systemd", "--hosts", ",")]
    [InlineData("could impersonate the node n2", "--for", "systemd", "--hosts", "n2,n1", "--tls")]
    [InlineData("omit --nodes", "--for", "systemd", "--nodes", "3")]
    [InlineData("--announce is for kubernetes and compose", "--for", "systemd", "--hosts", "a", "--announce", "b")]
    [InlineData("without a port", "--for", "compose", "--announce", "a:8101")]
    [InlineData("that clients can reach", "--for", "compose", "--announce", "0.0.0.0")]
    [InlineData("--namespace is for kubernetes", "--for", "compose", "--namespace", "a")]
    [InlineData("lower-case letters", "--for", "kubernetes", "--namespace", "$(shop)")]
    [InlineData("--hosts is for systemd", "--for", "kubernetes", "--hosts", "a")]
    [InlineData("'0' is not a valid number of nodes: write 1 to 99", "--for", "compose", "--nodes", "0")]
    public async Task Wrong_flags_write_nothing_and_say_what_would_be_right(string part, params string[] flags)
    {
        Assert.Contains(part, await InitAsync(2, flags), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public async Task Init_prompts_again_after_an_invalid_answer()
    {
        using var terminal = NewTerminal();
        terminal.IsLive = true;
        terminal.Input = "docker\nsystemd\n\ndb1 db2 db3\n"u8.ToArray();
        Assert.Equal(0, await terminal.RunAsync("init", _directory));
        Assert.Contains("'docker' is not systemd,", terminal.Error, StringComparison.Ordinal);
        Assert.Contains("on db3: systemctl enable --now toystore@n3", terminal.Output, StringComparison.Ordinal);
        Assert.True(File.Exists(In("toystore@.service")));
    }

    [Fact]
    public async Task Only_a_cluster_without_TLS_gets_a_warning()
    {
        Assert.StartsWith("Traffic is not encrypted", await InitAsync(0, "--for", "compose"), StringComparison.Ordinal);
        Assert.Equal("", await InitAsync(0, "--for", "compose", "--tls", "--force"));
    }

    [Theory]
    [InlineData("--for systemd --hosts db1.example,10.0.0.2,[fd00::3]", "n1", "n1 db1.example localhost", "10.0.0.2")]
    [InlineData("--for systemd --hosts db1.example,10.0.0.2,[fd00::3]", "n3", "n3 fd00::3", "n1")]
    [InlineData("--for compose --announce inside", "n2", "n2 127.0.0.1", "n1")]
    [InlineData("--for kubernetes --announce k8s.example", "nodes", "k8s.example toystore-clients.default.svc", "other.default.svc")]
    [InlineData("--for kubernetes --namespace shop", "nodes", "more-0.toystore.shop.svc toystore-clients 127.0.0.1", "other.shop.svc")]
    public async Task Certificates_name_the_hosts_of_their_node_and_can_be_renewed(string flags, string name, string hosts, string other)
    {
        await InitAsync(0, ["--tls", .. flags.Split(' ')]);
        var first = File.ReadAllText(In($"certs/{name}.pem"));
        using var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync("certificates", "renew", In("certs")));
        Assert.NotEqual(first, File.ReadAllText(In($"certs/{name}.pem")));
        using var certificate = X509Certificate2.CreateFromPemFile(In($"certs/{name}.pem"), In($"certs/{name}.key"));
        Assert.All(hosts.Split(' '), host => Assert.True(certificate.MatchesHostname(host), host));
        Assert.False(certificate.MatchesHostname(other));
    }

    [Theory]
    [InlineData("--for systemd --hosts a", "n1.key", "600")]
    [InlineData("--for kubernetes", "nodes.key", "600")]
    [InlineData("--for compose", "n1.key", "644")] // for the container's user
    [UnsupportedOSPlatform("windows")]
    public async Task The_secrets_of_TLS_are_private_and_are_not_printed(string flags, string key, string mode)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes.");
        using var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync(["init", _directory, "--tls", .. flags.Split(' ')]));
        string[] files = ["app.secret", "certs", "certs/ca.key", $"certs/{key}"];
        Assert.Equal(["600", "700", "600", mode], files.Select(file => Convert.ToString((int)File.GetUnixFileMode(In(file)), 8)));
        var others = string.Concat(Directory.EnumerateFiles(_directory).Except([In("app.secret")]).Select(File.ReadAllText));
        Assert.DoesNotContain(File.ReadAllText(In("app.secret")).Trim(), others + terminal.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("ca.key", others, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secrets_are_added_to_an_existing_gitignore_once()
    {
        File.WriteAllText(In(".gitignore"), "mine");
        await InitAsync(0, "--for", "compose", "--tls");
        await InitAsync(0, "--for", "compose", "--tls", "--force");
        Assert.Equal(["mine", "/toystore.env", "/app.secret", "/backups", "/certs", "/certs-was-*"], File.ReadAllLines(In(".gitignore")));
    }

    [Fact]
    public async Task An_existing_authority_is_never_deleted()
    {
        Directory.CreateDirectory(In("certs"));
        File.WriteAllText(In("certs/ca.key"), "mine");
        Assert.Contains("certs already exists", await InitAsync(2, "--for", "compose", "--tls"), StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(_directory));
        var message = await InitAsync(0, "--for", "compose", "--tls", "--force");
        var old = Assert.Single(Directory.GetDirectories(_directory, "certs-was-*"));
        Assert.Contains(old, message, StringComparison.Ordinal);
        Assert.Equal("mine", File.ReadAllText(Path.Combine(old, "ca.key")));
    }

    private string In(string name) => Path.Combine(_directory, name);

    private TestTerminal NewTerminal() =>
        new()
        {
            StartNode = (settings, _) =>
            {
                _started = settings;
                return Task.FromResult(0);
            },
        };

    private async Task<string> InitAsync(int exitCode, params string[] flags)
    {
        using var terminal = NewTerminal();
        Assert.Equal(exitCode, await terminal.RunAsync(["init", _directory, .. flags]));
        return terminal.Error;
    }

    // Refuses a key that is there twice, among others.
    private List<YamlNode> Yaml(string name)
    {
        using var text = File.OpenText(In(name));
        var stream = new YamlStream();
        stream.Load(text);
        return [.. stream.Documents.Select(document => document.RootNode)];
    }

    private static string Text(YamlNode node) => ((YamlScalarNode)node).Value!;
}
