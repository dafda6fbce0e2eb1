using System.Globalization;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// One race for new keys. A few contenders send a pipeline each, just as the faults begin, and followers then use only <c>GET</c> and
/// <c>SET</c>. Steady load would hide most mistakes: it keeps the keys in memory, and overwrites wrong values.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="episode">The history of this race.</param>
/// <param name="chance">The source of all choices.</param>
/// <param name="sendAsync">Sends a pipeline to a node, and records the answers.</param>
internal sealed class Race(World world, Episode episode, Chance chance, Func<int, List<Call>, Task> sendAsync)
{
    /// <summary>The time before the contenders start, in which a first operation loads the keys.</summary>
    public static readonly TimeSpan WarmUp = TimeSpan.FromMilliseconds(200);

    private const int Followers = 6;

    // The keys a, b and c are shuffled for each client, and v is a unique number. Commas separate the requests of a pipeline.
    private static readonly string[] Singles = ["INCR a", "INCR a", "DEL a"];
    private static readonly string[] AcrossSlots = ["MSET a v b v c v", "MSET a v b v", "DEL a b c"];
    private static readonly string[] Transactions = ["MULTI INCR a; INCR b; INCR c", "MULTI INCR a; INCR b", "MULTI GET a; INCR b"];
    private static readonly string[] Pipelines =
    [
        "INCR a, INCR b, INCR c",
        "INCR a, INCR b, INCR c, INCR b",
        "INCR a, SET b v",
        "SET a v, INCR b",
    ];

    private int _values;

    private TimeSpan Step => world.Shape.WireDelay + world.Shape.SyncDelay;

    public async Task RunAsync()
    {
        var operations = chance.Pick([Singles, Transactions, Pipelines, episode.Mix.KeepsToSlots ? Singles : AcrossSlots]);
        var isForOneKey = operations == Singles;
        List<Task> clients = [];
        Add(TimeSpan.Zero, chance.Pick(operations));
        for (var left = chance.Next(1, 3); left > 0; left--)
        {
            Add(WarmUp + chance.Between(TimeSpan.Zero, 8 * Step), chance.Pick(operations));
        }

        if (chance.Hits(0.6))
        {
            Add(WarmUp + chance.Between(TimeSpan.Zero, 8 * Step), "SET a v");
        }

        for (var left = Followers; left > 0; left--)
        {
            // Each order of magnitude is as likely as any other, from a few messages to the end of the faults.
            var delay = 4 * Step * Math.Pow(world.Shape.FaultLasts / Step, chance.NextDouble());
            var first = chance.Hits(0.15) ? "SET a v" : "GET a";
            Add(WarmUp + delay, isForOneKey ? [first] : [first, "GET b"]);
        }

        await Task.WhenAll(clients);

        void Add(TimeSpan delay, params string[] pipelines)
        {
            string[] keys = [.. episode.Keys.OrderBy(_ => isForOneKey ? 0 : chance.Next())];
            clients.Add(RunClientAsync($"r{clients.Count}", delay, Array.ConvertAll(pipelines, pipeline => Fill(pipeline, keys))));
        }
    }

    private async Task RunClientAsync(string name, TimeSpan delay, string[] pipelines)
    {
        await world.Loop.PassAsync(delay);
        foreach (var pipeline in pipelines)
        {
            if (world.Nodes.FindAll(world.Shape.Order!.MayAsk) is { Count: > 0 } nodes)
            {
                var requests = pipeline.Split(", ").Select(Request.Parse);
                await sendAsync(chance.Pick(nodes).Index, episode.BeginPipeline(name, requests, TimeSpan.FromTicks(world.Loop.Now)));
            }
        }
    }

    private string Fill(string template, string[] keys) =>
        string.Concat(
            template.Select(letter =>
                letter switch
                {
                    'a' or 'b' or 'c' => keys[letter - 'a'],
                    'v' => (++_values * 100).ToString(CultureInfo.InvariantCulture),
                    _ => letter.ToString(),
                }
            )
        );
}
