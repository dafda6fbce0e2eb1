using Toystore.Queues;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Queues.Simulated;

/// <summary>
/// Hosts of several versions of one application, and a store that runs the real scripts, on one thread and a virtual clock. Versions are
/// deployed and rolled back while jobs arrive. At the end the newest version drains the queue.
/// </summary>
internal sealed class DeployWorld
{
    private const int Deploys = 6;

    private readonly NodeClock _clock;
    private readonly List<SimulatedHost> _hosts = [];
    private TaskCompletionSource _nextScript = new();
    private bool _isProducing = true;
    private bool _isOver;

    public DeployWorld(int seed)
    {
        Chance = Chance.For((ulong)seed, "deploys");
        Loop = new EventLoop(Chance.Fork("loop"), shuffles: Chance.Hits(0.5));
        _clock = new NodeClock(Loop);
        Store = new InMemoryToystore(_clock);
        Oracle = new JobOracle(this);
        LosesReplies = Chance.Hits(0.5);
    }

    public Chance Chance { get; }

    public EventLoop Loop { get; }

    public InMemoryToystore Store { get; }

    public JobOracle Oracle { get; }

    public bool LosesReplies { get; private set; }

    public IReadOnlyList<SimulatedHost> Hosts => _hosts;

    public TimeSpan Now => TimeSpan.FromTicks(Loop.Now);

    /// <summary>The store's time at which the world began.</summary>
    public DateTimeOffset Beginning => _clock.GetUtcNow() - Now;

    /// <summary>The number of scripts that hosts have run.</summary>
    public int Scripts { get; private set; }

    /// <summary>A task that ends when the store may have changed.</summary>
    public Task NextScript => _nextScript.Task;

    private List<SimulatedHost> Serving => _hosts.FindAll(static host => host.IsServing);

    /// <summary>Plays the seed, and returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        Loop.Run(async () =>
        {
            var producing = ProduceAsync();
            var watching = WatchAsync();
            var mayCrash = Chance.Hits(0.5);
            for (var deploy = 0; deploy < Deploys; deploy++)
            {
                await DeployAsync(deploy == 0 ? AppVersion.All[0] : Chance.Pick(AppVersion.All), mayCrash);
                await PassAsync(5, 70);
            }

            _isProducing = false;
            await producing;
            await DeployAsync(AppVersion.All[^1], mayCrash: false);
            await DrainAsync();
            _isOver = true;
            await watching;
        });
        return Oracle.Violations;
    }

    public async Task<CommandOutcome> RunScriptAsync(CommandRequest request)
    {
        Scripts++;
        var outcome = await Store.RunAsync(request, CancellationToken.None);
        if (outcome is CommandOutcome.Invalid(var problem))
        {
            Oracle.Violate($"A script has failed: {problem}");
        }

        NoteChange();
        return outcome;
    }

    private Task PassAsync(double fromSeconds, double toSeconds) =>
        Loop.PassAsync(Chance.Between(TimeSpan.FromSeconds(fromSeconds), TimeSpan.FromSeconds(toSeconds)));

    // A rolling deploy of two hosts. Sometimes the old ones go first.
    private async Task DeployAsync(AppVersion version, bool mayCrash)
    {
        var old = new Queue<SimulatedHost>(Serving);
        var stopsFirst = Chance.Hits(0.2);
        while (stopsFirst && old.TryDequeue(out var host))
        {
            await EndAsync(host, mayCrash);
        }

        while (Serving.Count - old.Count < 2)
        {
            var host = new SimulatedHost(this, version, $"host{_hosts.Count}");
            _hosts.Add(host);
            await host.StartAsync(fails: Chance.Hits(0.15));
            await PassAsync(0, 20);
            if (host.IsServing && old.TryDequeue(out var replaced))
            {
                await EndAsync(replaced, mayCrash);
            }
        }
    }

    private async Task EndAsync(SimulatedHost host, bool mayCrash)
    {
        if (mayCrash && Chance.Hits(0.3))
        {
            host.Crash();
        }
        else
        {
            await host.StopAsync();
        }
    }

    // The application enqueues the kinds that one of its running versions has. Another service enqueues refunds, whatever is deployed.
    private async Task ProduceAsync()
    {
        while (_isProducing)
        {
            await PassAsync(0, 6);
            var version = Serving is [_, ..] hosts ? Chance.Pick(hosts).Version : AppVersion.All[0];
            var kind = Chance.Pick([.. version.Kinds.Where(static kind => kind != JobKind.Tick), JobKind.Refund]);
            var burst = Chance.Hits(0.1) ? 6 : 1;
            for (var number = 0; number < burst; number++)
            {
                await EnqueueAsync(Oracle.NewJob(kind, kind == JobKind.Refund && version.HasRenamedRefunds, alwaysFails: Chance.Hits(0.1)));
            }
        }
    }

    private async Task EnqueueAsync(JobRecord job)
    {
        object payload = job switch
        {
            { Kind: JobKind.Mail } => new Mail("ann"),
            { Kind: JobKind.Reminder } => new Reminder("ann"),
            { Kind: JobKind.Charge } => new Charge(5),
            { Kind: JobKind.Report } => new Report(1),
            { IsRenamed: true } => new Repayment("order", 5),
            _ => new Refund("order", 5),
        };
        await Store.GetWorkQueue<object>(AppVersion.Queue).EnqueueAsync(payload, new() { Id = job.Id }, CancellationToken.None);
        NoteChange();
    }

    private async Task WatchAsync()
    {
        while (!_isOver)
        {
            await Loop.PassAsync(JobOracle.SampleInterval);
            var keys = new QueueKeys(AppVersion.Queue);
            var ready = await IdsAsync(keys.Waiting, _clock.GetUtcNow().ToUnixTimeMilliseconds());
            Oracle.Sample(ready, await IdsAsync(keys.Leased, "+inf"));
        }

        async Task<List<string>> IdsAsync(Toystore.Core.Key key, object scoreMax)
        {
            var ids = (CommandOutcome.Many)await Store.CallAsync("ZRANGEBYSCORE", [key, "-inf", scoreMax], CancellationToken.None);
            return [.. ids.Items.Select(static id => id.ToString())];
        }
    }

    private async Task DrainAsync()
    {
        LosesReplies = false;
        var queue = Store.GetWorkQueue<object>(AppVersion.Queue);
        var deadline = Now + TimeSpan.FromMinutes(20);
        while (await queue.GetCountsAsync(CancellationToken.None) is not (0, 0, 0, _) && Now < deadline)
        {
            await PassAsync(5, 5);
        }

        var before = Scripts;
        await PassAsync(60, 60);
        Oracle.CheckIdleMinute(Scripts - before);
        Oracle.CheckEnd(await queue.DeadLettersAsync(CancellationToken.None).ToListAsync(CancellationToken.None));
    }

    private void NoteChange()
    {
        var ended = _nextScript;
        _nextScript = new TaskCompletionSource();
        EventLoop.Outside(ended.SetResult);
    }
}
