using Toystore.Queues;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Queues.Simulated;

/// <summary>
/// A host's connection to the store. Calls take a few milliseconds. Now and then a reply is lost, or the node hangs: its calls then end as
/// unknown, as they may without a majority, and the node runs them when it wakes.
/// </summary>
internal sealed class SimulatedLink(DeployWorld world, Life life, Chance chance) : DelegatingToystore(world.Store), IHasClock
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(5);
    private static readonly CommandOutcome Unanswered = new CommandOutcome.Unknown("The node does not answer.");

    private TimeSpan _mayHangAt;

    public TimeProvider Clock { get; } = new HostClock(life, chance);

    public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        if (Hangs(0.01))
        {
            _ = RunLateAsync(request);
            await Task.Delay(request.IsTransaction ? ClientTimeout : Silence, Clock, CancellationToken.None);
            return Unanswered;
        }

        await TravelAsync();
        var outcome = await world.RunScriptAsync(request);
        await TravelAsync();
        return world.LosesReplies && chance.Hits(0.01) ? new CommandOutcome.Unknown("The reply was lost.") : outcome;
    }

    // The store's own wait would leave the world's thread.
    public override async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        await TravelAsync();
        if (command.Name != "BLMOVE")
        {
            return await world.Store.ExecuteAsync(command, CancellationToken.None);
        }

        if (Hangs(0.03))
        {
            await Task.Delay(Silence, Clock, CancellationToken.None);
            return Unanswered;
        }

        var timeout = Task.Delay(KeyCommand.WaitMax, Clock, CancellationToken.None);
        while (true)
        {
            var item = await world.Store.ExecuteAsync(KeyCommand.Of("LINDEX", command.Key, 0), CancellationToken.None);
            if (item is CommandOutcome.Text || timeout.IsCompleted)
            {
                return item;
            }

            await Task.WhenAny(world.NextScript, timeout);
            await Task.Yield();
        }
    }

    // A client leaves a node that has hung, so the next hang is another node's, and much later.
    private bool Hangs(double probability)
    {
        if (!world.LosesReplies || world.Now < _mayHangAt || !chance.Hits(probability))
        {
            return false;
        }

        _mayHangAt = world.Now + TimeSpan.FromSeconds(30);
        return true;
    }

    private async Task RunLateAsync(CommandRequest request)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(chance.Next(1000, 12_000)), Clock, CancellationToken.None);
        await world.RunScriptAsync(request);
    }

    private Task TravelAsync() => Task.Delay(TimeSpan.FromMilliseconds(chance.Next(1, 4)), Clock, CancellationToken.None);

    private sealed class HostClock(Life life, Chance chance) : TimeProvider, IQueueSeams
    {
        private readonly NodeClock _clock = new(life.Loop) { Life = life };

        public override long TimestampFrequency => _clock.TimestampFrequency;

        public override long GetTimestamp() => _clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => _clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _clock.CreateTimer(given => EventLoop.Outside(() => callback(given)), state, dueTime, period);

        public void Post(Action work) => life.Post(_ => work(), null);

        public string NewId() => $"{life.Name}-{chance.Next(1_000_000)}";
    }
}
