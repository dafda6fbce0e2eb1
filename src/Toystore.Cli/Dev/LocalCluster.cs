using Toystore.Settings;

namespace Toystore.Cli.Dev;

/// <summary>The local cluster of a folder, with the actions that people can take while it runs.</summary>
internal sealed class LocalCluster
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The longest delay that a member can be given.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time;

    /// <summary>Opens the cluster of a folder.</summary>
    /// <exception cref="UsageException">The folder has no cluster.</exception>
    public LocalCluster(DevLayout layout, TimeProvider time)
    {
        Layout = layout;
        _time = time;
        if (!File.Exists(layout.ClusterFile))
        {
            throw new UsageException(
                $"There is no local cluster in {layout.Root}: give its directory with --data, or start one with toystore dev."
            );
        }
    }

    /// <summary>The paths of the cluster's files.</summary>
    public DevLayout Layout { get; }

    /// <summary>The current nodes, with those that were added.</summary>
    public IReadOnlyList<DevMember> Members => Cluster.Members;

    /// <summary>The members in groups that still reach each other.</summary>
    public IReadOnlyList<IReadOnlyList<DevMember>> Sides => DevFaults.Read(Layout.FaultsFile).Sides(Members);

    /// <summary>The names of the regions, in the order of their nodes; empty if there are none.</summary>
    public IReadOnlyList<string> Regions => Cluster.RegionNames;

    private DevCluster Cluster => DevCluster.Read(Layout.ClusterFile);

    /// <summary>Returns the node with this id.</summary>
    /// <exception cref="UsageException">The cluster has no such node.</exception>
    public DevMember Find(string id) =>
        Members.FirstOrDefault(member => member.Id == id)
        ?? throw new UsageException(
            $"{id} is not a node of {Layout.Root}, which has {string.Join(", ", Members.Select(member => member.Id))}{(Regions.Count == 0 ? "" : " in " + string.Join(", ", Regions))}."
        );

    /// <summary>Returns the nodes of the region with this name, or else the node with this id.</summary>
    /// <exception cref="UsageException">The cluster has no such region or node.</exception>
    public IReadOnlyList<DevMember> FindAll(string name) =>
        Regions.Contains(name) ? [.. Members.Where(member => member.Region == name)] : [Find(name)];

    /// <summary>Cuts the links between these regions, or all links of a single one. Returns those links.</summary>
    /// <exception cref="UsageException">A name is not that of a region.</exception>
    /// <exception cref="IOException">The cluster is not running.</exception>
    public IReadOnlyList<(string One, string Other)> CutLinks(IReadOnlyList<string> regions)
    {
        if (regions.Except(Regions).FirstOrDefault() is { } unknown)
        {
            throw new UsageException($"{unknown} is not a region: name either nodes, or some of {string.Join(", ", Regions)}.");
        }

        List<(string One, string Other)> links = regions is [var alone]
            ? [.. Regions.Except(regions).Select(other => (alone, other))]
            : [.. regions.SelectMany((one, index) => regions.Skip(index + 1).Select(other => (one, other)))];
        links.ForEach(link => SetLink(link.One, link.Other, isCut: true));
        return links;
    }

    /// <summary>Cuts or restores the link between two regions.</summary>
    /// <exception cref="IOException">The cluster is not running.</exception>
    public void SetLink(string one, string other, bool isCut)
    {
        RequireRunning();
        DevFaults.Read(Layout.FaultsFile).WithLink(one, other, isCut).Write(Layout.FaultsFile);
    }

    /// <summary>Cuts the network between these nodes and all others.</summary>
    /// <exception cref="UsageException">A node is unknown, or one side of the cut would be empty.</exception>
    /// <exception cref="IOException">The cluster is not running.</exception>
    public void Cut(IEnumerable<string> ids)
    {
        var side = ids.Distinct().Select(Find).ToList();
        if (side.Count == 0 || side.Count == Members.Count)
        {
            throw new UsageException("A partition needs nodes on both sides: list some nodes, but not all.");
        }

        RequireRunning();
        var faults = DevFaults.Read(Layout.FaultsFile);
        (faults with { Cuts = [.. faults.Cuts, [.. side.Select(member => member.Peer)]] }).Write(Layout.FaultsFile);
    }

    /// <summary>Delays everything that a node sends to the others.</summary>
    /// <exception cref="UsageException">The node is unknown, or the delay is too long.</exception>
    /// <exception cref="IOException">The cluster is not running.</exception>
    public void Slow(string id, TimeSpan delay)
    {
        var member = Find(id);
        if (delay > DelayMax)
        {
            throw new UsageException($"The delay can be at most {DurationText.Write(DelayMax)}. For more, cut the node off.");
        }

        RequireRunning();
        var faults = DevFaults.Read(Layout.FaultsFile);
        (faults with { LateBy = new Dictionary<string, double>(faults.LateBy) { [member.Peer] = delay.TotalMilliseconds } }).Write(
            Layout.FaultsFile
        );
    }

    /// <summary>Pauses the process of a node, which then behaves like a machine that hangs.</summary>
    /// <exception cref="IOException">The node is not running.</exception>
    public ProcessMark Pause(string id)
    {
        var process = Layout.RunningNode(Find(id).Id) ?? throw new IOException($"{id} is not running.");
        NodeProcess.Pause(process);
        return process;
    }

    /// <summary>Removes all injected faults, and resumes paused nodes. Killed nodes stay dead, and <c>--delay</c> stays.</summary>
    /// <exception cref="IOException">The cluster is not running.</exception>
    public void Heal()
    {
        RequireRunning();
        File.Delete(Layout.FaultsFile);
        foreach (var process in Members.Select(member => Layout.RunningNode(member.Id)).OfType<ProcessMark>())
        {
            NodeProcess.Continue(process);
        }
    }

    /// <summary>Starts a node that is not running, and waits until it takes requests.</summary>
    /// <exception cref="IOException">The node did not start.</exception>
    public async Task<ProcessMark> StartAsync(DevMember member, CancellationToken cancellationToken)
    {
        var process = NodeProcess.Start(Layout, Cluster, member, Layout.RunningSupervisor()?.Id);
        using var readiness = new Readiness();
        if (await readiness.WaitAsync(member, process, ReadyTimeout, _time, cancellationToken) is { } unready)
        {
            if (unready.IsGone)
            {
                NodeProcess.Terminate(process);
            }

            throw new IOException(
                $"{member.Id} did not start: {unready.Problem}{(unready.IsGone ? "" : $". See {Layout.LogFile(member.Id)}")}"
            );
        }

        return process;
    }

    /// <summary>Starts a new node, which joins the cluster, and waits until it takes requests.</summary>
    /// <exception cref="IOException">A port is taken, or the node did not join.</exception>
    public async Task<(DevMember Member, ProcessMark Process)> AddAsync(CancellationToken cancellationToken)
    {
        var cluster = DevCluster.Read(Layout.ClusterFile);
        var member = cluster.Next();
        if (Cluster.PortsOf(member).FirstOrDefault(port => !Ports.IsFree(port)) is > 0 and var taken)
        {
            throw new IOException($"Port {taken} of 127.0.0.1, which {member.Id} needs, is taken: {Ports.Holder(taken)}.");
        }

        DevCluster.WriteAdded(Layout.ClusterFile, [.. cluster.Members, member]);
        return (member, await StartAsync(member, cancellationToken));
    }

    /// <summary>Kills a node and starts it with an empty data directory, as if its disk had been replaced.</summary>
    /// <exception cref="UsageException">The node is unknown, or the cluster could not give back what it loses.</exception>
    /// <exception cref="IOException">The cluster is not running, or the node did not start.</exception>
    public async Task<ProcessMark> WipeAsync(string id, CancellationToken cancellationToken)
    {
        var member = Find(id);
        if (Members.Count == 1)
        {
            throw new UsageException($"{id} is the only node: no other node could restore its data.");
        }

        if (DevCluster.Read(Layout.ClusterFile).N == 1)
        {
            throw new UsageException(
                $"This cluster has one copy of each key (n = 1), so no other node could restore the data of {id}. Start a cluster with more copies: toystore dev --n 3 --data DIR"
            );
        }

        if (member.Joins is null && Members.Count(other => other.Joins is null) == 1)
        {
            throw new UsageException(
                $"{id} founded this cluster alone, and would found a new one with an empty disk: wipe one of the other nodes."
            );
        }

        RequireRunning();
        if (Layout.RunningNode(id) is { } running)
        {
            NodeProcess.Kill(running);
            await NodeProcess.StopAllAsync([running], EndTimeout, _time);
        }

        foreach (
            var entry in Directory.EnumerateFileSystemEntries(Layout.NodeDirectory(id)).Where(entry => entry != Layout.LogFile(id)).ToList()
        )
        {
            if (Directory.Exists(entry))
            {
                Directory.Delete(entry, recursive: true);
            }
            else
            {
                File.Delete(entry);
            }
        }

        return await StartAsync(member, cancellationToken);
    }

    private void RequireRunning()
    {
        if (!Members.Any(member => Layout.RunningNode(member.Id) is not null))
        {
            throw new IOException($"The cluster in {Layout.Root} is not running: start it with toystore dev.");
        }
    }
}
