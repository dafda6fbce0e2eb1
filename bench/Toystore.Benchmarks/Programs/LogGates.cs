using System.CommandLine;
using Toystore.Client;

namespace Toystore.Benchmarks.Programs;

/// <summary>
/// The rates of this build, in turn with other builds and Redis: real programs, pipelines, large values and a single caller, with
/// <c>fsync</c>, through a node that does not lead. Needs Node.js for BullMQ.
/// </summary>
/// <remarks>
/// Each run starts its own servers and warms them up. A cluster goes on writing and purging after its load has ended, and would slow down
/// the run of the next one.
/// </remarks>
internal static class LogGates
{
    private const string BullMq = "BullMQ";
    private const string WorkQueue = "queue";
    private const int Producers = 10;
    private const int WaitingMax = 200;
    private const string Any = PipelinedLoad.Any;
    private const int FirstPort = 20_500;
    private const int StepSecondsMax = 15;
    private const int Keys = 10_000;
    private const int Pipeline = 16;

    private static readonly string Value = new('x', 100);
    private static readonly string[] Set = ["SET", $"key:{Any}", Value];
    private static readonly Length OfProgram = new(WarmUpSeconds: 60, Seconds: 300, Rounds: 1);
    private static readonly Length OfPipeline = new(WarmUpSeconds: 15, Seconds: 15, Rounds: 3);
    private static readonly StringLoad Large = new(Callers: 16, Keys: 2_000, ValueBytes: 100_000);
    private static readonly StringLoad Alone = new(Callers: 1, Keys, ValueBytes: Value.Length);

    private static readonly Load[] Loads =
    [
        new(BullMq, OfProgram, static (port, count, stopping) => BullMqLoad.SustainAsync(port, Producers, WaitingMax, count, stopping)),
        new(WorkQueue, OfProgram, static (_, count, stopping) => SustainWorkQueueAsync(count, stopping)),
        new("cache", OfProgram, CacheLoad.SustainAsync),
        new("INCR", OfPipeline, Pipelined(["INCR", $"counter:{Any}"], RandomKeys)),
        new(
            "HSET",
            OfPipeline,
            Pipelined(["HSET", $"hash:{Any}", "absexp", "-1", "sldexp", "-1", "data", Any + Value[Any.Length..]], RandomKeys)
        ),
        new("GET", OfPipeline, Pipelined(["GET", $"key:{Any}"], WrittenKeys)),
        new("SET-new", OfPipeline, Pipelined(Set, NewKeys)),
        new("SET-large", OfPipeline, Large.WriteAsync),
        new("GET-large", OfPipeline, Large.ReadAsync),
        new("SET-alone", OfPipeline, Alone.WriteAsync),
        new("GET-alone", OfPipeline, Alone.ReadAsync),
    ];

