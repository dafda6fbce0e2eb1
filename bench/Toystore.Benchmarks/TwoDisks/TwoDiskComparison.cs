using System.CommandLine;
using System.Diagnostics;
using Etcdserverpb;
using Google.Protobuf;
using StackExchange.Redis;
using Toystore.Client;

namespace Toystore.Benchmarks.TwoDisks;

/// <summary>
/// Increments, writes and reads at stores that have a write on two disks before they reply, each through its own .NET client, in turn:
/// Toystore with the log, PostgreSQL with a synchronous standby, three members of etcd, and Redis with two replicas and <c>WAITAOF</c>.
/// </summary>
internal sealed class TwoDiskComparison(TextWriter output, string[] leftOut) : IAsyncDisposable
{
    private const int FirstPort = 20_400;
    private const int CallersMax = 64;
    private const string Follower = "follower";
    private const string OneConnection = "one-connection";

    private static readonly string[] Rivals = ["postgres", "etcd", "redis"];
    private static readonly (string Name, Func<DurableStore, StoreCall> Of)[] Operations =
    [
        ("increment", static store => store.IncrementAsync),
        ("write", static store => store.WriteAsync),
        ("read", static store => store.ReadAsync),
    ];

    private readonly List<DurableStore> _stores = [];
    private readonly Stack<Func<ValueTask>> _stops = [];

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var dll = BenchOptions.Dll();
        var postgres = new Option<string>("--postgres")
        {
            Description = "The folder of pg_ctl.",
            DefaultValueFactory = static _ => PostgreSqlPair.Installed,
        };
        var etcd = BenchOptions.Server("--etcd", "etcd");
        var redis = BenchOptions.Server("--redis", "redis-server");
        var without = new Option<string[]>("--without")
        {
            Description =
                "A rival to leave out, or the row for Toystore through a follower, or for Redis with one connection. May be repeated.",
        }.AcceptOnlyFromAmong([.. Rivals, Follower, OneConnection]);
        var only = BenchOptions.Only([.. Operations.Select(static operation => operation.Name)]);
        var callers = new Option<int[]>("--callers")
        {
            Description = "The number of callers. May be repeated.",
            DefaultValueFactory = static _ => [CallersMax, 1],
        }.AcceptOnlyFromAmong("1", "4", "16", $"{CallersMax}");
        var keys = BenchOptions.Count("--keys", 10_000, "The keys, of which each call takes a random one.");
        var warmUp = BenchOptions.Count("--warm-up", 20, "The seconds for which each store runs an operation before its first run.");
        var seconds = BenchOptions.Count("--seconds", 10, "The length of a run.");
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each operation at each store.");
        var command = new RootCommand("Compares stores that have each write on two disks before they reply.")
        {
            dll,
            postgres,
            etcd,
            redis,
            without,
            only,
            callers,
            keys,
            warmUp,
            seconds,
            rounds,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var leftOut = parsed.GetValue(without) ?? [];
                await using var comparison = new TwoDiskComparison(output, leftOut);
                var (cluster, follower) = await comparison.StartToystoreAsync(parsed.GetRequiredValue(dll).FullName);
                foreach (var rival in Rivals.Except(leftOut))
                {
                    await (
                        rival switch
                        {
                            "postgres" => comparison.StartPostgreSqlAsync(parsed.GetRequiredValue(postgres), parsed.GetValue(keys)),
                            "etcd" => comparison.StartEtcdAsync(parsed.GetRequiredValue(etcd)),
                            _ => comparison.StartRedisAsync(parsed.GetRequiredValue(redis)),
                        }
                    );
                }

                var plan = new Plan(
                    parsed.GetRequiredValue(callers),
                    parsed.GetValue(keys),
                    parsed.GetValue(warmUp),
                    parsed.GetValue(seconds),
                    parsed.GetValue(rounds)
                );
                foreach (var (name, of) in Operations.Where(operation => parsed.GetRequiredValue(only).Contains(operation.Name)))
                {
                    await comparison.CompareAsync(name, of, plan, cluster);
                }

                if (!leftOut.Contains(Follower))
                {
                    output.WriteLine($"A follower's calls went {cluster.DescribeLeaders(follower)}.");
                }
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        while (_stops.TryPop(out var stopAsync))
        {
            await stopAsync();
        }
    }

