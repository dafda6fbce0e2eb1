using System.Text;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Sends one pipeline of <see cref="OrderClients"/> to a node. Writes through <see cref="IToystore"/> run alone, and the requests between
/// them go together over one Redis connection.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="node">The node to ask.</param>
/// <param name="report">Takes the replies, in the order of the calls. A call gets none if the node dies first.</param>
internal sealed class OrderPipeline(World world, int node, Action<Call, Reply> report)
{
    /// <summary>Sends the calls, and ends when the last has its reply, or the connection has broken.</summary>
    public async Task RunAsync(IEnumerable<Call> calls)
    {
        using var connection = await world.ConnectAsync(node);
        var left = new Queue<Call>(calls);
        while (left.Count > 0 && connection is { IsBroken: false })
        {
            List<Call> together = [];
            while (left.TryPeek(out var next) && next.Request.Form != RequestForm.Store)
            {
                together.Add(left.Dequeue());
            }

            await (together.Count > 0 ? SendAsync(connection, together) : WriteAsync(left.Dequeue()));
        }
    }

    private async Task SendAsync(RedisConnection connection, List<Call> calls)
    {
        var requests = calls.SelectMany(static call => call.Request.ToSend());
        var replies = connection.Send([.. requests.Select(static words => Words.Of(words.AsEnumerable<object>()))]);
        var sent = 0;
        foreach (var call in calls)
        {
            sent += call.Request.ToSend().Count;
            if (await replies[sent - 1] is { } reply)
            {
                report(call, reply);
            }
        }
    }

    // The cluster refuses only Redis clients. Other clients ask for a strict quorum instead.
    private async Task WriteAsync(Call call)
    {
        var options = new WriteOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            Sloppy = world.EngineOf(node) is { Snapshot.RefusesWithoutMajority: true } ? false : null,
        };
        var outcome = await world.AskAsync<WriteOutcome?>(
            node,
            async store =>
                call.Request.Commands[0].Words is ["SET", var key, var value]
                    ? await store.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value)), options)
                    : await store.DeleteAsync(call.Request.Keys[0], options),
            null
        );
        report(
            call,
            outcome switch
            {
                null => Errors.MaybeDone("the process has ended"),
                WriteOutcome.Done => Reply.Ok,
                _ => Errors.Of(outcome),
            }
        );
    }
}
