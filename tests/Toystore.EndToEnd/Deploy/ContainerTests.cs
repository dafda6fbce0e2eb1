using Toystore.EndToEnd.Processes;
using YamlDotNet.RepresentationModel;

namespace Toystore.EndToEnd.Deploy;

/// <summary>The container image, as users build it and run it with the files of <c>toystore init</c>.</summary>
[FullCheck]
public sealed class ContainerTests(ContainerTests.Built built) : RealProcessTests, IClassFixture<ContainerTests.Built>
{
    private const string User = "1654"; // `app` of .NET's images, to whom /home/app belongs

    [Fact]
    public async Task Three_containers_run_from_the_Compose_file()
    {
        var image = built.Require();
        (await ToystoreAsync("init", Root, "--for", "compose")).Expect(0);
        var compose = Yaml("compose.yaml").Single();
        var common = compose["x-node"];
        var services = (YamlMappingNode)compose["services"];
        Assert.Equal(("true", "/tmp", "toystore.env"), (Text(common["read_only"]), Text(common["tmpfs"][0]), Text(common["env_file"][0])));
        var names = services.Children.Keys.Select(Text).ToList();
        var host = KeepLongest(await ContainerHost.CreateAsync(image, names, Cancel));
        await RunAsync(host, names, async name =>
        {
            var mounts = ((YamlSequenceNode)services[name]["volumes"])
                .Select(volume => Text(volume).Split(':'))
                .Select(parts => (From: Path.GetFullPath(parts[0], Root), To: parts[1]))
                .ToList();
            await MakeVolumeAsync(mounts.Single(mount => !File.Exists(mount.From)).From);
            return host.Start(
                name,
                mounts,
                [
                    .. Secrets(),
                    .. ((YamlMappingNode)common["environment"]).Select(variable => $"{Text(variable.Key)}={Text(variable.Value)}"),
                ],
                Texts(services[name]["command"])
            );
        });
    }

    [Fact]
    public async Task Three_pods_run_from_the_manifests_and_another_one_joins()
    {
        var image = built.Require();
        (await ToystoreAsync("init", Root, "--for", "kubernetes")).Expect(0);
        var set = Yaml("toystore.yaml").Single(manifest => Text(manifest["kind"]) == "StatefulSet")["spec"];
        var pod = set["template"]["spec"];
        var container = set["template"]["spec"]["containers"][0];
        Assert.Equal(
            (User, User, "true"),
            (
                Text(pod["securityContext"]["runAsUser"]),
                Text(pod["securityContext"]["fsGroup"]),
                Text(container["securityContext"]["readOnlyRootFilesystem"])
            )
        );
        Assert.Equal(
            ["/home/app", "/etc/toystore", "/tmp"],
            ((YamlSequenceNode)container["volumeMounts"]).Select(mount => Text(mount["mountPath"]))
        );
        var names = Enumerable
            .Range(0, int.Parse(Text(set["replicas"])))
            .Select(index => $"toystore-{index}.{Text(set["serviceName"])}")
            .ToList();
        var host = KeepLongest(await ContainerHost.CreateAsync(image, [.. names, "toystore-3.toystore"], Cancel));
        var map = Directory.CreateDirectory(Path.Combine(Root, "map")).FullName;
        File.Copy(Path.Combine(Root, "cluster.json"), Path.Combine(map, "cluster.json"));
        await RunAsync(host, names, StartPodAsync, async () =>
        {
            var more = Keep(await StartPodAsync("toystore-3.toystore"));
            await Polling.UntilAsync("it is a member, and has started", async () => !more.IsRunning || await HasJoinedAsync(), Cancel);
            Assert.True(more.IsRunning);

            var hook = Texts(container["lifecycle"]["preStop"]["exec"]["command"]);
            (await Keep(host.Start(names[0], [], [.. Secrets()], ["status"], entryPoint: [hook[0]])).EndAsync(Cancel)).Expect(0);
            return more;
        });

        async Task<bool> HasJoinedAsync() =>
            await AskAsync(host, 3, "status") is { ExitCode: 0 } status && status.Output.Contains("n4", StringComparison.Ordinal);

        // There are no Services here, so the first pod stands in for toystore-clients.
        async Task<RunningProcess> StartPodAsync(string name)
        {
            var volume = Path.Combine(Root, name);
            await MakeVolumeAsync(volume);
            var variables =
                from variable in ((YamlSequenceNode)container["env"]).Cast<YamlMappingNode>()
                let value = variable.Children.TryGetValue("value", out var given) ? Text(given) : name.Split('.')[0]
                select $"{Text(variable["name"])}={value.Replace("toystore-clients", names[0], StringComparison.Ordinal)}";
            return host.Start(
                name,
                [(volume, "/home/app"), (map, "/etc/toystore")],
                [.. Secrets(), .. variables],
                Texts(container["args"])
            );
        }
    }

