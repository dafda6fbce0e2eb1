using System.Net;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>
/// The pods of <c>init --tls</c> as processes, under their host names in Kubernetes. The test does the work of the StatefulSet and the
/// kubelet.
/// </summary>
[UnsupportedOSPlatform("windows")]
public sealed class PodLifecycleTests : DeploymentTests
{
    private const string Kubectl = """
        #!/bin/sh
        case "$3 $4" in
          "get statefulset") cat replicas ;;
          "scale statefulset") echo "$7" >replicas ;;
          "get pod") ! curl --fail --silent --noproxy '*' --output /dev/null "http://$5.toystore:8101$PROBE" || printf True ;;
          "exec toystore-0") shift 6; exec "$DOTNET" "$TOYSTORE" "$@" ;;
          *) exit 9 ;;
        esac
        """;

    private const string Patient = "--timeout=50s"; // moves keep a small machine busy

    private Dictionary<string, JsonNode> _objects = [];

    private JsonNode Container => _objects["StatefulSet/toystore"].At("spec/template/spec/containers/0");

    private string Probe => Container.Text("readinessProbe/httpGet/path");

    [Fact]
    public async Task A_restarted_pod_is_ready_once_it_can_write_and_is_drained_before_it_stops()
    {
        var pods = await FoundAsync();
        (await InPodAsync(0, "put", "greeting", "hello", Patient)).Expect(0);
        (await InPodAsync(2, [.. Container.Items("lifecycle/preStop/exec/command").Skip(1).Select(word => $"{word}")])).Expect(0);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(2, Probe));
        await Task.WhenAll(pods.Select(StopAsync));

        StartPod(_objects, 0);
        await ProbeAsync($"{HostOf(0)}:8101", "/health/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(0, Probe));

        var second = StartPod(_objects, 1);
        await ProbeAsync($"{HostOf(0)}:8101", Probe);
        (await InPodAsync(0, "put", "greeting", "hello again", Patient)).Expect(0);

        await StopAsync(second);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(0, Probe)); // it keeps its clients, for stale reads
    }

    [Fact]
    [FullCheck]
    public async Task One_command_adds_or_retires_a_member_and_a_founder_that_has_left_joins_again()
    {
        var pods = await FoundAsync();
        (await InPodAsync(0, "put", "greeting", "hello", Patient)).Expect(0);

        var adding = Scale(4);
        await Polling.UntilAsync("the script asks for a pod", () => Replicas() == "4" || !adding.IsRunning, Cancel);
        var added = StartPod(_objects, 3);
        (await adding.EndAsync(Cancel)).Expect(0);
        Assert.Equal("n1 toystore-0, n2 toystore-1, n3 toystore-2, n4 toystore-3", await MembersAsync());
        Assert.Equal("hello", (await InPodAsync(3, "get", "greeting", Patient)).Expect(0).Output.TrimEnd());
        Assert.Equal(4, (int)(await KustomizeAsync())["StatefulSet/toystore"].At("spec/replicas"));

        (await InPodAsync(0, "cluster", "leave", "n2", "--watch")).Expect(0);
        await Polling.UntilAsync("n2 knows that it has left", async () => await StatusAsync(1, Probe) == HttpStatusCode.Gone, Cancel);
        await StopAsync(pods[1]);
        StartPod(_objects, 1);
        await ProbeAsync($"{HostOf(1)}:8101", Probe);
        Assert.Equal("n1 toystore-0, n3 toystore-2, n4 toystore-3, n5 toystore-1", await MembersAsync());

        (await Scale(3).EndAsync(Cancel)).Expect(0);
        await StopAsync(added);
        Assert.Equal(("3", "n1 toystore-0, n3 toystore-2, n5 toystore-1"), (Replicas(), await MembersAsync()));
        Assert.Equal("hello", (await InPodAsync(1, "get", "greeting", Patient)).Expect(0).Output.TrimEnd());

        (await Scale(2).EndAsync(Cancel)).Expect(1); // fewer members than copies
        Assert.Equal("3", Replicas());
    }

    private async Task<RunningProcess[]> FoundAsync()
    {
        Machine.RequireRoot();
        Machine.RequireProgram("curl");
        var hosts = Path.Combine(Root, "hosts");
        var names = Enumerable.Range(0, 4).Select(pod => $"{HostOf(pod)} toystore-{pod}.toystore toystore-{pod}.toystore.shop.svc");
        await File.WriteAllLinesAsync(hosts, ["127.0.0.1 localhost", $"{HostOf(0)} toystore-clients", .. names], Cancel);
        WithNames = ["unshare", "--mount", "sh", "-c", """mount --bind "$0" /etc/hosts && exec "$@" """, hosts];

        await File.WriteAllTextAsync(Path.Combine(Root, "replicas"), "3", Cancel);
        await File.WriteAllTextAsync(Path.Combine(Root, "kubectl"), Kubectl + "\n", Cancel);
        File.SetUnixFileMode(Path.Combine(Root, "kubectl"), UnixFileMode.UserRead | UnixFileMode.UserExecute);

        await InitAsync("--for kubernetes --namespace shop --tls");
        _objects = await KustomizeAsync();
        RunningProcess[] pods = [.. Enumerable.Range(0, Hosts.Count).Select(pod => StartPod(_objects, pod))];
        foreach (var host in Hosts)
        {
            await ProbeAsync($"{host}:8101", Probe);
        }

        return pods;
    }

    private RunningProcess Scale(int count) =>
        Run(
            0,
            ["sh", Path.Combine(Folder, "scale.sh"), $"{count}"],
            $"PATH={Root}:{Environment.GetEnvironmentVariable("PATH")}",
            $"PROBE={Probe}",
            $"DOTNET={Dotnet.Host}",
            $"TOYSTORE={Dotnet.ToystoreDll}"
        );

    private string Replicas() => File.ReadAllText(Path.Combine(Root, "replicas")).Trim();

    private async Task<string> MembersAsync()
    {
        var members = JsonNode.Parse((await InPodAsync(0, "topology", "show", "--json", Patient)).Output)!.Items("members");
        return string.Join(", ", members.Select(member => $"{member["id"]} {member.Text("peer").Split('.')[0]}"));
    }

    private Task<CommandResult> InPodAsync(int pod, params string[] words) =>
        Run(pod, [Dotnet.Host, Dotnet.ToystoreDll, .. words]).EndAsync(Cancel);

    // The pods share one loopback interface here, so a pod's name stands in for its 127.0.0.1.
    private RunningProcess Run(int pod, string[] command, params string[] moreVariables)
    {
        var environment = VariablesOf(_objects, pod)
            .Select(AtPod)
            .Concat(moreVariables)
            .Select(line => line.Split('=', 2))
            .Select(pair => KeyValuePair.Create(pair[0], pair[1]));
        return Keep(
            RunningProcess.Start(
                WithNames[0],
                [.. WithNames[1..], .. command.Select(AtPod)],
                directory: Root,
                environment: [.. environment]
            )
        );

        string AtPod(string text) => text.Replace("127.0.0.1", $"toystore-{pod}.toystore.shop.svc", StringComparison.Ordinal);
    }

    private async Task<HttpStatusCode> StatusAsync(int pod, string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync(new Uri($"http://{HostOf(pod)}:8101{path}"), Cancel);
        return response.StatusCode;
    }
}
