using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Operators who change the cluster while it runs: through any node, amid whatever faults there are, without knowing more than any node
/// tells them. Never more than one disk, or one region, is on its way out at a time.
/// </summary>
internal sealed partial class Reshaping(World world, FaultDriver faults, Chance chance)
{
    /// <summary>How long all moves may take, from when everything works.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(240);

    private const int AttemptsMax = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly List<Task> _underway = [];
    private readonly HashSet<SimulatedNode> _stopped = [];
    private int _joined;
    private int _orders; // that operators wait for
    private bool _isLosing;
    private bool _isOver;

    private Topology Now => world.Ring.Topology;

    /// <summary>Changes it until it is over.</summary>
    public async Task RunAsync(Func<bool> isOver)
    {
        if (!world.IsElastic)
        {
            return;
        }

        _underway.Add(StopThoseGoneAsync());
        while (true)
        {
            await world.Loop.PassAsync(chance.Exponential(world.Shape.ReshapePause));
            if (isOver())
            {
                return;
            }

            _underway.Add(DoAsync(Pick()));
        }
    }

    /// <summary>
    /// Everything works again: waits until nothing moves any more, all members run, and all go by the same topology. Nobody else is left.
    /// </summary>
    public async Task EndAsync()
    {
        var until = world.Loop.Now + Bound.Ticks;
        while (world.IsElastic && Problem() is { } problem)
        {
            if (world.Loop.Now >= until)
            {
                world.Violations.Add(
                    FailureKind.Convergence,
                    nameof(Reshaping),
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{Bound.TotalSeconds:0} s after everything was mended the cluster has not come to rest: {problem}"
                    )
                );
                break;
            }

            await world.Loop.PassAsync(Pause);
        }