    [Fact]
    public async Task The_image_of_the_SDK_has_the_same_settings_and_runs()
    {
        var expected = built.Require();
        var image = await ContainerImage.PublishAsync(Root, Cancel);
        Assert.Equal(expected.Summary, image.Summary);
        Assert.True(File.Exists(Path.Combine(image.Root, "app/toystore")));
        (await ToystoreAsync("init", Root, "--for", "compose")).Expect(0); // for a token
        var volume = Path.Combine(Root, "volume");
        await MakeVolumeAsync(volume);
        var host = KeepLongest(await ContainerHost.CreateAsync(image, ["n1"], Cancel));
        await RunAsync(host, ["n1"], name => Task.FromResult(host.Start(name, [(volume, "/home/app")], [.. Secrets()], [])));
    }

    private async Task RunAsync(
        ContainerHost host,
        List<string> names,
        Func<string, Task<RunningProcess>> start,
        Func<Task<RunningProcess>>? more = null
    )
    {
        List<RunningProcess> containers = [];
        foreach (var name in names)
        {
            containers.Add(Keep(await start(name)));
        }

        await Polling.UntilAsync(
            "all are well, or one has ended",
            async () => !containers.TrueForAll(container => container.IsRunning) || (await AskAsync(host, 0, "status")).ExitCode == 0,
            Cancel
        );
        (await AskAsync(host, 0, "put", "greeting", "hello")).Expect(0);
        Assert.Equal("hello", (await AskAsync(host, names.Count - 1, "get", "greeting")).Expect(0).Output.TrimEnd());
        (await AskAsync(host, 0, "backup", Path.Combine(Root, "backups"))).Expect(0); // the nodes' own addresses are out of its reach
        if (more is not null)
        {
            containers.Add(await more());
        }

        foreach (var container in containers)
        {
            (await ContainerHost.StopAsync(container, Cancel)).Expect(0);
        }
    }

    private Task<CommandResult> AskAsync(ContainerHost host, int container, params string[] words) =>
        Keep(
                RunningProcess.Toystore(
                    host.Inside,
                    [.. words, "--node", ContainerHost.Address(container) + ":8101"],
                    Secrets().Single(line => line.StartsWith("TOYSTORE_TOKEN=", StringComparison.Ordinal)).Split('=')[1]
                )
            )
            .EndAsync(Cancel);

    // As a new volume at a place in the image that belongs to this user.
    private async Task MakeVolumeAsync(string path)
    {
        Directory.CreateDirectory(path);
        (await Keep(RunningProcess.Start("chown", [$"{User}:{User}", path])).EndAsync(Cancel)).Expect(0);
    }

    private IEnumerable<string> Secrets() => File.ReadLines(Path.Combine(Root, "toystore.env")).Where(line => line[0] != '#');

    private List<YamlNode> Yaml(string name)
    {
        using var text = File.OpenText(Path.Combine(Root, name));
        var stream = new YamlStream();
        stream.Load(text);
        return [.. stream.Documents.Select(document => document.RootNode)];
    }

    private static string[] Texts(YamlNode node) => [.. ((YamlSequenceNode)node).Select(Text)];

    private static string Text(YamlNode node) => ((YamlScalarNode)node).Value!;

    /// <summary>The image, built once for all tests.</summary>
    public sealed class Built : IAsyncLifetime
    {
        private readonly string _directory = Directory.CreateTempSubdirectory("toystore-image-").FullName;
        private string? _problem;
        private ContainerImage? _image;

        /// <inheritdoc/>
        public async ValueTask InitializeAsync()
        {
            _problem = await ContainerHost.ProblemAsync(TestContext.Current.CancellationToken);
            _problem ??= Machine.Find("buildah") is null ? "This test needs buildah. `tests/install-tools full` installs it." : null;
            _image = _problem is null
                ? await ContainerImage.BuildAsInitSaysAsync(Dotnet.ToystoreDll, _directory, TestContext.Current.CancellationToken)
                : null;
        }

        /// <inheritdoc/>
        public ValueTask DisposeAsync()
        {
            Directory.Delete(_directory, recursive: true);
            return ValueTask.CompletedTask;
        }

        /// <summary>The image; skips the test where no container can run.</summary>
        internal ContainerImage Require()
        {
            Machine.Require(_image is not null, _problem ?? "");
            Machine.RequireProgram("ip");
            Assert.Equal(User, _image.User);
            return _image;
        }
    }
}