    private async Task CompareAsync(string name, Func<DurableStore, StoreCall> operation, Plan plan, BenchCluster cluster)
    {
        foreach (var store in _stores)
        {
            if (name == "read")
            {
                await Parallel.ForAsync(0, plan.Keys, new ParallelOptions { MaxDegreeOfParallelism = CallersMax }, async (key, _) =>
                    await store.WriteAsync(key, key)
                );
            }

            await MeasureAsync($"{name}, warm-up", store, plan.Callers.Max(), plan.WarmUpSeconds);
        }

        List<(string, string, SteadyRun)> runs = [];
        foreach (var callers in plan.Callers)
        {
            var title = $"{name}, {callers} at a time";
            for (var round = 0; round < plan.Rounds; round++)
            {
                foreach (var store in _stores)
                {
                    runs.Add((title, store.Name, await MeasureAsync(title, store, callers, plan.Seconds)));
                }
            }
        }

        SteadyRun.Print(output, runs);
        output.WriteLine();

        async Task<SteadyRun> MeasureAsync(string title, DurableStore store, int callers, int seconds)
        {
            await cluster.RestAsync(); // its nodes go on writing after their run
            await output.WriteAsync($"{title}, {store.Name}:");
            var call = operation(store);
            var run = await SteadyRun.MeasureAsync(
                output,
                store.Processor,
                new StepPlan(0, 1, TimeSpan.FromSeconds(seconds)),
                (count, stopping) =>
                    SteadyRun.CallAsync(callers, (caller, _) => call(caller, Random.Shared.Next(plan.Keys)), count, stopping)
            );
            output.WriteLine();
            return run;
        }
    }

    private async Task<(BenchCluster Cluster, int Follower)> StartToystoreAsync(string dll)
    {
        var cluster = Keep(new BenchCluster(3, FirstPort, "fsync") { Executable = dll });
        var follower = await cluster.StartForFollowerAsync();
        var pinned = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [new Uri($"http://127.0.0.1:{FirstPort + follower}")],
                RingInterval = null,
                Timeout = TimeSpan.FromMinutes(1),
            }
        );
        OnStop(pinned.Dispose);
        Add("Toystore, routed by its client", cluster.Client);
        if (!leftOut.Contains(Follower))
        {
            Add("Toystore, through a follower", pinned);
        }

        return (cluster, follower);

        void Add(string name, ToystoreHttpClient client) =>
            _stores.Add(
                new DurableStore(
                    name,
                    () => cluster.Processor,
                    (_, key) => client.IncrementAsync($"counter:{key}").AsTask(),
                    (_, key) => client.SetAsync($"key:{key}", DurableStore.Value).AsTask(),
                    async (_, key) => DurableStore.RequireFound(await client.GetStringAsync($"key:{key}") is not null, key)
                )
            );
    }

    private async Task StartPostgreSqlAsync(string programs, int keys) =>
        _stores.Add(await Keep(new PostgreSqlPair(programs, FirstPort + 20)).StartAsync(keys));

    // etcd has no increment, but a key's version counts its writes. One put is faster than a read and a transaction, and never retries.
    private async Task StartEtcdAsync(string program)
    {
        var folder = Directory.CreateTempSubdirectory("toystore-bench-etcd-");
        List<Process> members = [];
        OnStop(() =>
        {
            members.ForEach(static member => member.Kill());
            members.ForEach(static member => member.WaitForExit());
            folder.Delete(recursive: true);
        });
        for (var member = 1; member <= 3; member++)
        {
            members.Add(EtcdComparison.StartEtcd(program, member, Path.Combine(folder.FullName, $"{member}"), "fsync"));
        }

        var etcd = await EtcdComparison.LeaderAsync();
        OnStop(etcd.Dispose);
        _stores.Add(
            new DurableStore(
                $"etcd {(await etcd.StatusAsync(new StatusRequest())).Version}",
                () => new TimeSpan(members.Sum(static member => member.TotalProcessorTime.Ticks)),
                (_, key) => etcd.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"counter:{key}"), PrevKv = true }),
                (_, key) => etcd.PutAsync($"key:{key}", DurableStore.Value),
                async (_, key) => DurableStore.RequireFound((await etcd.GetAsync($"key:{key}")).Count == 1, key)
            )
        );
    }

    private async Task StartRedisAsync(string program)
    {
        if (
            await Keep(new RedisRivals(FirstPort - 10, "always", withGarnet: false)).StartForWaitAofAsync(output, program)
            is not [var redis]
        )
        {
            return;
        }

        List<IDatabase> databases = [];
        while (databases.Count < CallersMax)
        {
            databases.Add(Keep(await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{redis.Port},asyncTimeout=60000")).GetDatabase());
        }

        _stores.Add(WaitAofConnection.StoreOf("Redis, a connection for each caller", redis.Processor, [.. databases]));
        if (!leftOut.Contains(OneConnection))
        {
            _stores.Add(WaitAofConnection.StoreOf("Redis, one connection", redis.Processor, [databases[0]]));
        }
    }

    private T Keep<T>(T started)
        where T : IAsyncDisposable
    {
        _stops.Push(started.DisposeAsync);
        return started;
    }

    private void OnStop(Action stop) =>
        _stops.Push(() =>
        {
            stop();
            return ValueTask.CompletedTask;
        });

    private sealed record Plan(int[] Callers, int Keys, int WarmUpSeconds, int Seconds, int Rounds);
}
