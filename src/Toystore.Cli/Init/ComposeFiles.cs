using System.Globalization;
using System.Net;

namespace Toystore.Cli.Init;

/// <summary>Creates a Compose file with a container for each node.</summary>
internal static class ComposeFiles
{
    public static InitRun Of(InitPlan plan, string directory) =>
        new(
            [new InitFile("compose.yaml", "a container for each node", Compose(plan)), NodeProgram.Dockerfile],
            $"""
            Next:
              1. {plan.Program.BuildStep(directory)}
              2. docker compose --file {InitFiles.ShellWord(Path.Combine(directory, "compose.yaml"))} up --detach
            {Audience(plan)}
            """
        );

    private static string Compose(InitPlan plan) =>
        $$"""
        name: toystore
        x-node: &node
          image: toystore
          restart: unless-stopped
          stop_grace_period: 30s
          read_only: true
          tmpfs: [/tmp]
          env_file: [toystore.env]
          environment: { TOYSTORE_REDIS: "0.0.0.0:7101" }
        services:
        {{Lines(plan, (id, index) => $$"""
              {{id}}:
                <<: *node
                command: [serve, --config, /etc/toystore/cluster.json, --id, {{id}}{{TlsFlags(plan, id)}}]
                volumes: ["./cluster.json:/etc/toystore/cluster.json:ro", "{{id}}:/home/app"{{TlsMounts(plan, id)}}]
                ports: ["{{Published(plan, 8101 + index)}}:8101", "{{Published(plan, 7101 + index)}}:7101", "{{Published(plan, 6101 + index)}}:6101"]
            """)}}
        volumes:
        {{Lines(plan, (id, _) => $"  {id}:")}}
        """;

    private static string TlsFlags(InitPlan plan, string id) =>
        plan.UsesTls
            ? ", " + string.Join(", ", InitCertificates.Flags($"/etc/toystore/{id}.pem", $"/etc/toystore/{id}.key", "/etc/toystore/ca.pem"))
            : "";

    // Single files, so that a container sees neither the CA's key nor another node's.
    private static string TlsMounts(InitPlan plan, string id)
    {
        string[] files = plan.UsesTls ? [$"{id}.pem", $"{id}.key", "ca.pem"] : [];
        return string.Concat(files.Select(file => $", \"./{InitCertificates.Folder}/{file}:/etc/toystore/{file}:ro\""));
    }

    private static string Audience(InitPlan plan) =>
        plan.PublicHost is null
            ? "The nodes announce their service names, so Redis Cluster and Sentinel clients must run in the same Compose network."
        : Loopback(plan) is not null
            ? $"The nodes announce {plan.PublicHost}, so Redis Cluster and Sentinel clients must run on this machine, outside containers. For others: --announce."
        : $"The nodes announce {plan.PublicHost}, and their ports are published on all addresses of this machine.";

    // Any other host may be a name, or an address that a router translates, and Docker could bind to neither.
    private static string Published(InitPlan plan, int port) =>
        Loopback(plan) is { } host ? new NodeAddress(host, port).ToString() : port.ToString(CultureInfo.InvariantCulture);

    private static string? Loopback(InitPlan plan) =>
        plan.PublicHost is null or "localhost" ? "127.0.0.1"
        : IPAddress.TryParse(plan.PublicHost, out var address) && IPAddress.IsLoopback(address) ? plan.PublicHost
        : null;

    private static string Lines(InitPlan plan, Func<string, int, FormattableString> line) =>
        string.Join('\n', plan.Members.Select((member, index) => line(member.Id.ToString(), index).ToString(CultureInfo.InvariantCulture)));
}
