using Toystore.Cli.Certificates;
using Toystore.Core;

namespace Toystore.Cli.Init;

/// <summary>
/// The certificates of a new cluster. A node shows the same certificate to clients and peers. In Kubernetes all nodes share one, because
/// the pods of a StatefulSet mount the same Secret and could read each other's keys anyway.
/// </summary>
internal static class InitCertificates
{
    /// <summary>The name of their directory, which only its owner can open.</summary>
    public const string Folder = "certs";

    /// <summary>Returns the arguments of <c>serve</c> that turn on TLS for clients and peers.</summary>
    public static string[] Flags(string certificate, string key, string authority) =>
        [
            $"--certificate={certificate}",
            $"--certificate-key={key}",
            $"--peer-certificate={certificate}",
            $"--peer-key={key}",
            $"--peer-ca={authority}",
        ];

    /// <summary>Checks that the hosts of a plan can be named in certificates.</summary>
    /// <exception cref="UsageException">A host is unsuitable.</exception>
    public static void Check(InitPlan plan) => Nodes(plan).ForEach(node => CertificateFolder.CheckHosts(node.Id, node.Hosts));

    /// <summary>Creates a new directory with an authority and the certificates.</summary>
    public static void Write(InitPlan plan, string path, DateTimeOffset now)
    {
        var folder = new CertificateFolder(path, now);
        if (plan.Kind == InitKind.Kubernetes)
        {
            folder.MakeShared([.. ServiceNames(plan.Namespace), .. CommonHosts(plan)]);
        }
        else
        {
            folder.Make(Nodes(plan));
        }

        if (OperatingSystem.IsWindows())
        {
            return;
        }

        File.SetUnixFileMode(path, InitFiles.Private | UnixFileMode.UserExecute);
        if (plan.Kind == InitKind.Compose)
        {
            // A bind mount keeps a file's owner and mode, and containers run as another user. On the host, the directory protects the keys.
            foreach (var member in plan.Members)
            {
                File.SetUnixFileMode(Path.Combine(path, $"{member.Id}.key"), InitFiles.Public);
            }
        }
    }

    /// <summary>Issues certificates for nodes that join, from the authority that the cluster has.</summary>
    /// <exception cref="UsageException">The directory has no authority, a host is unsuitable, or a node has a certificate.</exception>
    public static void Add(InitPlan plan, string path, DateTimeOffset now)
    {
        var folder = new CertificateFolder(path, now);
        if (!File.Exists(folder.AuthorityFile))
        {
            throw new UsageException($"{folder.AuthorityFile} is missing. Name the directory that has the cluster's {Folder} folder.");
        }

        Check(plan);
        folder.Make(Nodes(plan));
    }

    private static List<(NodeId Id, string[] Hosts)> Nodes(InitPlan plan) =>
        [.. plan.Members.Select(member => (member.Id, (string[])[member.Peer.Host, .. CommonHosts(plan)]))];

    // Loopback is for tunnels, published ports, and commands inside a container.
    private static string[] CommonHosts(InitPlan plan) =>
        plan.PublicHost is { } host ? [host, "localhost", "127.0.0.1"] : ["localhost", "127.0.0.1"];

    // The wildcards also cover pods that join later.
    private static string[] ServiceNames(string space) =>
        [
            $"*.toystore.{space}.svc",
            $"*.toystore.{space}.svc.cluster.local",
            "toystore-clients",
            $"toystore-clients.{space}",
            $"toystore-clients.{space}.svc",
            $"toystore-clients.{space}.svc.cluster.local",
        ];
}
