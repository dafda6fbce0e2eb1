using System.Net;
using System.Text.Json.Nodes;
using Toystore.Client;

namespace Toystore.EndToEnd.Processes;

/// <summary>A cluster of real processes on this machine, with ports and a directory of its own.</summary>
internal sealed class RealCluster : IAsyncDisposable
{
    private readonly List<RealNode> _nodes;

    private RealCluster(string directory, Guid id, IEnumerable<RealNode> nodes)
    {
        Folder = directory;
        Id = id;
        _nodes = [.. nodes];
    }

    public Guid Id { get; }

    /// <summary>The directory with its <c>cluster.json</c> and its nodes' data.</summary>
    public string Folder { get; }

    /// <summary>n1, n2 and so on.</summary>
    public IReadOnlyList<RealNode> Nodes => _nodes;

    /// <summary>Node 1 to the number of nodes.</summary>
    public RealNode this[int number] => Nodes[number - 1];

    /// <summary>A cluster that is not started yet.</summary>
    public static RealCluster New(string directory, ClusterShape shape)
    {
        var count = RealNode.Ports * shape.Nodes;
        var ports = shape.FirstPort is { } first ? Enumerable.Range(first, count) : FreePorts.Take(count);
        var nodes = ports
            .Chunk(RealNode.Ports)
            .Select(
                (own, i) =>
                    new RealNode($"n{i + 1:x}", shape.PlaceOf(i + 1), own, directory)
                    {
                        Token = shape.Token,
                        IsStandalone = shape.IsStandalone,
                        HasManyProcessors = shape.HasManyProcessors,
                    }
            );
        var cluster = new RealCluster(directory, Guid.NewGuid(), nodes);
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, "cluster.json"), shape.ToJson(cluster.Id, cluster.Nodes));
        return cluster;
    }

    /// <summary>The cluster on loopback that the <c>cluster.json</c> of a directory describes. It is not started yet.</summary>
    public static RealCluster Open(string directory)
    {
        var file = JsonNode.Parse(File.ReadAllText(Path.Combine(directory, "cluster.json")))!;
        var nodes =
            from member in file["members"]!.AsArray()
            let ports = ((string[])["http", "peer", "redis"]).Select(name => IPEndPoint.Parse((string)member[name]!).Port)
            select new RealNode((string)member["id"]!, NodePlace.Loopback, [.. ports], directory);
        return new RealCluster(directory, (Guid)file["clusterId"]!, nodes);
    }

    /// <summary>Starts all nodes and waits until each takes requests and finds all others well.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var node in Nodes)
        {
            node.Start();
        }

        foreach (var node in Nodes)
        {
            await node.ReadyAsync(cancellationToken);
        }

        foreach (var node in Nodes)
        {
            await UntilStatusAsync(node, "all is well", status => status.Healthy, cancellationToken);
        }
    }

    /// <summary>
    /// A node that is no founder, and joins by way of another when it is started. It is told no name, and takes the next free one, unless
    /// <paramref name="isNamed"/>.
    /// </summary>
    public RealNode NewNode(RealNode by, bool isNamed = false)
    {
        var node = new RealNode($"n{_nodes.Count + 1:x}", NodePlace.Loopback, FreePorts.Take(RealNode.Ports), Folder)
        {
            Joins = by,
            IsNamed = isNamed,
            Token = by.Token,
            IsStandalone = by.IsStandalone,
            HasManyProcessors = by.HasManyProcessors,
        };
        _nodes.Add(node);
        return node;
    }

    /// <summary>Kills all nodes, as one power cut would.</summary>
    public Task KillAllAsync() => Task.WhenAll(Nodes.Where(node => node.Process.IsRunning).Select(node => node.KillAsync()));

    /// <summary>Waits until a node says that all is well, and returns the id of the log's leader.</summary>
    public static async Task<string> LeaderIdAsync(ToystoreHttpClient client, CancellationToken cancellationToken)
    {
        ClusterStatus? status = null;
        await Polling.UntilAsync(
            "all is well, and the log has a leader",
            async () =>
            {
                status = await AskAsync(client, cancellationToken);
                return status is { Healthy: true, Log.Leader: not null };
            },
            cancellationToken
        );
        return status!.Log!.Leader!;
    }

    /// <summary>Waits until all is well, and returns the log's leader.</summary>
    public async Task<RealNode> LeaderAsync(CancellationToken cancellationToken)
    {
        using var client = this[1].Connect();
        var id = await LeaderIdAsync(client, cancellationToken);
        return Nodes.Single(node => node.Id == id);
    }

    /// <summary>Returns the first node but that one.</summary>
    public RealNode OtherThan(RealNode node) => Nodes.First(other => other != node);

    /// <summary>Waits until the node says so of the cluster.</summary>
    public static async Task<ClusterStatus> UntilStatusAsync(
        RealNode node,
        string what,
        Func<ClusterStatus, bool> holds,
        CancellationToken cancellationToken
    )
    {
        using var client = node.Connect();
        ClusterStatus? last = null;
        await Polling.UntilAsync(
            $"{node.Id} says that {what}",
            async () =>
            {
                if (await AskAsync(client, cancellationToken) is not { } status)
                {
                    return false;
                }

                last = status;
                return holds(status);
            },
            cancellationToken
        );
        return last!;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }
    }

    private static async Task<ClusterStatus?> AskAsync(ToystoreHttpClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.StatusAsync(cancellationToken);
        }
        catch (ClusterUnreachableException)
        {
            return null;
        }
    }
}
