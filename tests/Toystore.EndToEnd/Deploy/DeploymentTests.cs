using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>
/// Starts real nodes with the arguments, variables and files of a deployment. A directory stands in for a node's file system, and a
/// loopback address for its host.
/// </summary>
public abstract class DeploymentTests : RealProcessTests
{
    private static int _lastHost = 10; // InitTests uses the first ones

    private readonly List<RunningProcess> _nodes = [];
    private readonly List<string> _moreHosts = [];

    /// <summary>Three loopback addresses that no other test uses.</summary>
    protected IReadOnlyList<string> Hosts { get; } = [NewHost(), NewHost(), NewHost()];

    /// <summary>The directory that <c>toystore init</c> writes to. Its name needs quotes in a shell.</summary>
    protected string Folder => Path.Combine(Root, "Ada's cluster");

    /// <summary>The command that runs a program with the cluster's host names. Without one, addresses replace the names.</summary>
    protected string[] WithNames { get; set; } = [];

    private bool HasNames => WithNames.Length > 0;

    protected async Task<string> InitAsync(string flags) => (await ToystoreAsync(["init", Folder, .. flags.Split(' ')])).Expect(0).Output;

    protected async Task<string> RunAsync(string program, params string[] words) =>
        (await Keep(RunningProcess.Start(program, words)).EndAsync(Cancel)).Expect(0).Output;

    /// <summary>Returns the objects that <c>kubectl apply --kustomize</c> would send, without contacting a cluster.</summary>
    protected async Task<Dictionary<string, JsonNode>> KustomizeAsync() => Manifests.Read(await RunAsync("kubectl", "kustomize", Folder));

    /// <summary>Puts a file into a node's file system. The containers' peer names become loopback addresses.</summary>
    protected void Mount(int node, string path, string text)
    {
        foreach (var (index, host) in HasNames ? [] : Hosts.Index())
        {
            text = Regex.Replace(text, $@"(n{index + 1}|toystore-{index}\.toystore):9101", $"{host}:9101");
        }

        Directory.CreateDirectory(Path.GetDirectoryName(RootOf(node) + path)!);
        File.WriteAllText(RootOf(node) + path, text);
    }

    /// <summary>Starts a node. Variables are NAME=VALUE, and the last one of a name wins.</summary>
    private protected RunningProcess Start(int node, IEnumerable<string> arguments, IEnumerable<string> variables)
    {
        var environment = variables
            .Prepend($"TOYSTORE_DATA={RootOf(node)}/home/app/toystore") // as in the image
            .Where(line => line[0] != '#')
            .Select(line => line.Split('=', 2))
            .Select(pair => KeyValuePair.Create(pair[0], pair[1]));
        var words = arguments.Select(word => Regex.Replace(word, "(?<=^|=)/", RootOf(node) + "/"));
        string[] command = [.. WithNames, Dotnet.Host, Dotnet.ToystoreDll, .. words];
        _nodes.Add(Keep(RunningProcess.Start(command[0], command[1..], environment: [.. environment])));
        return _nodes[^1];
    }

    /// <summary>Starts the pods of the StatefulSet.</summary>
    protected void StartPods(Dictionary<string, JsonNode> objects)
    {
        for (var pod = 0; pod < (int)objects["StatefulSet/toystore"].At("spec/replicas"); pod++)
        {
            StartPod(objects, pod);
        }
    }

