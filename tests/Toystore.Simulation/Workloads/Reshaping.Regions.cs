using Toystore.Commands;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <content>An operator changes regions, voters and local prefixes, one order at a time but without waiting for moves.</content>
internal sealed partial class Reshaping
{
    private const int ProbedKeys = 8;
    private static readonly TimeSpan FailoverMax = TimeSpan.FromSeconds(90); // the other faults may go on for a third of it

    private bool _isChangingRegions;
    private bool _hasRemovedRegion;

    private RegionPlan Regions => world.Regions!;

    private string Victim => Regions.RegionOf(world.Shape.Victim);

    private async Task ChangeRegionsAsync(ReshapeKind kind)
    {
        if (_isChangingRegions)
        {
            return;
        }

        _isChangingRegions = true;
        await (
            kind switch
            {
                _ when _joined < Regions.Joiners.Count && world.Shape.Reshaping[0].Kind == ReshapeKind.AddRegion => AddRegionAsync(),
                ReshapeKind.RemoveRegion when !_hasRemovedRegion => RemoveRegionAsync(Victim),
                ReshapeKind.LoseRegion when !_hasRemovedRegion => LoseRegionAsync(
                    Victim,
                    keepsMostVoters: Regions.Voting.Count == 3 || !Regions.Voting.Contains(Victim)
                ),
                ReshapeKind.LoseRegionAmidMoves when !_hasRemovedRegion => LoseRegionAmidMovesAsync(Victim),
                ReshapeKind.Voters => ChangeVotersAsync(),
                ReshapeKind.Prefix => SwitchAsync(chance.Pick(Regions.LocalPrefixes)),
                _ => Task.CompletedTask,
            }
        );
        _isChangingRegions = false;
    }

    private async Task AddRegionAsync()
    {
        if (Regions.IsUnnamed)
        {
            await InsistAsync(new ClusterChange("add-region") { Region = RegionPlan.East });
        }

        await InsistAsync(new ClusterChange("add-region") { Region = Regions.Joiners[0], Witness = Regions.HasWitness });
        await Task.WhenAll(Regions.Joiners.Select(_ => LetStartAsync(NextJoiner()!)));
    }

    private Task RemoveRegionAsync(string region)
    {
        _hasRemovedRegion = true;
        return InsistAsync(new ClusterChange("remove-region") { Region = region });
    }

    private async Task LoseRegionAmidMovesAsync(string region)
    {
        await (
            chance.Next(5) switch
            {
                0 => DoAsync(ReshapeKind.Join),
                1 => OrderAsync(new ClusterChange("leave", world.Nodes[chance.Next(Regions.InEast)].Id.ToString())),
                2 => RemoveRegionAsync(region),
                _ => ChangeVotersAsync(notAlone: world.ExcusesNoDamage ? region : null),
            }
        );
        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(1)));
        await LoseRegionAsync(region, keepsMostVoters: false);
    }

    private async Task LoseRegionAsync(string region, bool keepsMostVoters)
    {
        _hasRemovedRegion = true;

        // It is cut off first, so that what it acknowledges alone is nowhere else.
        await faults.PartitionAsync(Regions.MaskOf(region), async () =>
        {
            await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(1)));
            world.Oracles.History.NoteDelivered();
            world.Trace.Note("fault", $"{region} is lost for good");
            foreach (var node in Regions.NodesIn(region))
            {
                world.Nodes[node].Hold();
                world.Nodes[node].Kill(powerLoss: true);
            }
        });

        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(2)));
        if (keepsMostVoters)
        {
            await RequireAtomicOperationsAsync(region);
        }

        await InsistAsync(new ClusterChange("remove-region") { Region = region, Lost = true });
    }

    // Most voters are left, so the cluster must go on without an operator.
    private async Task RequireAtomicOperationsAsync(string lost)
    {
        var left = Enumerable.Range(0, Regions.Founders).Except(Regions.NodesIn(lost)).Where(node => !Regions.IsWitness(node)).ToList();
        var until = world.Loop.Now + FailoverMax.Ticks;
        for (var done = 0; done < ProbedKeys; await world.Loop.PassAsync(Pause))
        {
            var transaction = RedisConnection.Transaction(Increment(done), Increment(done + 1));
            var reply = await BankClient.AskAsync(world, left[done % left.Count], transaction);
            done += reply is Reply.Error ? 0 : 1;
            if (world.Loop.Now >= until)
            {
                world.Violations.Add(FailureKind.Availability, nameof(Reshaping), $"Atomic operations fail since {lost} was lost: {reply}");
                return;
            }
        }

        static Words Increment(int key) => Words.Of("incr", $"{OrderPlan.Prefix}probe:{key}");
    }

    private Task<bool> ChangeVotersAsync(string? notAlone = null)
    {
        var regions = Now.Regions.All.OrderBy(static region => region.IsWitness).ThenBy(_ => chance.Next()).ToList();
        var count = chance.Next(regions[0].Name == notAlone ? 2 : 1, regions.Count + 1);
        string[] voting = [.. regions.Take(count).Select(static region => region.Name)];
        return OrderAsync(new ClusterChange("voters") { Regions = voting });
    }

    private Task<bool> SwitchAsync(string prefix) =>
        OrderAsync(new ClusterChange(Now.Regions.LocalPrefixes.Contains(prefix) ? "global" : "local") { Prefix = prefix });

    private async Task InsistAsync(ClusterChange change)
    {
        var order = new ChangeOrder([change])
        {
            CrowdedZones = true,
            StoppedForGood = change.Lost,
            LostWrites = change.Lost,
        };
        while (!_isOver && !await OrderAsync(order))
        {
            await world.Loop.PassAsync(Pause);
        }
    }
}