    // Runs a load at a port until it is cancelled, and reports what it has done.
    private delegate Task Sustain(int port, Action<int> count, CancellationToken cancellationToken);

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var dll = BenchOptions.Dll();
        var builds = BenchOptions.Builds();
        var redis = new Option<string>("--redis") { Description = "The program of a Redis to compare with, which gets two replicas." };
        var sizes = BenchOptions.Sizes(3, 5);
        var only = BenchOptions.Only([.. Loads.Select(static load => load.Name)]);
        var warmUp = Override("--warm-up", "The seconds before a run is measured", static length => length.WarmUpSeconds);
        var seconds = Override("--seconds", "The seconds of a run that are measured", static length => length.Seconds);
        var rounds = Override("--rounds", "The runs of each load at each server", static length => length.Rounds);
        var command = new RootCommand("Compares this build with other builds.")
        {
            dll,
            builds,
            redis,
            sizes,
            only,
            warmUp,
            seconds,
            rounds,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var loads = Loads
                    .Where(load => parsed.GetRequiredValue(only).Contains(load.Name))
                    .Select(load =>
                        load with
                        {
                            Length = new Length(
                                parsed.GetValue(warmUp) ?? load.Length.WarmUpSeconds,
                                parsed.GetValue(seconds) ?? load.Length.Seconds,
                                parsed.GetValue(rounds) ?? load.Length.Rounds
                            ),
                        }
                    );
                var own = new Build("this build", parsed.GetRequiredValue(dll).FullName);
                await CompareAsync(
                    output,
                    loads,
                    parsed.GetRequiredValue(sizes),
                    own,
                    parsed.GetRequiredValue(builds),
                    parsed.GetValue(redis)
                );
            }
        );
        return command.Parse(args).InvokeAsync();

        static Option<int?> Override(string name, string description, Func<Length, int> usual) =>
            new Option<int?>(name)
            {
                Description = $"{description}: {usual(OfProgram)} for programs, and {usual(OfPipeline)} for the others.",
            }.AtLeastOne();
    }

    private static async Task CompareAsync(
        TextWriter output,
        IEnumerable<Load> loads,
        int[] sizes,
        Build own,
        Build[] others,
        string? redis
    )
    {
        foreach (var load in loads)
        {
            if (load.Name == BullMq && !await BullMqLoad.TryInstallAsync())
            {
                output.WriteLine("BullMQ is left out: npm was not found. Install Node.js.");
                continue;
            }

            List<(string, string, SteadyRun)> runs = [];
            foreach (var nodes in sizes)
            {
                var title = $"{load.Name}, {nodes} nodes";
                for (var round = 0; round < load.Length.Rounds; round++)
                {
                    foreach (var build in others.Prepend(own))
                    {
                        await using var cluster = new BenchCluster(nodes, FirstPort, "fsync")
                        {
                            Executable = build.Path,
                            IsStandalone = true,
                        };
                        var follower = await cluster.StartForFollowerAsync();
                        await MeasureAsync(new Contender(build.Name, cluster.RedisPortOf(follower), () => cluster.Processor));
                        output.WriteLine($" ({cluster.DescribeLeaders(follower)})");
                    }

                    if (redis is not null && load.Name != WorkQueue)
                    {
                        await using var rivals = new RedisRivals(FirstPort - 10, "always", withGarnet: false);
                        await MeasureAsync(await rivals.StartWithReplicasAsync(output, 2, redis));
                        output.WriteLine();
                    }
                }

                async Task MeasureAsync(Contender server)
                {
                    await output.WriteAsync($"{title}, {server.Name}:");
                    var run = await SteadyRun.MeasureAsync(output, server.Processor, load.Length.Plan, (count, stopping) =>
                        load.SustainAsync(server.Port, count, stopping)
                    );
                    runs.Add((title, server.Name, run));
                }
            }

            // A table for each load, so that a later failure does not cost an hour's figures.
            SteadyRun.Print(output, runs);
            output.WriteLine();
        }
    }

    // The client learns of the other nodes, and chooses among them as it does by default.
    private static async Task SustainWorkQueueAsync(Action<int> count, CancellationToken cancellationToken)
    {
        using var client = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [new Uri($"http://127.0.0.1:{FirstPort + 1}")] });
        await WorkQueueLoad.SustainAsync(client, Producers, WaitingMax, count, cancellationToken);
    }

    // `keysAt` prepares the server at a port, and returns the source of key numbers for one run.
    private static Sustain Pipelined(string[] request, Func<int, Func<long>> keysAt) =>
        (port, count, stopping) =>
            Task.Factory.StartNew(() => PipelinedLoad.Run(port, keysAt(port), request, Pipeline, waitsForDisks: false, _ =>
                    {
                        count(Pipeline);
                        return !stopping.IsCancellationRequested;
                    }), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Func<long> RandomKeys(int port) => static () => Random.Shared.Next(Keys);

    private static Func<long> NewKeys(int port)
    {
        var next = 0L;
        return () => next++;
    }

    private static Func<long> WrittenKeys(int port)
    {
        PipelinedLoad.Run(port, NewKeys(port), Set, Pipeline, waitsForDisks: false, static answered => answered < Keys);
        return RandomKeys(port);
    }

    private sealed record Load(string Name, Length Length, Sustain SustainAsync);

    private sealed record Length(int WarmUpSeconds, int Seconds, int Rounds)
    {
        // All steps have the same length, so the warm-up is rounded up to whole steps.
        public StepPlan Plan
        {
            get
            {
                var steps = (int)Math.Ceiling((double)Seconds / StepSecondsMax);
                var step = TimeSpan.FromSeconds(Seconds) / steps;
                return new StepPlan((int)Math.Ceiling(WarmUpSeconds / step.TotalSeconds), steps, step);
            }
        }
    }
}
