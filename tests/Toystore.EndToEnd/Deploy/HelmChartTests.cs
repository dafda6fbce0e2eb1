using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>The Helm chart, as <c>helm</c> renders it without a cluster.</summary>
public sealed class HelmChartTests : DeploymentTests
{
    private const string Required = "image=toystore,clusterId=3f0e1c52-6a0b-4b0e-9a8e-0d6a3c1b7f10";

    [Theory]
    [InlineData("--tls", "nodes=3")]
    [InlineData("--nodes 12 --announce k8s.example", "nodes=12,announce=k8s.example,tls.enabled=false")]
    public async Task The_chart_renders_the_same_objects_as_init(string flags, string values)
    {
        await InitAsync($"--for kubernetes --namespace shop {flags}");
        var id = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Folder, "cluster.json"), Cancel))!.Text("clusterId");
        var init = Lines(await KustomizeAsync());
        var chart = Lines(await RenderAsync($"{values},clusterId={id}"));
        Assert.Contains("ConfigMap/toystore $.data['cluster.json'].members[2].id = \"n3\"", init);
        var differences = string.Concat(
            init.Except(chart).Select(line => $"only init: {line}\n").Concat(chart.Except(init).Select(line => $"only Helm: {line}\n"))
        );

        // The chart names the default mode, since it is also applied to volumes of 0.9.0, which do not record theirs.
        Assert.Equal("only Helm: ConfigMap/toystore $.data['cluster.json'].redisMode = \"standalone\"\n", differences);

        static List<string> Lines(Dictionary<string, JsonNode> objects)
        {
            var files = objects["ConfigMap/toystore"].At("data");
            files["cluster.json"] = JsonNode.Parse(files.Text("cluster.json"));
            return
            [
                .. from named in objects
                where named.Value.Text("kind") != "Secret"
                from line in named.Value.Lines()
                select $"{named.Key} {line}",
            ];
        }
    }

    [Fact]
    public async Task The_rendered_pods_serve_TLS_can_be_scraped_and_make_encrypted_backups()
    {
        await InitAsync("--for kubernetes --namespace shop --tls");
        var objects = await RenderAsync(
            "serviceMonitor.enabled=true,backup.claim=backups,backup.keySecret=backup,backup.every=6h,backup.keep=7d:daily,settings.valueLimit=2097152"
        );
        var secrets = await KustomizeAsync();
        objects.Add("Secret/toystore", secrets["Secret/toystore"]);
        objects.Add("Secret/toystore-tls", secrets["Secret/toystore-tls"]);
        var key = Encoding.ASCII.GetBytes(Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        objects.Add(
            "Secret/backup",
            JsonNode.Parse($$"""{ "kind": "Secret", "data": { "backup.key": "{{Convert.ToBase64String(key)}}" } }""")!
        );
        StartPods(objects);

        var scrape = objects["ServiceMonitor/toystore"].At("spec/endpoints/0");
        var token = Secret(scrape.At("authorization/credentials"));
        var authority = Path.Combine(Root, "ca.crt");
        await File.WriteAllTextAsync(authority, Secret(scrape.At("tlsConfig/ca/secret")), Cancel);
        foreach (var host in Hosts)
        {
            await ProbeAsync($"{host}:8101", "/health/writable");
            var metrics = await CurlAsync(host, scrape.Text("tlsConfig/serverName"), scrape.Text("path"));
            Assert.Matches(@"toystore_backup_interval_seconds\S* 21600", metrics);
        }

        await CurlAsync(Hosts[0], "toystore-0.toystore.shop.svc", "/v1/keys/greeting", "--request", "PUT", "--data", "hello");
        Assert.Equal("hello", await CurlAsync(Hosts[2], "toystore-2.toystore.shop.svc", "/v1/keys/greeting"));

        await CurlAsync(Hosts[0], "localhost", "/v1/backup", "--request", "POST");
        var place = Path.Combine(Root, "backups");
        var keyFile = Path.Combine(Root, "backup.key");
        await File.WriteAllBytesAsync(keyFile, key, Cancel);
        await Polling.UntilAsync(
            "the claim has an encrypted backup",
            async () => (await ToystoreAsync("backup", "verify", place, "--backup-key", keyFile)).ExitCode == 0,
            Cancel
        );

        string Secret(JsonNode selector) =>
            Entries(objects[$"Secret/{selector["name"]}"]).Single(entry => entry.Key == selector.Text("key")).Text;

        Task<string> CurlAsync(string host, string name, string path, params string[] more) =>
            RunAsync(
                "curl",
                [
                    .. $"--fail --silent --show-error --noproxy * --connect-to ::{host}: --oauth2-bearer {token} --cacert".Split(' '),
                    authority,
                    .. more,
                    $"{scrape["scheme"]}://{name}:8101{path}",
                ]
            );
    }

    [Fact]
    public async Task Values_set_the_resources_the_placement_and_the_bucket()
    {
        var objects = await RenderAsync(
            "resources.limits.memory=8Gi,storage.size=40Gi,storage.className=ssd,nodeSelector.pool=data,backup.to=s3://b/p,backup.credentialsSecret=aws,env[0].name=TZ,env[0].value=UTC"
        );
        var set = objects["StatefulSet/toystore"].At("spec");
        var container = set.At("template/spec/containers/0");
        var claim = set.At("volumeClaimTemplates/0/spec");
        Assert.Equal(("8Gi", "aws"), (container.Text("resources/limits/memory"), container.Text("envFrom/1/secretRef/name")));
        Assert.Equal(("40Gi", "ssd"), (claim.Text("resources/requests/storage"), claim.Text("storageClassName")));
        Assert.Equal("UTC", container.Text("env/2/value"));
        Assert.Equal("data", set.Text("template/spec/nodeSelector/pool"));
        Assert.Equal("--backup-to=s3://b/p", container.Items("args").Last().ToString());
    }

    [Fact]
    public async Task Values_set_the_zones_the_priority_the_annotations_and_the_spread()
    {
        var objects = await RenderAsync("nodes=4,zones={a,b,c},priorityClassName=storage,podAnnotations.team=shop");
        var pod = objects["StatefulSet/toystore"].At("spec/template");
        var members = JsonNode.Parse(objects["ConfigMap/toystore"].At("data").Text("cluster.json"))!.Items("members");
        Assert.Equal(["a", "b", "c", "a"], members.Select(member => member.Text("zone")));
        Assert.Equal(("storage", "shop"), (pod.Text("spec/priorityClassName"), pod.Text("metadata/annotations/team")));
        Assert.Equal("topology.kubernetes.io/zone", pod.Text("spec/topologySpreadConstraints/1/topologyKey"));

        objects = await RenderAsync("topologySpreadConstraints[0].topologyKey=rack");
        var spread = Assert.Single(objects["StatefulSet/toystore"].Items("spec/template/spec/topologySpreadConstraints"));
        Assert.Equal(("rack", "toystore"), (spread.Text("topologyKey"), spread.Text("labelSelector/matchLabels/app")));
    }

    [Theory]
    [InlineData("resources.limits.memory=256Mi", "needs at least 1Gi")]
    [InlineData("resources.limits.memory=2048m", "needs at least 1Gi")]
    [InlineData("resources.limits.memory=4096", "needs at least 1Gi")]
    [InlineData("clusterId=", "Set clusterId to a new GUID")]
    [InlineData("image=", "Set image to")]
    [InlineData("nodes=0", "nodes")]
    [InlineData("replicas=5", "replicas")]
    [InlineData("settings.sentinelPort=1", "Remove settings.sentinelPort")]
    [InlineData("backup.to=/backups", "must begin with s3://")]
    [InlineData("backup.to=s3://b,backup.claim=c", "not both")]
    [InlineData("backup.every=1h", "Backups need a place")]
    public async Task Invalid_values_are_refused(string values, string message) =>
        Assert.Contains(message, (await HelmAsync(values, "template")).Expect(1).Error, StringComparison.Ordinal);

    private async Task<Dictionary<string, JsonNode>> RenderAsync(string values)
    {
        (await HelmAsync(values, "lint", "--strict")).Expect(0);
        return Manifests.Read((await HelmAsync(values, "template")).Expect(0).Output);
    }

    private Task<CommandResult> HelmAsync(string values, params string[] command)
    {
        var helm = Machine.RequireProgram("helm", Path.Combine(Machine.Cache, "helm", "bin", "helm"));
        var chart = Path.Combine(Dotnet.Repository, "deploy", "helm", "toystore");
        string[] words = [.. command, chart, "--namespace", "shop", "--set", Required, "--set", values];
        return Keep(RunningProcess.Start(helm, words, environment: [new("KUBECONFIG", "/dev/null")])).EndAsync(Cancel);
    }
}
