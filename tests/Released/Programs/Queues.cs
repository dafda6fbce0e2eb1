// Uses the queue q. ReleasedQueueTests compiles this against each release that has queues.
using Toystore.Queues;
using Toystore.Tests.Released;
using Run = System.Func<string, object[], System.Threading.Tasks.Task<object?>>;

public sealed class Queues : ReleasedQueueTests.IApplication
{
    public async Task EnqueueAsync<T>(Run run, T job, string id) =>
        await new Bridge(run).GetWorkQueue<T>("q").EnqueueAsync(job, new() { Id = id });

    public async Task<string> RejectNextAsync(Run run)
    {
        var job = await new Bridge(run).GetWorkQueue<string>("q").ReceiveAsync();
        await job.DeadLetterAsync("Rejected.");
        return job.Value;
    }

    public async Task LeaseNextAsync(Run run) => await new Bridge(run).GetWorkQueue<string>("q").ReceiveAsync();

    public async Task<IHost> StartWorkerAsync<T>(Run run)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IToystore>(new Bridge(run)).AddToystoreWorker<T, Handler<T>>("q");
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Handler<T> : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>A store of the release that has its scripts run by today's.</summary>
    private sealed class Bridge(Run run) : DelegatingToystore(new InMemoryToystore())
    {
        public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            OutcomeOf(await run(request.Commands[0].Name, [.. request.Commands[0].Arguments.Cast<object>()]));

        private static CommandOutcome OutcomeOf(object? reply) =>
            reply switch
            {
                long number => new CommandOutcome.Number(number),
                ReadOnlyMemory<byte> bytes => new CommandOutcome.Text(bytes),
                object?[] items => new CommandOutcome.Many([.. items.Select(OutcomeOf)]),
                _ => new CommandOutcome.Nothing(),
            };
    }
}
