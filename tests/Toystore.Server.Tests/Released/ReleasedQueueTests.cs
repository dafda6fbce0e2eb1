using Toystore.Tests.Queues;
using Run = System.Func<string, object[], System.Threading.Tasks.Task<object?>>;

namespace Toystore.Tests.Released;

/// <summary>The packages of 0.7.0 and of today share a queue.</summary>
public sealed class ReleasedQueueTests
{
    private readonly InMemoryToystore _store = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_release_runs_the_jobs_of_the_other_and_the_type_outlasts_an_attempt_of_the_earlier_one()
    {
        var old = new ReleasedLibraries("cecd115");
        await Calls.EnqueueAsync(RunAsync, "new");
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "old");
        Assert.Equal("new", await old.Bind(Calls.RejectNextAsync)(RunAsync));
        Assert.Equal("old", await Calls.RejectNextAsync(RunAsync));

        var queue = _store.GetWorkQueue<string>("q");
        Assert.Equal(["System.String", ""], await queue.DeadLettersAsync(Cancel).Select(static letter => letter.Type).ToListAsync(Cancel));
        Assert.True(await queue.RetryDeadLetterAsync("old", Cancel));
        Assert.Equal([new("old", "old", 1)], await queue.DrainAsync());
    }

    private static object? PlainOf(CommandOutcome reply) =>
        reply switch
        {
            CommandOutcome.Number(var number) => number,
            CommandOutcome.Text(var bytes) => bytes,
            CommandOutcome.Many(var items) => items.Select(PlainOf).ToArray(),
            _ => null,
        };

    private async Task<object?> RunAsync(string name, object[] arguments) =>
        PlainOf(await _store.CallAsync(name, arguments, CancellationToken.None));

    /// <summary>The calls of an application, which run with either set of libraries.</summary>
    private static class Calls
    {
        public static async Task EnqueueAsync(Run run, string id) =>
            await new Bridge(run).GetWorkQueue<string>("q").EnqueueAsync(id, new() { Id = id });

        public static async Task<string> RejectNextAsync(Run run)
        {
            var job = await new Bridge(run).GetWorkQueue<string>("q").ReceiveAsync();
            await job.DeadLetterAsync("Rejected.");
            return job.Value;
        }
    }

    /// <summary>A store of either release that has its scripts run by today's.</summary>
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
