using Toystore.Tests.Queues;
using Run = System.Func<string, object[], System.Threading.Tasks.Task<object?>>;

namespace Toystore.Tests.Released;

/// <summary>The packages of 0.7.0, of 0.8.0 and of today share a queue.</summary>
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

    [Theory]
    [InlineData("cecd115")]
    [InlineData("0.8.0")]
    public async Task An_earlier_release_takes_and_adds_jobs_among_those_that_a_host_has_parked(string release)
    {
        var old = new ReleasedLibraries(release);
        var queue = _store.GetWorkQueue<object>("q");
        using var host = await new QueueHost(_store).On<string>().On<Uri>().StartAsync();
        await queue.EnqueueAsync(1, cancellationToken: Cancel);
        await queue.EnqueueAsync(2, cancellationToken: Cancel);
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "first");
        Assert.Equal("first", await host.NextAsync());

        Assert.Equal("1", await old.Bind(Calls.RejectNextAsync)(RunAsync));
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "second");
        Assert.Equal("second", await host.NextAsync());
        using var numbers = await new QueueHost(_store).On<int>().StartAsync();
        await numbers.NextAsync();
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