    /// <summary>Starts a pod of the StatefulSet. It listens at its NodePorts on the first host, if it has any.</summary>
    private protected RunningProcess StartPod(Dictionary<string, JsonNode> objects, int pod)
    {
        var set = objects["StatefulSet/toystore"];
        var container = set.At("spec/template/spec/containers/0");
        var arguments = container.Items("args").Select(word => word.ToString()).ToList();
        foreach (var volume in set.Items("spec/template/spec/volumes"))
        {
            var path = container.Items("volumeMounts").Single(mount => mount.Text("name") == volume.Text("name")).Text("mountPath");
            var source =
                volume["secret"] is { } secret ? objects[$"Secret/{secret["secretName"]}"]
                : volume["configMap"] is { } map ? objects[$"ConfigMap/{map["name"]}"]
                : null;
            foreach (var (key, text) in source is null ? [] : Entries(source))
            {
                Mount(pod, $"{path}/{key}", text);
            }

            if (volume["persistentVolumeClaim"] is { } claim)
            {
                // Members compare their backup places, so all get the same path: a relative one, which Start leaves alone.
                var shared = Directory.CreateDirectory(Path.Combine(Root, claim.Text("claimName"))).FullName;
                arguments = arguments.ConvertAll(word => Regex.Replace(word, $"(?<==){path}$", Path.GetRelativePath(".", shared)));
            }
        }

        var listening = objects.TryGetValue($"Service/toystore-{pod}", out var service)
            ? Listening(Hosts[0], service.Items("spec/ports").Select(port => port.Text("nodePort")))
            : Listening(HostOf(pod), container.Items("ports").Select(port => port.Text("containerPort")));
        return Start(pod, arguments, [.. VariablesOf(objects, pod), .. listening, $"TOYSTORE_PEER={HostOf(pod)}:9101"]);
    }

    /// <summary>Returns the variables of a pod's container, as NAME=VALUE. Paths lead into the pod's file system.</summary>
    protected IEnumerable<string> VariablesOf(Dictionary<string, JsonNode> objects, int pod)
    {
        var container = objects["StatefulSet/toystore"].At("spec/template/spec/containers/0");
        var secrets =
            from source in container.Items("envFrom")
            from entry in Entries(objects[$"Secret/{source.Text("secretRef/name")}"])
            select $"{entry.Key}={entry.Text}";

        // The variable without a value is the pod's name, which is its host in cluster.json.
        var variables =
            from variable in container.Items("env")
            let value = variable["value"]?.ToString() ?? (HasNames ? $"toystore-{pod}" : HostOf(pod))
            select $"{variable["name"]}={(value[0] == '/' ? RootOf(pod) + value : value)}";
        return secrets.Concat(variables);
    }

    /// <summary>Returns the loopback address of a node, also of one beyond <see cref="Hosts"/>.</summary>
    protected string HostOf(int node)
    {
        while (_moreHosts.Count <= node - Hosts.Count)
        {
            _moreHosts.Add(NewHost());
        }

        return node < Hosts.Count ? Hosts[node] : _moreHosts[node - Hosts.Count];
    }

    /// <summary>Stops a node as its supervisor would.</summary>
    private protected async Task StopAsync(RunningProcess node)
    {
        _nodes.Remove(node);
        node.Terminate();
        (await node.EndAsync(Cancel)).Expect(0);
    }

    /// <summary>Returns the variables that make a node listen at these ports: for HTTP, Redis and Sentinel clients.</summary>
    protected static IEnumerable<string> Listening(string host, IEnumerable<string> ports) =>
        ports.Zip([$"TOYSTORE_HTTP={host}:", $"TOYSTORE_REDIS={host}:", "TOYSTORE_SENTINEL_PORT="], (port, start) => start + port);

    /// <summary>Waits until a health check answers plain HTTP, as it must for a probe.</summary>
    protected async Task ProbeAsync(string address, string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Polling.UntilAsync($"{address}{path} answers", AnswersAsync, Cancel);

        async ValueTask<bool> AnswersAsync()
        {
            Assert.All(_nodes, node => Assert.True(node.IsRunning, node.Text));
            try
            {
                using var response = await http.GetAsync(new Uri($"http://{address}{path}"), Cancel);
                return response.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    /// <summary>Returns the entries of a Secret or a ConfigMap.</summary>
    protected static IEnumerable<(string Key, string Text)> Entries(JsonNode source) =>
        from entry in source.At("data").AsObject()
        let text = entry.Value!.ToString()
        select (entry.Key, source.Text("kind") == "Secret" ? Encoding.UTF8.GetString(Convert.FromBase64String(text)) : text);

    private static string NewHost() =>
        $"127.{16 + (Environment.ProcessId % 200)}.{Environment.ProcessId / 200 % 250}.{Interlocked.Increment(ref _lastHost)}";

    private string RootOf(int node) => Path.Combine(Root, $"node{node}");
}
