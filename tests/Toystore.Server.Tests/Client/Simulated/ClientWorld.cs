using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Client;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Client.Simulated;

/// <summary>The addresses that a client is given.</summary>
public enum Layout
{
    /// <summary>Two members of five, from which the client finds the others.</summary>
    Seeds,

    /// <summary>All three members, without discovery.</summary>
    Listed,

    /// <summary>A load balancer of connections before three members, without discovery.</summary>
    Balancer,

    /// <summary>A host name that leads to one member, without discovery.</summary>
    Name,
}

/// <summary>The real client, its callers and a fake cluster, on one thread and a virtual clock.</summary>
internal sealed class ClientWorld
{
    private static readonly byte[] Large = new byte[20_000];

    private readonly List<Task> _underway = [];
    private bool _isOver;

    /// <summary>Creates a world in which a seed decides all that the arguments leave open.</summary>
    public ClientWorld(int seed, Layout layout, bool? passesUpgrades = null)
    {
        Chance = Chance.For((ulong)seed, "client");
        Loop = new EventLoop(Chance.Fork("loop"), shuffles: Chance.Hits(0.5));
        Layout = layout;
        Cluster = new FakeCluster(Loop);
        Network = new FakeNetwork(Cluster, Chance) { PassesUpgrades = passesUpgrades ?? Chance.Hits(0.7) };
        var size = layout switch
        {
            Layout.Seeds => 5,
            Layout.Name => 1,
            _ => 3,
        };
        while (Cluster.Members.Count < size)
        {
            Cluster.Join();
        }

        Network.NamedHost = Cluster.Members[0].Host;
    }

    public Chance Chance { get; }

    public EventLoop Loop { get; }

    public Layout Layout { get; }

    public FakeCluster Cluster { get; }

    public FakeNetwork Network { get; }

    public FakeLogCollector Log { get; } = new();

    public ToystoreHttpClient Client { get; private set; } = null!;

    /// <summary>The times in which no node that the client can know of would have served a call.</summary>
    public List<(TimeSpan From, TimeSpan Until)> Outages { get; } = [];

    /// <summary>The times in which some nodes hung, and the client had the addresses of others.</summary>
    public List<(List<FakeNode> Nodes, TimeSpan From, TimeSpan Until)> Hangs { get; } = [];

    /// <summary>Runs a script, waits for the calls that it has begun, and disposes of the client.</summary>
    public void Run(Func<Task> script) =>
        Loop.Run(async () =>
        {
            using var services = new ServiceCollection()
                .AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(Log)))
                .AddToystoreClient(Options())
                .BuildServiceProvider();
            Client = services.GetRequiredService<ToystoreHttpClient>();
            await script();
            _isOver = true;
            await Task.WhenAll(_underway);
        });

    public Task PassAsync(double seconds) => Loop.PassAsync(TimeSpan.FromSeconds(seconds));

    public Task PassAsync(double fromSeconds, double toSeconds) =>
        Loop.PassAsync(Chance.Between(TimeSpan.FromSeconds(fromSeconds), TimeSpan.FromSeconds(toSeconds)));

    /// <summary>Starts callers that each make one call after the other, with a random pause, until the script ends.</summary>
    public void StartCallers(int count, TimeSpan meanPause, params FakeCallKind[] kinds)
    {
        _underway.AddRange(Enumerable.Range(0, count).Select(_ => KeepCallingAsync()));

        async Task KeepCallingAsync()
        {
            while (!_isOver)
            {
                await CallAsync(Chance.Pick(kinds));
                await Loop.PassAsync(Chance.Between(TimeSpan.Zero, 2 * meanPause));
            }
        }
    }

    public async Task<FakeCall> CallAsync(FakeCallKind kind)
    {
        var time = TimeSpan.FromMilliseconds(Chance.Hits(0.01) ? 800 : Chance.Next(1, 20));
        var call = new FakeCall($"c{Cluster.Calls.Count}", kind, Cluster.Now, kind == FakeCallKind.Wait ? KeyCommand.WaitMax : time);
        Cluster.Calls.Add(call.Name, call);
        var outcome = await SendAsync(call);
        call.Ended = Cluster.Now;
        call.Detail = $"{outcome}";
        call.Outcome = outcome switch
        {
            ReadOutcome { MayBeStale: true } => FakeOutcome.Stale,
            ReadOutcome.NotFound or WriteOutcome.Done or CommandOutcome.Number or long => FakeOutcome.Done,
            WriteOutcome.Unknown or CommandOutcome.Unknown or ToystoreException { MayBeDone: true } => FakeOutcome.Unknown,
            _ => FakeOutcome.NotDone,
        };
        return call;
    }

    private async Task<object> SendAsync(FakeCall call)
    {
        try
        {
            return call.Kind switch
            {
                FakeCallKind.Read => await Client.GetAsync(call.Name),
                FakeCallKind.Increment => await Client.ExecuteAsync(KeyCommand.Of("INCR", call.Name)),
                FakeCallKind.Script => await Client.RunAsync(new([ToystoreCommand.Of("INCR", call.Name)])),
                FakeCallKind.Wait => await Client.ExecuteAsync(KeyCommand.Of("BLMOVE", call.Name, call.Name, "LEFT", "LEFT", 5)),
                FakeCallKind.Publish => await Client.PublishAsync(call.Name, Large.AsMemory(0, 1)),
                FakeCallKind.LargeWrite => await Client.PutAsync(call.Name, new Value(Large)),
                _ => await Client.PutAsync(call.Name, new Value(Large.AsMemory(0, 1))),
            };
        }
        catch (ToystoreException failure)
        {
            return failure;
        }
    }

    private ToystoreHttpOptions Options()
    {
        var hosts = Layout switch
        {
            Layout.Balancer => [FakeNetwork.Balancer],
            Layout.Name => [FakeNetwork.Name],
            _ => Cluster.Members.Take(Layout == Layout.Seeds ? 2 : 3).Select(static node => node.Host),
        };
        var options = new ToystoreHttpOptions
        {
            Nodes = [.. hosts.Select(static host => new Uri($"http://{host}:8101"))],
            TimeProvider = new NodeClock(Loop),
            Seams = new ClientSeams
            {
                CreateHandler = () => new FakeHandler(Network),
                LookUp = Network.LookUpAsync,
                Schedule = work => Loop.Post(Loop.World, _ => work(), null),
                Random = Chance.Fork("ranks"),
            },
        };
        return Layout == Layout.Seeds ? options : options with { RingInterval = null };
    }
}
