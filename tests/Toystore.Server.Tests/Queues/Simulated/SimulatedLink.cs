using Toystore.Queues;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Queues.Simulated;

/// <summary>A host's connection to the store. Calls take a few milliseconds, and now and then a reply is lost.</summary>
internal sealed class SimulatedLink(DeployWorld world, Life life, Chance chance) : DelegatingToystore(world.Store), IHasClock
{
    public TimeProvider Clock { get; } = new HostClock(life, chance);

    public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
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
