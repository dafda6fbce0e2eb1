namespace Toystore.Tests.Client.Simulated;

/// <summary>The things that happen to a cluster on ordinary days. Each has ended when its task has.</summary>
public enum Fault
{
    Restart,
    Kill,
    Hang,
    ForgetConnections,
    RetireSeeds,
    ChangeAddress,
    ShortOutage,
    LongOutage,
    Overload,
    Partition,
}

/// <summary>Plays <see cref="Fault"/>s in a world.</summary>
internal sealed class ClientFaults(ClientWorld world)
{
    private const double DiscoverySeconds = 20;

    private FakeCluster Cluster => world.Cluster;

    private FakeNetwork Network => world.Network;

    /// <summary>The rules that the client has broken, beyond those for single calls.</summary>
    public List<string> Violations { get; } = [];

    public static bool Suits(Fault fault, Layout layout) =>
        fault switch
        {
            Fault.RetireSeeds => layout == Layout.Seeds,
            Fault.Partition => layout is Layout.Seeds or Layout.Listed,
            Fault.ChangeAddress => layout is Layout.Seeds or Layout.Name,
            _ => true,
        };

    public async Task PlayAsync(Fault fault)
    {
        var node = world.Chance.Pick(Cluster.Members);
        await (
            fault switch
            {
                Fault.Restart => RestartAsync(node),
                Fault.Kill => KillAsync([node], world.Chance.Between(TimeSpan.FromSeconds(0.1), TimeSpan.FromSeconds(2))),
                Fault.Hang => HangAsync(),
                Fault.ForgetConnections => ForgetAsync(),
                Fault.RetireSeeds => RetireSeedsAsync(),
                Fault.ChangeAddress => world.Layout == Layout.Name ? ChangeNameAsync() : MoveAsync(node),
                Fault.ShortOutage => KillAsync([.. Cluster.Members], TimeSpan.FromSeconds(1.5)),
                Fault.LongOutage => world.Chance.Hits(0.5) ? KillAsync([.. Cluster.Members], TimeSpan.FromSeconds(15)) : HangAllAsync(),
                Fault.Partition => PartitionAsync(),
                _ => OverloadAsync(),
            }
        );
        Network.NoteRecovery();
    }

    // The documented way: drain, stop, start.
    private async Task RestartAsync(FakeNode node)
    {
        node.Phase = NodePhase.Draining;
        Network.To(node).ForEach(static connection => connection.AskToClose?.Invoke());
        await world.PassAsync(1, 8);
        while (Cluster.Members.Count > 1 && Network.To(node).Exists(static connection => connection.Running > 0 && !connection.IsForgotten))
        {
            await world.PassAsync(0.1);
        }

        await KillAsync([node], TimeSpan.FromSeconds(Cluster.Members.Count > 1 ? 4 : 1));
    }

    private async Task KillAsync(List<FakeNode> nodes, TimeSpan downFor)
    {
        var began = Cluster.Now;
        nodes.ForEach(node => Stop(node, NodePhase.Down));
        await world.Loop.PassAsync(downFor);
        var isOutage = nodes.Count == Cluster.Members.Count;
        nodes.ForEach(static node => node.Phase = NodePhase.Starting);
        await world.PassAsync(0.1, isOutage ? 2 : 6);
        nodes.ForEach(static node => node.Phase = NodePhase.Up);
        NoteOutageIf(isOutage, began);
    }

    private Task HangAsync()
    {
        var count = world.Chance.Next(1, Math.Max(2, Cluster.Members.Count - 1));
        var nodes = Cluster.Members.OrderBy(_ => world.Chance.Next()).Take(count).ToList();
        return HangAsync(nodes, Cluster.Members.Count > 1 ? 12 : 3);
    }

    private Task HangAllAsync() => HangAsync([.. Cluster.Members], 25);