        _isOver = true;
        await Task.WhenAll(_underway);
    }

    private string? Problem()
    {
        if (_orders > 0 || _isChangingRegions)
        {
            return "an operator still waits for an answer.";
        }

        if (!Now.IsSettled)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"by topology {Now.Epoch} {Now.MovingCount} slots move, and {Now.PendingCount} are to move."
            );
        }

        foreach (var node in world.Nodes)
        {
            var member = Now.Member(node.Id);
            if (member is { Phase: MemberPhase.Leaving })
            {
                return $"{node.Id} is still leaving.";
            }

            if (member is not null && !node.IsUp)
            {
                return $"{node.Id} is a member, and does not run: {node.Running?.Departure ?? node.Running?.Agreement.Problem ?? "no process"}.";
            }

            if (member is not null && node.Engine!.Snapshot.Epoch != Now.Epoch)
            {
                return $"{node.Id} goes by topology {node.Engine.Snapshot.Epoch}, and the newest is {Now.Epoch}.";
            }

            if (member is null && node.Life is not null)
            {
                return $"{node.Id} runs, and is no member: {node.Running?.Agreement.Problem}";
            }
        }

        return null;
    }

    private ReshapeKind Pick()
    {
        var kinds = world.Shape.Reshaping;
        var at = chance.Next(kinds.Sum(each => each.Weight));
        return kinds.First(each => (at -= each.Weight) < 0).Kind;
    }

    private async Task DoAsync(ReshapeKind kind)
    {
        var present = Now
            .Members.ToArray()
            .Where(member => member.Phase == MemberPhase.Present)
            .Select(member => world.Nodes[(int)member.Id.Value - 1])
            .ToList();
        var who = chance.Pick(present);
        var neighbours = present.FindAll(node => world.AreNear(node.Index, who.Index));
        switch (kind)
        {
            case >= ReshapeKind.AddRegion:
                await ChangeRegionsAsync(kind);
                break;
            case ReshapeKind.Join when NextJoiner() is { } joiner:
                await LetStartAsync(joiner);
                break;
            case ReshapeKind.Leave when neighbours.Count > world.Shape.Copies:
                await OrderAsync(new ClusterChange("leave", who.Id.ToString()));
                break;
            case ReshapeKind.Stay when Now.Members.ToArray().FirstOrDefault(member => member.Phase == MemberPhase.Leaving) is { } leaving:
                await OrderAsync(new ClusterChange("stay", leaving.Id.ToString()));
                break;
            case ReshapeKind.Weight:
                await OrderAsync(new ClusterChange("weight", who.Id.ToString()) { Weight = chance.Next(1, 5) });
                break;
            case ReshapeKind.Zone:
                await OrderAsync(new ClusterChange("zone", who.Id.ToString()) { Zone = Topologies.ZoneOf(chance.Next(world.Shape.Zones)) });
                break;
            case ReshapeKind.LoseAcceptors when MayLose(present, world.MostAcceptors(who.Index)):
                await LoseAcceptorsAsync(world.MostAcceptors(who.Index));
                break;
            case ReshapeKind.LeaveTwo when present.Count > world.Shape.Copies + 1:
                await OrderAsync([.. Two(who, present).Select(each => new ClusterChange("leave", each.Id.ToString()))]);
                break;
            case ReshapeKind.ReplaceTwo when present.Count > 1 && _joined + 2 <= world.Shape.Joiners:
                var successors = new[] { NextJoiner()!, NextJoiner()! };
                await OrderAsync([
                    .. Two(who, present)
                        .Zip(successors, (old, successor) =>
                            new ClusterChange("replace", old.Id.ToString()) { By = successor.Id.ToString(), Peer = successor.Address }
                        ),
                ]);
                await Task.WhenAll(successors.Select(LetStartAsync));
                break;
            case ReshapeKind.Replace when NextJoiner() is { } successor:
                await ReplaceAsync(who, successor, isLost: false);
                break;
            case ReshapeKind.Swap when NextJoiner() is { } successor:
                await OrderAsync(
                    new ClusterChange("leave", who.Id.ToString()),
                    new ClusterChange("join", successor.Id.ToString()) { Peer = successor.Address }
                );
                await LetStartAsync(successor);
                break;
            case ReshapeKind.ReplaceDead when MayLose(present) && NextJoiner() is { } successor:
                await LoseAsync(who, () => ReplaceAsync(who, successor, isLost: true));
                break;
            case ReshapeKind.RemoveDead when MayLose(neighbours):
                await LoseAsync(who, () => OrderAsync(new ClusterChange("remove", who.Id.ToString())));
                break;
            case ReshapeKind.Remove when MayLose(present):
                _isLosing = true;
                await OrderAsync(new ClusterChange("remove", who.Id.ToString()));
                await UntilSettledAsync();
                break;
            default:
                break;
        }
    }

    // With W = 1 what it alone has would be lost, and with two members nobody would be left to copy from.
    private bool MayLose(List<SimulatedNode> present) =>
        !_isLosing && present.Count > 2 && Now.Quorums.Writes > 1 && !world.Nodes.Exists(node => node.HasLostDisk) && Now.IsSettled;

    private static SimulatedNode[] Two(SimulatedNode who, List<SimulatedNode> present) =>
        [who, present[(present.IndexOf(who) + 1) % present.Count]];

    private SimulatedNode? NextJoiner() => _joined < world.Shape.Joiners ? world.Nodes[world.Shape.Members + _joined++] : null;

    private async Task LetStartAsync(SimulatedNode joiner)
    {
        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromMilliseconds(300)));
        joiner.Release();
        await joiner.StartAsync();
    }

    private async Task<bool> ReplaceAsync(SimulatedNode old, SimulatedNode successor, bool isLost)
    {
        var isFirst = chance.Hits(0.5);
        if (isFirst)
        {
            await LetStartAsync(successor);
        }

        var isDone = await OrderAsync(
            new ClusterChange("replace", old.Id.ToString())
            {
                By = successor.Id.ToString(),
                Peer = successor.Address,
                Lost = isLost,
            }
        );
        if (!isFirst)
        {
            await LetStartAsync(successor);
        }

        return isDone;
    }

    // If the removal does not succeed, the node restarts. It may then learn that it was removed after all.
    private async Task LoseAsync(SimulatedNode node, Func<Task<bool>> give)
    {
        _isLosing = true;
        node.Hold();
        node.Kill(powerLoss: chance.Hits(0.5));
        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(1)));
        if (await give())
        {
            await UntilSettledAsync();
            return;
        }

        node.Release();
        await node.StartAsync();
        _isLosing = false;
    }

    private async Task UntilSettledAsync()
    {
        while (!_isOver && !Now.IsSettled)
        {
            await world.Loop.PassAsync(Pause);
        }

        _isLosing = false;
    }

    private Task<bool> OrderAsync(params IReadOnlyList<ClusterChange> changes) =>
        OrderAsync(new ChangeOrder(changes) { CrowdedZones = true });

    private async Task<bool> OrderAsync(ChangeOrder order)
    {
        for (var attempt = 1; attempt <= AttemptsMax && !_isOver; attempt++)
        {
            var there = world.Nodes.Where(node => node.IsUp).ToList();
            if (there.Count > 0 && chance.Pick(there) is { Life: { } life, Running: { } running } through)
            {
                _orders++;
                var report = await life.RunAsync<ChangeReport?>(async () => await running.Changes.ChangeAsync(order), whenGone: null);
                _orders--;
                world.Trace.Note(
                    "op",
                    $"{string.Join(", ", order.Changes.Select(change => $"{change.What} {SubjectOf(change)}"))} through {through.Id}: {report?.Summary ?? "the connection broke"}"
                );
                if (report is { Done: true })
                {
                    return true;
                }
            }

            await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(1)));
        }

        return false;
    }

    private static string SubjectOf(ClusterChange change) =>
        change.Node ?? change.Region ?? change.Prefix ?? string.Join(' ', change.Regions ?? []);

    // Stops former members after a delay.
    private async Task StopThoseGoneAsync()
    {
        while (!_isOver)
        {
            foreach (var node in world.Nodes)
            {
                if (Now.FormerMember(node.Id) is not null && _stopped.Add(node))
                {
                    _underway.Add(SwitchOffAsync(node));
                }
            }

            await world.Loop.PassAsync(Pause);
        }
    }

    private async Task SwitchOffAsync(SimulatedNode node)
    {
        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(2)));
        node.Hold();
        if (chance.Hits(0.5))
        {
            await node.StopAsync();
        }
        else
        {
            node.Kill(powerLoss: false);
        }
    }
}
