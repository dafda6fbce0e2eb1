using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Deploy;

/// <summary>
/// The chart and the files of <c>init</c> on a real API server of Kubernetes, which the test starts on loopback. It has no controllers and
/// no kubelet, so it admits pods, but none runs.
/// </summary>
public sealed class ApiServerTests : DeploymentTests
{
    private const string Values = """
        image: toystore
        clusterId: 3f0e1c52-6a0b-4b0e-9a8e-0d6a3c1b7f10
        announce: k8s.example
        zones: [a, b, c]
        priorityClassName: storage
        podAnnotations: { team: shop }
        backup: { claim: backups, keySecret: backup }
        """;

    private string KubeConfig => Path.Combine(Root, "kubeconfig");

    // One test, because the server takes longer to start than all the rest.
    [Fact]
    public async Task A_restricted_namespace_admits_the_pods_and_an_upgrade_keeps_an_added_one()
    {
        var helm = Machine.RequireProgram("helm", Path.Combine(Machine.Cache, "helm", "bin", "helm"));
        await StartServerAsync();

        await RestrictAsync("plain");
        await InitAsync("--for kubernetes --namespace plain --tls");
        var applied = (await ClientAsync("kubectl", ["apply", "--kustomize", Folder])).Expect(0);
        Assert.DoesNotContain("PodSecurity", applied.Error, StringComparison.Ordinal);
        var pod = await PodAsync("plain", "toystore-0");
        (await CreateAsync("plain", pod)).Expect(0);

        pod.At("spec/securityContext").AsObject().Remove("seccompProfile");
        pod["metadata"]!["name"] = "toystore-1";
        Assert.Contains("violates PodSecurity \"restricted", (await CreateAsync("plain", pod)).Expect(1).Error, StringComparison.Ordinal);

        await RestrictAsync("shop");
        await KubectlAsync("create priorityclass storage --value 1000");
        var values = Path.Combine(Root, "values.yaml");
        await File.WriteAllTextAsync(values, Values, Cancel);
        var chart = Path.Combine(Dotnet.Repository, "deploy", "helm", "toystore");
        (await ClientAsync(helm, ["install", "toystore", chart, "--namespace", "shop", "--values", values])).Expect(0);
        (await CreateAsync("shop", await PodAsync("shop", "toystore-3"))).Expect(0);

        await KubectlAsync(
            """--namespace shop patch pod toystore-3 --subresource status --patch {"status":{"conditions":[{"type":"Ready","status":"True"}]}}"""
        );
        await InitAsync("--for kubernetes --namespace shop --tls --announce k8s.example --force");
        (await ClientAsync("sh", [Path.Combine(Folder, "scale.sh"), "4"])).Expect(0);
        (await ClientAsync(helm, ["upgrade", "toystore", chart, "--namespace", "shop", "--reuse-values", "--set", "image=new"])).Expect(0);
        Assert.Equal("4", await KubectlAsync("--namespace shop get statefulset toystore --output jsonpath={.spec.replicas}"));
        Assert.Equal("30804 30704 30604", await KubectlAsync("--namespace shop get service toystore-3 --output jsonpath={..nodePort}"));
    }

    private async Task StartServerAsync()
    {
        var programs = Path.Combine(Machine.Cache, "kubernetes", "bin");
        var server = Machine.RequireProgram(Path.Combine(programs, "kube-apiserver"));
        var etcd = Machine.RequireProgram(Path.Combine(programs, "etcd"));
        var ports = FreePorts.Take(3);
        var clients = $"http://127.0.0.1:{ports[0]}";
        var peers = $"http://127.0.0.1:{ports[1]}";
        var token = Guid.NewGuid();
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(Path.Combine(Root, "accounts.key"), key.ExportRSAPrivateKeyPem(), Cancel);
        await File.WriteAllTextAsync(Path.Combine(Root, "tokens.csv"), $"{token},test,test,system:masters\n", Cancel);
        await File.WriteAllTextAsync(
            KubeConfig,
            $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "https://127.0.0.1:{{ports[2]}}", certificate-authority: apiserver.crt } }]
            users: [{ name: test, user: { token: "{{token}}" } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            current-context: test
            """,
            Cancel
        );
        string[] ofEtcd =
        [
            "--data-dir=etcd",
            $"--listen-client-urls={clients}",
            $"--advertise-client-urls={clients}",
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
            $"--initial-cluster=default={peers}",
        ];
        string[] ofServer =
        [
            $"--etcd-servers={clients}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", // it would refuse a loopback address
            $"--secure-port={ports[2]}",
            "--cert-dir=.",
            "--token-auth-file=tokens.csv",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://127.0.0.1",
            "--service-account-key-file=accounts.key",
            "--service-account-signing-key-file=accounts.key",
            "--service-cluster-ip-range=10.96.0.0/24",
        ];
        RunningProcess[] both =
        [
            Keep(RunningProcess.Start(etcd, ofEtcd, directory: Root)),
            Keep(RunningProcess.Start(server, ofServer, directory: Root)),
        ];
        await Polling.UntilAsync("the API server is ready", IsReadyAsync, Cancel);

        async ValueTask<bool> IsReadyAsync()
        {
            Assert.All(both, process => Assert.True(process.IsRunning, process.Text));
            return both[1].Text.Contains("Serving securely", StringComparison.Ordinal)
                && (await ClientAsync("kubectl", ["get", "--raw", "/readyz"])).ExitCode == 0;
        }
    }

    private async Task RestrictAsync(string space)
    {
        await KubectlAsync($"create namespace {space}");
        await KubectlAsync($"label namespace {space} pod-security.kubernetes.io/enforce=restricted");
        await KubectlAsync($"--namespace {space} create serviceaccount default");
    }

    // Makes a pod of the stored template, as the StatefulSet's controller would.
    private async Task<JsonNode> PodAsync(string space, string name)
    {
        var set = JsonNode.Parse(await KubectlAsync($"--namespace {space} get statefulset toystore --output json"))!;
        var pod = set.At("spec/template").DeepClone();
        pod["apiVersion"] = "v1";
        pod["kind"] = "Pod";
        pod["metadata"]!["name"] = name;
        var claim = set.Text("spec/volumeClaimTemplates/0/metadata/name");
        var volume = JsonNode.Parse($$"""{ "name": "{{claim}}", "persistentVolumeClaim": { "claimName": "{{claim}}-{{name}}" } }""");
        pod.At("spec/volumes").AsArray().Add(volume);
        return pod;
    }

    private Task<CommandResult> CreateAsync(string space, JsonNode pod) =>
        ClientAsync("kubectl", ["--namespace", space, "create", "--filename", "-"], pod.ToJsonString());

    private async Task<string> KubectlAsync(string line) => (await ClientAsync("kubectl", line.Split(' '))).Expect(0).Output;

    // Helm's own variables would override the kubeconfig, and could name a real cluster.
    private Task<CommandResult> ClientAsync(string program, string[] words, string input = "") =>
        Keep(
                RunningProcess.Start(
                    program,
                    words,
                    Encoding.UTF8.GetBytes(input),
                    environment:
                    [
                        new("KUBECONFIG", KubeConfig),
                        new("KUBECACHEDIR", Path.Combine(Root, "cache")),
                        new("HELM_KUBEAPISERVER", ""),
                        new("HELM_KUBECONTEXT", ""),
                    ]
                )
            )
            .EndAsync(Cancel);
}
