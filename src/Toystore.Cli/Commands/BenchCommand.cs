using System.CommandLine;
using System.Text;
using Spectre.Console;
using Toystore.Cli.Bench;
using Toystore.Client;
using Toystore.Core;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore bench</c>: makes load over HTTP or in the Redis protocol, and reports latency and cost.</summary>
internal static class BenchCommand
{
    private const int KeysMax = 1_000_000_000;
    private const double ZipfExponent = 0.99;

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var byDefault = new BenchOptions { Nodes = [] };
        var connections = Number(
            "--connections",
            "The number of connections. Each has its own thread and sends one request at a time.",
            byDefault.Connections,
            1,
            10_000
        );
        var rate = new Option<double?>("--rate")
        {
            Description =
                "Open loop: send this many requests a second, evenly spaced. Latency is measured from when a request was due. "
                + "[default: closed loop]",
            HelpName = "OPS",
        };
        var reads = Number("--reads", "The percentage of requests that are reads; the others are writes.", byDefault.ReadPercent, 0, 100);
        var keys = Number("--keys", "The number of keys. All are written once before the measurement.", byDefault.Keys, 1, KeysMax);
        var distribution = RequestChoices.OneOf(
            "--distribution",
            "How keys are chosen: all equally often, or a few most of the time (Zipf, exponent 0.99). [default: uniform]",
            "uniform",
            "zipf"
        );
        var valueSize = Number("--value-size", "The size of a value in bytes.", byDefault.ValueBytes, 0, 1 << 30);
        var duration = Durations.Option("--duration", "How long to measure.", byDefault.Duration);
        var warmup = Durations.Option("--warmup", "How long to warm up before measuring.", byDefault.Warmup);
        var r = RequestChoices.R();
        var w = RequestChoices.W();
        var durability = RequestChoices.Durability();
        var policy = RequestChoices.WritePolicy(
            "lww, replace: writes replace each other. siblings: they accumulate, up to the cluster's limit. [default: lww]"
        );
        var retry = Number("--retry", "Retry a failed request up to this many times.", byDefault.Retries, 0, 1000);
        var seed = Number("--seed", "The random seed for the keys and the order of reads and writes.", byDefault.Seed, 0, int.MaxValue);
        var prefix = new Option<string>("--prefix")
        {
            Description = "The prefix of the keys. They stay in the cluster afterwards.",
            DefaultValueFactory = _ => byDefault.Prefix,
        };
        var noPreload = new Option<bool>("--no-preload") { Description = "Do not write the keys first." };
        var redis = new Option<bool>("--redis")
        {
            Description = "Send GET and SET to the Redis addresses of the same nodes, instead of using HTTP.",
        };
        var command = new Command(
            "bench",
            "Measure throughput, latency and the nodes' CPU time. Without --node, it discovers and uses all members."
        );
        foreach (
            var option in (Option[])
                [
                    connections,
                    rate,
                    reads,
                    keys,
                    distribution,
                    valueSize,
                    duration,
                    warmup,
                    r,
                    w,
                    durability,
                    policy,
                    retry,
                    seed,
                    prefix,
                    noPreload,
                    redis,
                ]
        )
        {
            command.Add(option);
        }