    private async Task HangAsync(List<FakeNode> nodes, double secondsMax)
    {
        var began = Cluster.Now;
        nodes.ForEach(static node => node.Phase = NodePhase.Hung);
        nodes.ForEach(node => Network.To(node).ForEach(static connection => connection.NoteFault()));
        await world.PassAsync(secondsMax / 2, secondsMax);
        nodes.ForEach(static node => node.Phase = NodePhase.Up);
        Network.Wake();
        NoteOutageIf(nodes.Count == Cluster.Members.Count, began);
        if (nodes.Count < Cluster.Members.Count && world.Layout != Layout.Balancer)
        {
            world.Hangs.Add((nodes, began, Cluster.Now));
        }
    }

    private async Task PartitionAsync()
    {
        Cluster.ServesStaleReads = world.Chance.Hits(0.5);
        Cluster.CutOff.AddRange(Cluster.Members.OrderBy(_ => world.Chance.Next()).Take(Cluster.Members.Count / 2));
        await world.PassAsync(20, 40);
        Cluster.CutOff.Clear();
    }

    private Task ForgetAsync()
    {
        Network.Connections.ForEach(static connection => connection.IsForgotten = true);
        Network.Connections.ForEach(static connection => connection.NoteFault());
        return world.PassAsync(20);
    }

    private async Task RetireSeedsAsync()
    {
        var oldest = Cluster.Members[..2];
        oldest.ForEach(_ => Cluster.Join());
        await world.PassAsync(DiscoverySeconds);
        Cluster.Members.RemoveRange(0, oldest.Count);
        foreach (var node in oldest)
        {
            node.Phase = NodePhase.Retired;
            node.LastRing = Cluster.Ring(node);
        }

        await world.PassAsync(1, 20);
        var end = world.Chance.Pick([NodePhase.Down, NodePhase.Vanished, NodePhase.Retired]);
        if (end != NodePhase.Retired)
        {
            oldest.ForEach(node => Stop(node, end));
        }
    }

    private async Task MoveAsync(FakeNode node)
    {
        Stop(node, NodePhase.Down);
        await world.PassAsync(1, 5);
        node.Host = Cluster.NewHost();
        node.Phase = NodePhase.Up;
        await world.PassAsync(DiscoverySeconds);
    }

    private async Task ChangeNameAsync()
    {
        var former = Cluster.Members[0];
        Network.NamedHost = Cluster.Join().Host;
        await world.PassAsync(DiscoverySeconds);
        var followedBy = Cluster.Now;
        await world.PassAsync(5);
        if (Cluster.Calls.Values.Any(call => call.Began > followedBy && call.Connection?.Node == former))
        {
            Violations.Add($"At {followedBy}, calls still go to the address that the name had {DiscoverySeconds} s before.");
        }

        Cluster.Members.Remove(former);
        Stop(former, NodePhase.Vanished);
    }

    private async Task OverloadAsync()
    {
        var began = Cluster.Now;
        var arrivals = CostlyArrivals();
        Cluster.Load = world.Chance.Hits(0.5) ? Load.Slow : Load.Refusing;
        await world.PassAsync(20);
        var calls = Cluster.Calls.Values.Count(call => call.Ended == default || call.Ended >= began);
        arrivals = CostlyArrivals() - arrivals;
        if (arrivals > (calls * 1.1) + 10)
        {
            Violations.Add($"The cluster, {Cluster.Load} from {began} on, got {arrivals} attempts for {calls} calls.");
        }

        Cluster.Load = Load.Usual;

        // A refusal for lack of a quorum costs the cluster no work. A call may get one from each member.
        int CostlyArrivals() =>
            Cluster.Arrivals - Cluster.Calls.Values.Sum(call => Math.Clamp(call.QuorumRefusals - 1, 0, Cluster.Members.Count - 1));
    }

    /// <summary>Ends a node's process, or its machine.</summary>
    public void Stop(FakeNode node, NodePhase phase)
    {
        node.Phase = phase;
        if (phase == NodePhase.Down)
        {
            Network.To(node).ForEach(static connection => connection.Break());
        }
        else
        {
            Network.To(node).ForEach(static connection => connection.NoteFault());
        }
    }

    private void NoteOutageIf(bool isOutage, TimeSpan began)
    {
        if (isOutage)
        {
            world.Outages.Add((began, Cluster.Now));
        }
    }
}
