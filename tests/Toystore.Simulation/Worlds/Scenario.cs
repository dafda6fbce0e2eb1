using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <summary>The course of a run: clients work under faults, the faults end, and the oracles check the final state.</summary>
internal sealed class Scenario(World world, IReadOnlyList<Fault> faults)
{
    private static readonly TimeSpan BetweenSamples = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StragglersMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Introductions = TimeSpan.FromSeconds(3); // of distant nodes, which have just founded the cluster

    private readonly FaultDriver _faults = new(world);
    private readonly Upgrade? _upgrade = world.Shape.Upgrade is { } upgrade ? new(world, upgrade, world.For("upgrades")) : null;
    private readonly OrderClients? _ordered = world.Shape.Order is { } order ? new(world, order) : null;
    private bool _isOver;

    /// <summary>What happened.</summary>
    public RunFigures Figures
    {
        get
        {
            var history = world.Oracles.History;
            var commands = history
                .Commands.Commands.Select(static command => (IsRead: command.Kind == CommandKind.Read, command.Told))
                .Concat(
                    history
                        .Counters.All.SelectMany(static counter => counter.Requests)
                        .Select(static request => (IsRead: request.Kind == CountKind.Read, request.Told))
                )
                .Concat(
                    world.Oracles.Bank.Requests.Select(static request =>
                        (IsRead: request.Kind is BankKind.Audit or BankKind.Get, request.Told)
                    )
                )
                .Concat((_ordered?.Calls ?? []).Select(static call => (IsRead: !call.Request.Writes, Told: ToldOf(call))))
                .ToLookup(static each => each);
            return new RunFigures(
                history.Writes.Done + commands[(false, Told.Done)].Count(),
                history.Writes.NotDone + commands[(false, Told.NotDone)].Count(),
                history.Writes.Unknown + commands[(false, Told.Unknown)].Count(),
                history.Reads.Answered + commands[(true, Told.Done)].Count(),
                history.Reads.Failed + commands[(true, Told.NotDone)].Count() + commands[(true, Told.Unknown)].Count(),
                _faults.Begun,
                world.Loop.Steps
            )
            {
                SlotsMoved = world.Chronicle?.SlotsMoved ?? 0,
                FullSlotsMoved = world.Chronicle?.FullSlotsMoved ?? 0,
                Documents = world.Chronicle?.Documents ?? 0,
            };
        }
    }

    public async Task RunAsync()
    {
        await (_upgrade?.BeginAsync() ?? world.StartAllAsync());
        if (world.Regions is not null)
        {
            await world.Loop.PassAsync(Introductions);
        }

        var loans = new LoanClient(world, world.For("loans"));
        await loans.BeginAsync();
        if (world.Shape.Carts is { Cut: not 0 and var side })
        {
            await new CleanCut(world, _faults, side).RunAsync();
        }

        if (world.Shape is { TroublesLeader: true, Bank: { } bank })
        {
            await new TroubledLeader(world, bank).RunAsync();
        }

        var reshaping = new Reshaping(world, _faults, world.For("reshaping"));
        var watching = Task.WhenAll(
            SampleAsync(),
            new Operator(world, world.For("operator")).RunAsync(() => _isOver),
            new Proposals(world, world.For("proposals")).RunAsync(() => _isOver),
            reshaping.RunAsync(() => _isOver),
            loans.RunAsync(() => _isOver),
            _upgrade?.RunAsync(() => _isOver) ?? Task.CompletedTask
        );
        _faults.Schedule(faults);
        var workload = new Workload(world, world.Oracles.History, world.Shape.Work);
        var backups = world.Backups is { } plan ? new BackupOperator(world, plan, workload.Keys) : null;
        WatchClient[] watchers = world.Shape.HasWatchers
            ? [new(world, "w0", includesValues: true), new(world, "w1", includesValues: false)]
            : [];
        var copying = Task.WhenAll(watchers.Select(static watcher => watcher.RunAsync()));
        var working = workload.RunAsync();
        var expiries = world.Shape.HasWatchers ? new ExpiryClient(world) : null;
        var expiring = expiries?.RunAsync(workload.Until) ?? Task.CompletedTask;
        var backingUp = backups?.RunAsync(() => working.IsCompleted) ?? Task.CompletedTask;
        var shopping = Task.WhenAll(
            ShopAsync(workload.Until),
            BankAsync(workload.Until),
            LockAsync(workload.Until),
            _ordered?.RunAsync(workload.Until) ?? Task.CompletedTask
        );
        var othersEnded = new TaskCompletionSource();
        var cutting = world.Regions?.CutOff is { } region ? new LongCut(world, _faults, workload).RunAsync(region, othersEnded.Task) : null;
        await working;
        await shopping;
        await _faults.EndAsync();
        _isOver = true;
        EventLoop.Outside(othersEnded.SetResult);
        await (cutting ?? Task.CompletedTask);
        await watching;
        await backingUp;
        await (_upgrade?.EndAsync() ?? Task.CompletedTask);

        // Let delayed frames arrive after the floors have risen.
        for (var until = world.Loop.Now + StragglersMax.Ticks; world.Network.Stragglers > 0 && world.Loop.Now < until; )
        {
            await world.Loop.PassAsync(BetweenSamples);
        }

        await reshaping.EndAsync();
        await new Standstill(world, workload, world.For("standstill")).RunAsync();
        await reshaping.EndAsync(); // what was changed then moves slots again
        await Task.WhenAll(watchers.Select(watcher => watcher.EndAsync(workload.Keys)));
        await copying;
        await (expiries?.EndAsync() ?? Task.CompletedTask);
        await expiring;
        await (_ordered?.EndAsync() ?? Task.CompletedTask);
        await world.Oracles.EndAsync();
        await (backups?.EndAsync() ?? Task.CompletedTask);
        foreach (var node in world.Nodes)
        {
            await node.StopAsync();
        }
    }

    private static Told ToldOf(Call call) =>
        call.Outcome switch
        {
            CallOutcome.Done => Told.Done,
            CallOutcome.Refused => Told.NotDone,
            _ => Told.Unknown,
        };

    private Task ShopAsync(long until) =>
        world.Shape.Carts is { } plan
            ? Task.WhenAll(
                Enumerable
                    .Range(0, plan.Clients)
                    .Select(client => new CartClient(world, $"s{client}").RunAsync(plan, world.For($"shopper {client}"), until))
            )
            : Task.CompletedTask;

    private Task BankAsync(long until)
    {
        world.Oracles.Bank.Plan = world.Shape.Bank;
        return world.Oracles.Bank.Plan is { } plan
            ? Task.WhenAll(
                Enumerable
                    .Range(0, plan.Clients)
                    .Select(client => new BankClient(world, plan, $"b{client}", world.For($"banker {client}")).RunAsync(until))
            )
            : Task.CompletedTask;
    }

    private Task LockAsync(long until) =>
        Task.WhenAll(
            Enumerable
                .Range(0, world.Shape.HasWrongClock || world.Shape.TakesLocks ? 3 : 0)
                .Select(client => new LockClient(world, $"l{client}", world.For($"locker {client}")).RunAsync(until))
        );

    private async Task SampleAsync()
    {
        while (!_isOver)
        {
            world.Oracles.Sample();
            await world.Loop.PassAsync(BetweenSamples);
        }
    }
}