        rate.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<double?>() is <= 0 or > 10_000_000)
            {
                result.AddError("--rate must be above 0 and at most 10000000 requests a second.");
            }
        });

        command.Validators.Add(result =>
        {
            foreach (var option in (Option[])[r, w, durability, policy])
            {
                if (result.GetValue(redis) && result.GetResult(option) is { Implicit: false })
                {
                    result.AddError($"{option.Name} is for HTTP: GET and SET use the cluster's settings. Omit either it or --redis.");
                }
            }
        });

        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            if (shared.Nodes(parsed).Any(node => node.IsSecure))
            {
                throw new UsageException(
                    "bench does not support TLS. Measure nodes that run without a certificate, on this machine or on a private network."
                );
            }

            using var client = shared.Connect(parsed);
            var options = new BenchOptions
            {
                Nodes = parsed.GetValue(redis)
                    ? await DiscoverRedisAsync(client, shared.NamedNodes(parsed), cancellationToken)
                    : shared.NamedNodes(parsed) ?? await DiscoverAsync(client, cancellationToken),
                Redis = parsed.GetValue(redis),
                Connections = parsed.GetValue(connections),
                Rate = parsed.GetValue(rate),
                ReadPercent = parsed.GetValue(reads),
                Keys = parsed.GetValue(keys),
                ZipfExponent = parsed.GetValue(distribution) == "zipf" ? ZipfExponent : null,
                ValueBytes = parsed.GetValue(valueSize),
                Duration = parsed.GetValue(duration) ?? byDefault.Duration,
                Warmup = parsed.GetValue(warmup) ?? byDefault.Warmup,
                R = parsed.GetValue(r),
                W = parsed.GetValue(w),
                Durability = parsed.GetValue(durability),
                Policy = parsed.GetValue(policy) ?? byDefault.Policy,
                Retries = parsed.GetValue(retry),
                Seed = parsed.GetValue(seed),
                Prefix = parsed.GetRequiredValue(prefix),
                Preload = !parsed.GetValue(noPreload),
                User = shared.ClientOptions(parsed).User,
                Token = shared.ClientOptions(parsed) is { User: not null } own ? own.Secret : shared.ClientOptions(parsed).Token,
                Timeout = parsed.GetValue(shared.Timeout) ?? byDefault.Timeout,
            };

            // The workers only count status codes. One ordinary request first says why a client is not admitted.
            if (
                Key.TryCreate(Encoding.UTF8.GetBytes(options.Prefix + "0"), out var probe)
                && await client.GetAsync(probe, cancellationToken: cancellationToken) is ReadOutcome.Invalid(var refusal)
                && OutcomeSentences.RefusesClient(refusal)
            )
            {
                throw new UsageException(refusal);
            }

            var run = new BenchRun(options, token => StatusAsync(client, token), TimeProvider.System);
            var (report, problem) = await WatchAsync(terminal, show => run.RunAsync(show, cancellationToken));
            if (report is null)
            {
                terminal.Error.WriteLine(problem);
                return ExitCode.Failed;
            }

            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                BenchPrinter.Print(terminal.Tables, report);
            }

            return report.Failed == 0 ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }

    private static async Task<T> WatchAsync<T>(Terminal terminal, Func<Action<BenchProgress>, Task<T>> run)
    {
        if (!terminal.Interactive)
        {
            return await run(_ => { });
        }

        return await terminal
            .Progress.Live(new Text(""))
            .AutoClear(true)
            .StartAsync(live =>
            {
                var phase = "";
                var ended = 0L;
                var elapsed = TimeSpan.Zero;
                return run(progress =>
                {
                    if (progress.Phase != phase)
                    {
                        ended = 0;
                        elapsed = TimeSpan.Zero;
                    }

                    var seconds = (progress.Elapsed - elapsed).TotalSeconds;
                    var recent = seconds > 0 ? (progress.Ended - ended) / seconds : 0;
                    live.UpdateTarget(
                        new Text(
                            FormattableString.Invariant(
                                $"{progress.Phase} {progress.Elapsed.TotalSeconds:0.0} s  {Figures.Count(recent)} op/s  {Figures.Count(progress.Ended)} done  {Figures.Count(progress.Failed)} failed"
                            )
                        )
                    );
                    phase = progress.Phase;
                    ended = progress.Ended;
                    elapsed = progress.Elapsed;
                });
            });
    }

    private static async Task<IReadOnlyList<NodeAddress>> DiscoverAsync(ToystoreHttpClient client, CancellationToken cancellationToken)
    {
        var status = await client.StatusAsync(cancellationToken);
        var nodes = new List<NodeAddress>();
        foreach (var member in status.Members.Where(member => member.Reachable))
        {
            if (NodeAddress.TryParse(member.Http, out var address))
            {
                nodes.Add(address);
            }
        }

        return nodes.Count > 0
            ? nodes
            : throw new ClusterUnreachableException("The cluster does not report its members' HTTP addresses. Pass them with --node.");
    }

    private static async Task<IReadOnlyList<NodeAddress>> DiscoverRedisAsync(
        ToystoreHttpClient client,
        IReadOnlyList<NodeAddress>? named,
        CancellationToken cancellationToken
    )
    {
        var status = await client.StatusAsync(cancellationToken);
        var nodes = new List<NodeAddress>();
        foreach (var member in status.Members.Where(member => member.Reachable))
        {
            if (
                NodeAddress.TryParse(member.Redis, out var address)
                && (named is null || (NodeAddress.TryParse(member.Http, out var http) && named.Contains(http)))
            )
            {
                nodes.Add(address);
            }
        }

        return nodes.Count > 0
            ? nodes
            : throw new ClusterUnreachableException(
                "The cluster knows no Redis address for any of these nodes. "
                    + "Start them with --redis, or pass them to --node as `toystore status` shows them."
            );
    }

    private static async ValueTask<ClusterStatus?> StatusAsync(ToystoreHttpClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.StatusAsync(cancellationToken);
        }
        catch (ClusterUnreachableException)
        {
            return null; // the report then has no costs
        }
    }

    private static Option<int> Number(string name, string description, int byDefault, int least, int most)
    {
        var option = new Option<int>(name)
        {
            Description = description,
            HelpName = "NUMBER",
            DefaultValueFactory = _ => byDefault,
        };
        option.Validators.Add(result =>
        {
            var number = result.GetValueOrDefault<int>();
            if ((number < least || number > most))
            {
                result.AddError(FormattableString.Invariant($"{name} must be {least} to {most}; it was {number}."));
            }
        });
        return option;
    }
}
