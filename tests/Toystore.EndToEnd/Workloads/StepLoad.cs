using System.Collections.Concurrent;
using System.Net.Sockets;
using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Workloads;

/// <summary>
/// Redis clients that run increments, pushes, pops and transactions without a pause, until their node dies. Each has keys of its own, and
/// takes new ones after a failure. So a set of keys must show exactly its acknowledged steps, or these and the whole next one.
/// </summary>
internal sealed class StepLoad
{
    private const int StepsMin = 20;

    private readonly ConcurrentQueue<Sequence> _sequences = [];
    private readonly Task[] _clients;

    /// <summary>Starts clients of the nodes, with the commands that a cluster of this level has.</summary>
    public StepLoad(IReadOnlyList<RealNode> nodes, int level)
    {
        Func<string, Sequence>[] kinds = level switch
        {
            < ClusterLevel.OfCollections => [Increments, Increments],
            < ClusterLevel.OfBallots => [Increments, PushesAndPops, static name => Transactions($"{{{name}}}")],
            _ => [Increments, PushesAndPops, Transactions, Transactions, Transactions],
        };
        _clients =
        [
            .. kinds.Select(
                (kind, client) =>
                    Task.Factory.StartNew(
                        () => Run(nodes[client % nodes.Count], client, kind),
                        Cancel,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
            ),
        ];
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Waits until every client is getting its answers.</summary>
    public Task UntilBusyAsync() =>
        Polling.UntilAsync(
            "all clients get their answers",
            () =>
            {
                Assert.All(_clients, static client => Assert.False(client.IsCompleted, $"A client has ended. {client.Exception}"));
                return _sequences.Count(static sequence => sequence is { HasFailed: false, Acknowledged: >= StepsMin }) == _clients.Length;
            },
            Cancel
        );

    /// <summary>Waits until all clients have lost their nodes.</summary>
    public Task UntilEndedAsync() => Task.WhenAll(_clients).WaitAsync(Polling.Limit, Cancel);

    /// <summary>Reads all keys through a node.</summary>
    public async Task CheckAsync(RealNode node)
    {
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        foreach (var sequence in _sequences)
        {
            var shown = RawRedis.Words(await redis.AskUntilAnsweredAsync(sequence.Read, Cancel));
            Assert.True(
                shown == sequence.After(sequence.Acknowledged) || shown == sequence.After(sequence.Acknowledged + 1),
                $"{string.Join(' ', sequence.Read)} shows '{shown}' through {node.Id}, after {sequence.Acknowledged} acknowledged steps."
            );
        }
    }

    /// <summary>Deletes each set of keys in one atomic operation, which shows that none of their slots is left blocked.</summary>
    public async Task DeleteAsync(RealNode node)
    {
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        foreach (var sequence in _sequences)
        {
            await redis.AskUntilAnsweredAsync(
                ["EVAL", "redis.call('del', unpack(KEYS))", $"{sequence.Keys.Length}", .. sequence.Keys],
                Cancel
            );
            Assert.Equal("", RawRedis.Words(await redis.AskUntilAnsweredAsync(sequence.Read, Cancel)));
        }
    }

    private static Sequence Increments(string name) =>
        new(
            _ =>
                [
                    ["INCR", name],
                ],
            ["GET", name],
            static steps => steps == 0 ? "" : $"{steps}"
        );

    // Pushes 0 and 1, pops 0, pushes 2 and 3, pops 1, and so on.
    private static Sequence PushesAndPops(string name) =>
        new(
            step => [step % 2 == 0 ? ["RPUSH", name, $"{step}", $"{step + 1}"] : ["LPOP", name]],
            ["LRANGE", name, "0", "-1"],
            static steps => string.Join(' ', Enumerable.Range(0, (steps + 1) / 2 * 2).Skip(steps / 2))
        );

    // The keys are in different slots, unless the name is a hash tag.
    private static Sequence Transactions(string name) =>
        new(
            _ =>
                [
                    ["MULTI"],
                    ["DECR", $"{name}/payer"],
                    ["INCR", $"{name}/payee"],
                    ["INCR", $"{name}/transfers"],
                    ["EXEC"],
                ],
            ["MGET", $"{name}/payer", $"{name}/payee", $"{name}/transfers"],
            static steps => steps == 0 ? "" : $"{-steps} {steps} {steps}"
        );

    private static bool TryStep(RawRedis redis, Sequence sequence)
    {
        var commands = sequence.Step(sequence.Acknowledged);
        redis.Send(string.Concat(commands.Select(RawRedis.Request)));
        var replies = Array.ConvertAll(commands, _ => redis.Reply());
        return replies[^1].EndsWith('\n') ? replies[^1][0] != '-' : throw new IOException("The node has closed the connection.");
    }

    private void Run(RealNode node, int client, Func<string, Sequence> kind)
    {
        try
        {
            using var redis = RawRedis.ConnectAsync(node.RedisPort, Cancel).GetAwaiter().GetResult();
            for (var attempt = 0; ; attempt++)
            {
                var sequence = kind($"steps{client}.{attempt}");
                _sequences.Enqueue(sequence);
                while (TryStep(redis, sequence))
                {
                    sequence.Acknowledged++;
                }

                sequence.HasFailed = true;
                Thread.Sleep(100); // a node refuses faster than anybody should ask
            }
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            // The node has died.
        }
    }

    /// <summary>The steps of one client with one set of keys.</summary>
    /// <param name="Step">Returns the commands of a step, counted from 0.</param>
    /// <param name="Read">The command that reads the keys.</param>
    /// <param name="After">Returns the words of its reply after so many steps.</param>
    private sealed record Sequence(Func<int, string[][]> Step, string[] Read, Func<int, string> After)
    {
        public string[] Keys => Read is ["MGET", .. var keys] ? keys : [Read[1]];

        public int Acknowledged { get; set; }

        public bool HasFailed { get; set; }
    }
}
