using System.Collections.Concurrent;
using System.Net.Sockets;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Workloads;

/// <summary>
/// Redis clients that each run a <see cref="StepSequence"/> until their node dies, and begin a new one after a failure. After their first
/// steps they wait for <see cref="UntilBusyAsync"/>, so that the nodes' logs stay small.
/// </summary>
internal sealed class StepLoad
{
    private const int FirstSteps = 3;
    private const int StepsMin = 5;

    private readonly ConcurrentQueue<StepSequence> _sequences = [];
    private readonly TaskCompletionSource _goOn = new();
    private readonly Task[] _clients;
    private readonly string _name;

    /// <summary>Starts a client for each kind. It keeps its keys in one slot, or spreads them over several.</summary>
    public StepLoad(IReadOnlyList<RealNode> nodes, IEnumerable<(StepKind Kind, bool IsOneSlot)> clients, string name = "steps")
    {
        _name = name;
        _clients =
        [
            .. clients.Select(
                (client, number) =>
                    Task.Factory.StartNew(
                        () => Run(nodes[number % nodes.Count], number, client.Kind, client.IsOneSlot),
                        Cancel,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
            ),
        ];
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Lets the clients run without a pause, and waits until each is getting its answers.</summary>
    public async Task UntilBusyAsync()
    {
        await UntilAllHaveAsync(FirstSteps);
        _goOn.SetResult();
        await UntilAllHaveAsync(StepsMin);
    }

    /// <summary>Waits until the clients have the answers to so many more steps.</summary>
    public Task UntilMoreAsync(int steps)
    {
        var until = _sequences.Sum(static sequence => sequence.Acknowledged) + steps;
        return Polling.UntilAsync("the steps go on", () => _sequences.Sum(static sequence => sequence.Acknowledged) >= until, Cancel);
    }

    /// <summary>Waits until all clients have lost their nodes, and returns what they did.</summary>
    public async Task<IReadOnlyList<StepSequence>> UntilEndedAsync()
    {
        await Task.WhenAll(_clients).WaitAsync(Polling.Limit, Cancel);
        return [.. _sequences];
    }

    private static bool TryStep(RawRedis redis, StepSequence sequence)
    {
        var commands = sequence.NextStep();
        redis.Send(string.Concat(commands.Select(RawRedis.Request)));
        var replies = Array.ConvertAll(commands, _ => redis.Reply());
        return replies[^1].EndsWith('\n') ? replies[^1][0] != '-' : throw new IOException("The node has closed the connection.");
    }

    private Task UntilAllHaveAsync(int steps) =>
        Polling.UntilAsync(
            $"all clients have the answers to {steps} steps",
            () =>
            {
                Assert.All(_clients, static client => Assert.False(client.IsCompleted, $"A client has ended. {client.Exception}"));
                return _sequences.Count(sequence => !sequence.HasFailed && sequence.Acknowledged >= steps) == _clients.Length;
            },
            Cancel
        );

    private void Run(RealNode node, int client, StepKind kind, bool isOneSlot)
    {
        try
        {
            using var redis = RawRedis.ConnectAsync(node.RedisPort, Cancel).GetAwaiter().GetResult();
            for (var attempt = 0; ; attempt++)
            {
                var name = $"{_name}{client}.{attempt}";
                var sequence = new StepSequence(kind, isOneSlot ? $"{{{name}}}" : name);
                _sequences.Enqueue(sequence);
                while (TryStep(redis, sequence))
                {
                    sequence.Acknowledged++;
                    if (sequence.Acknowledged == FirstSteps)
                    {
                        _goOn.Task.Wait(Cancel);
                    }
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
}
