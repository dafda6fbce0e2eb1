using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Toystore.Aspire.Hosting;

/// <summary>Nodes that run as local processes. They talk to each other directly, and over UDP too, so Aspire does not proxy them.</summary>
internal static class ProcessNodes
{
    private static readonly string[] Endpoints = [ToystoreResource.Http, ToystoreResource.Redis, ToystoreResource.Peer];

    /// <summary>Adds the nodes of a cluster.</summary>
    /// <exception cref="DistributedApplicationException">The executable is not there.</exception>
    public static IResourceBuilder<ToystoreResource> AddTo(IResourceBuilder<ToystoreResource> cluster, int nodes, string? executable)
    {
        var builder = cluster.ApplicationBuilder;
        var program = Find(executable is null ? null : Path.GetFullPath(executable, builder.AppHostDirectory));
        string[] command = program.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) ? ["dotnet", program] : [program];
        var temporary = new TemporaryDirectory();
        builder.Services.AddSingleton<IHostedService>(_ => temporary); // the container disposes of it
        for (var index = 0; index < nodes; index++)
        {
            var id = ClusterModel.IdOf(index);
            builder
                .AddExecutable(
                    $"{cluster.Resource.Name}-{id}",
                    command[0],
                    builder.AppHostDirectory,
                    [.. command[1..], "serve", "--parent-pid", $"{Environment.ProcessId}"]
                )
                .WithHttpEndpoint(name: ToystoreResource.Http, isProxied: false)
                .WithEndpoint(name: ToystoreResource.Redis, isProxied: false)
                .WithEndpoint(name: ToystoreResource.Peer, isProxied: false)
                .AsNodeOf(cluster)
                .WithEnvironment("TOYSTORE_NETWORK", "local")
                .WithEnvironment("TOYSTORE_MEMBERS", () => MembersOf(cluster.Resource))
                .WithEnvironment("TOYSTORE_DATA", () => Path.Combine(cluster.Resource.DataDirectory ?? temporary.Path, id));
        }

        Assign(cluster.Resource, FreePorts(nodes * Endpoints.Length));
        return cluster;
    }

    /// <summary>
    /// Keeps the data in a directory. The members' addresses are part of the data, so their ports are kept there as well.
    /// </summary>
    public static IResourceBuilder<ToystoreResource> KeepData(IResourceBuilder<ToystoreResource> cluster, string directory)
    {
        var file = Path.Combine(Directory.CreateDirectory(directory).FullName, "ports");
        var endpoints = EndpointsOf(cluster.Resource);
        if (!File.Exists(file))
        {
            File.WriteAllText(file + ".tmp", string.Join(' ', endpoints.Select(static endpoint => endpoint.Port)));
            File.Move(file + ".tmp", file);
        }

        var ports = File.ReadAllText(file)
            .Split(' ')
            .Select(static text => ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) ? port : 0)
            .ToList();
        if (ports.Count != endpoints.Count || ports.Contains(0))
        {
            throw new DistributedApplicationException(
                $"{directory} holds a cluster with another number of nodes than {cluster.Resource.Nodes.Count}. Restore that number, or delete the directory to start with an empty cluster."
            );
        }

        Assign(cluster.Resource, ports);
        cluster.Resource.DataDirectory = directory;
        return cluster;
    }

    private static string Find(string? given)
    {
        var name = OperatingSystem.IsWindows() ? "toystore.exe" : "toystore";
        var tools = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools");
        var installed = (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Append(tools)
            .Select(folder => Path.Combine(folder, name));
        return (given is null ? installed : [given]).FirstOrDefault(File.Exists)
            ?? throw new DistributedApplicationException(
                $"{given ?? "The command toystore"} was not found. Install it with 'dotnet tool install --global Toystore.Cli', or put its path into the setting Toystore:Executable."
            );
    }

    private static List<EndpointAnnotation> EndpointsOf(ToystoreResource cluster) =>
        [.. from node in cluster.Nodes from name in Endpoints select EndpointOf(node, name)];

    private static EndpointAnnotation EndpointOf(IResource node, string name) =>
        node.Annotations.OfType<EndpointAnnotation>().Single(endpoint => endpoint.Name == name);

    private static string MembersOf(ToystoreResource cluster) =>
        string.Join(
            ';',
            cluster.Nodes.Select(
                static (node, index) =>
                    string.Join(
                        ',',
                        Endpoints.Select(name => $"{name}=127.0.0.1:{EndpointOf(node, name).Port}").Prepend(ClusterModel.IdOf(index))
                    )
            )
        );

    private static void Assign(ToystoreResource cluster, IEnumerable<int> ports)
    {
        foreach (var (endpoint, port) in EndpointsOf(cluster).Zip(ports))
        {
            endpoint.TargetHost = "127.0.0.1";
            endpoint.Port = port;
            endpoint.TargetPort = port;
        }
    }

    // The ports lie below those that the system gives to outgoing connections, which could take them between two runs.
    private static IEnumerable<int> FreePorts(int count) =>
        Enumerable.Range(RandomNumberGenerator.GetInt32(10_000, 30_000), 2_000).Where(IsFree).Take(count);

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
