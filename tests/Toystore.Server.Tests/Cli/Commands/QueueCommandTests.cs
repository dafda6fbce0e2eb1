using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Cli;
using Toystore.Node;
using Toystore.Queues;
using Toystore.Tests.Queues;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Cli.Commands;

/// <summary>The queue <c>operated</c> of database 2 has the dead letters <c>job0</c> to <c>job119</c>, and one job that waits.</summary>
public sealed class QueueCommandTests : IAsyncLifetime
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private GuardedServer _server = null!;
    private WorkQueue<string> _queue = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        _queue = _server.Node.InDatabase(2).GetWorkQueue<string>("operated");
        for (var number = 0; number < 120; number++)
        {
            await _queue.EnqueueAsync("to ann", new() { Id = $"job{number}" }, Cancel);
            await (await _queue.ReceiveAsync(Cancel)).DeadLetterAsync("No such \u001b[31muser.", Cancel);
        }

        await _queue.EnqueueAsync("waiting", cancellationToken: Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _terminal.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Queues_and_dead_letters_are_shown_as_text()
    {
        Assert.Equal(ExitCode.Done, await RunAsync("queue list"));
        Assert.Matches(@"operated\W+1\W+0\W+0\W+120", _terminal.Output);
        Assert.Equal(ExitCode.Done, await RunAsync("queue dead operated --limit 1"));
        Assert.Matches(
            @"job0\n.*after 1 attempt\n +type +System.String\n +error +No such \\u001b\[31muser.\n +payload +to ann\n",
            _terminal.Output
        );
        Assert.Contains("has 120 dead letters. --limit shows more", _terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_letters_are_printed_as_json()
    {
        Assert.Equal(ExitCode.Done, await RunAsync("queue dead operated --limit 200 --json"));
        var letters = JsonElement.Parse(_terminal.Output);
        Assert.Equal((120, "to ann"), (letters.GetArrayLength(), letters[119].GetProperty("payload").GetString()));
    }

    [Fact]
    public async Task One_or_all_are_retried_or_deleted_with_their_payloads()
    {
        Assert.Equal(ExitCode.Usage, await RunAsync("queue delete operated"));
        Assert.Equal(ExitCode.NotFound, await RunAsync("queue retry operated none"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue retry operated job7"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue delete operated --all"));
        Assert.Contains("Deleted 119 dead letters.", _terminal.Output, StringComparison.Ordinal);

        Assert.Equal(new("job7", "to ann", 1), (await _queue.DrainAsync())[^1]);
        Assert.False(await _server.Node.InDatabase(2).ExistsAsync("queue:{operated}:jobs", Cancel));
    }

    [Fact]
    public async Task Jobs_are_listed_run_and_cancelled()
    {
        await (await _queue.ReceiveAsync(Cancel)).CompleteAsync(Cancel);
        await _queue.EnqueueAsync("later", new() { Id = "[red]later", Delay = TimeSpan.FromDays(1) }, Cancel);
        Assert.Equal(ExitCode.Done, await RunAsync("queue jobs operated --state delayed"));
        Assert.Matches(@"\[red]later\W+System.String\W+20\d\d-", _terminal.Output);
        Assert.Equal(ExitCode.Usage, await RunAsync("queue jobs operated --state lost"));

        Assert.Equal(ExitCode.Done, await RunAsync("queue run operated [red]later"));
        var running = await _queue.ReceiveAsync(Cancel);
        Assert.Equal(ExitCode.Done, await RunAsync("queue cancel operated [red]later"));
        Assert.False(await running.CompleteAsync(Cancel));
        Assert.Equal(ExitCode.NotFound, await RunAsync("queue cancel operated [red]later"));
    }

    [Fact]
    public async Task A_job_is_looked_up_by_its_id()
    {
        Assert.Equal(ExitCode.Done, await RunAsync("queue job operated job7 --json"));
        var dead = JsonElement.Parse(_terminal.Output);
        Assert.Equal(("dead", 1), (dead.GetProperty("state").GetString(), dead.GetProperty("attempts").GetInt32()));
        Assert.Equal(ExitCode.Done, await RunAsync("queue job operated job7"));
        Assert.Matches(@"job7\n +state +dead\n +type +System.String\n +attempts +1\n +error +No such \\u001b\[31muser.", _terminal.Output);

        var completed = Assert.Single(await _queue.DrainAsync());
        Assert.Equal(ExitCode.Done, await RunAsync($"queue job operated {completed.Id}"));
        Assert.Matches($@"{completed.Id}\n +state +completed", _terminal.Output);
    }

    [Fact]
    public async Task A_queue_is_paused_and_resumed_but_a_misspelt_one_is_not()
    {
        Assert.Equal(ExitCode.NotFound, await RunAsync("queue pause opperated"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue pause operated"));
        Assert.Empty(await _queue.DrainAsync());
        Assert.Equal(ExitCode.Done, await RunAsync("queue list"));
        Assert.Matches(@"operated\W+1\W+0\W+0\W+120\W+0\W+paused", _terminal.Output);
        Assert.Equal(ExitCode.Done, await RunAsync("queue resume operated"));
        Assert.Single(await _queue.DrainAsync());
    }

    [Fact]
    public async Task An_empty_queue_is_shown_with_its_hosts_and_schedules_which_can_be_triggered()
    {
        using var host = new QueueHost(_server.Node.InDatabase(2)).On<string>();
        host.Services.AddToystoreRecurringJob("q", "yearly", "0 0 1 1 *", static _ => "job");
        await host.StartAsync();
        await RedisServer.UntilAsync("the schedule is stored", async () =>
            await RunAsync("queue pause q --schedule yearly") == ExitCode.Done
        );
        Assert.Equal(ExitCode.Done, await RunAsync("queue list"));
        Assert.Matches(@"\bq\W+0\W+0\W+0\W+0\W+1", _terminal.Output);
        Assert.Equal(ExitCode.Done, await RunAsync("queue resume q --schedule yearly"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue show q"));
        Assert.Matches($@":{Environment.ProcessId}\W+System.String", _terminal.Output);
        Assert.Matches(@"yearly\W+0 0 1 1 \* \(UTC\)\W+20\d\d-01-01 00:00:00Z", _terminal.Output);

        Assert.Equal(ExitCode.NotFound, await RunAsync("queue trigger q daily"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue trigger q yearly"));
        Assert.StartsWith("yearly:triggered:", await host.NextAsync(), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Conflict, await RunAsync("queue forget q --schedule yearly"));
        Assert.Equal(ExitCode.Conflict, await RunAsync("queue forget q --type System.String"));
        Assert.Equal(ExitCode.Usage, await RunAsync("queue forget q"));
        await host.StopAsync();
        Assert.Equal(ExitCode.Done, await RunAsync("queue show q --json"));
        Assert.Equal(ExitCode.Done, await RunAsync("queue forget q --type System.String"));
    }

    [Fact]
    public async Task The_node_reports_the_dead_letters_and_the_age_of_the_oldest_job_without_a_worker()
    {
        await _server.Node.InDatabase(2).CallAsync("ZADD", ["queue:{operated}:leased", 0, "expired in 1970"], Cancel);
        await _server.Node.ListAsync(cancellationToken: Cancel); // the node finds queues in the copies, which a listing brings up to date
        var values = new Dictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, its) =>
        {
            if (instrument.Meter.Name == ToystoreNode.MeterName && instrument.Name.StartsWith("toystore.queue.", StringComparison.Ordinal))
            {
                its.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, tags, _) => values[$"{instrument.Name} {tags[0].Value} {tags[1].Value}"] = value
        );
        listener.Start();
        await RedisServer.UntilAsync("the queue is reported", () =>
        {
            listener.RecordObservableInstruments();
            return Task.FromResult(
                values.ContainsKey("toystore.queue.dead operated 2") && values.ContainsKey("toystore.queue.age operated 2")
            );
        });
        Assert.Equal(120, values["toystore.queue.dead operated 2"]);
        Assert.InRange(values["toystore.queue.age operated 2"], 1e9, 1e10);
    }

    private Task<int> RunAsync(string words) => _terminal.RunAsync([.. words.Split(' '), "--db", "2", "--node", _server.Address.Authority]);
}
