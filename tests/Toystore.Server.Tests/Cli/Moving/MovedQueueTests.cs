using Toystore.Cli;
using Toystore.Queues;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Every way of moving data treats a work queue as one thing. The queue is in database 2.</summary>
public sealed class MovedQueueTests : IAsyncLifetime
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly TemporaryDirectory _files = new();
    private GuardedServer _server = null!;
    private IToystore _store = null!;
    private WorkQueue<string> _queue = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static TheoryData<string, string> Ways { get; } =
        new()
        {
            { "backup @place", "restore @place" },
            { "export --to @keys.jsonl", "import @keys.jsonl" },
            { "export --to @keys.rdb", "import @keys.rdb" },
            { "export @files --db 2", "import @files --into 2" },
        };

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        _store = _server.Node.InDatabase(2);
        _queue = _store.GetWorkQueue<string>("shipping");
        await _store.SetAsync("order", "tea", cancellationToken: Cancel);
        await _queue.EnqueueAsync("first", cancellationToken: Cancel);
        await _queue.EnqueueAsync("second", cancellationToken: Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _terminal.Dispose();
        _files.Dispose();
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task A_queue_that_the_cluster_has_too_stops_the_move_until_its_fate_is_chosen(string save, string load)
    {
        await RunAsync(save);
        await _store.RemoveAsync("order", Cancel);
        await _store.CallAsync("DEL", ["queue:{shipping}:jobs", "queue:{shipping}:states", "queue:{shipping}:waiting"], Cancel);
        await _queue.EnqueueAsync("new", cancellationToken: Cancel);

        await RunAsync(load, ExitCode.Failed);
        Assert.Contains("the cluster has too: shipping", _terminal.Error, StringComparison.Ordinal);
        Assert.False(await _store.ExistsAsync("order", Cancel));

        await RunAsync($"{load} --queues skip");
        Assert.Equal(1, (await _queue.GetCountsAsync(Cancel)).Ready);

        await RunAsync($"{load} --queues merge");
        Assert.Equal(["first", "second", "new"], await DrainAsync());

        await RunAsync($"{load} --queues merge");
        Assert.Empty(await DrainAsync());

        await _queue.EnqueueAsync("replaced", cancellationToken: Cancel);
        await RunAsync($"{load} --queues replace");
        Assert.Equal(["first", "second"], await DrainAsync());
        Assert.True(await _store.ExistsAsync("order", Cancel));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task A_queue_that_the_cluster_lacks_needs_no_option(string save, string load)
    {
        await RunAsync(save);
        await foreach (var key in _store.KeysAsync("", Cancel))
        {
            await _store.RemoveAsync(key, Cancel);
        }

        await RunAsync(load);
        Assert.Equal(["first", "second"], await DrainAsync());
    }

    [Fact]
    public async Task A_backup_with_a_queue_is_rehearsed()
    {
        await RunAsync("backup @place");
        await RunAsync("backup verify @place --rehearse");
        Assert.Contains("6 were restored", _terminal.Output + _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_queue_with_a_damaged_file_replaces_nothing()
    {
        await RunAsync("export @files --db 2");
        await File.AppendAllTextAsync(Directory.GetFiles(_files["files"], "*jobs*").Single(), "damage", Cancel);
        await _queue.EnqueueAsync("new", cancellationToken: Cancel);
        await RunAsync("import @files --into 2 --queues replace", ExitCode.Failed);
        Assert.Equal(["first", "second", "new"], await DrainAsync());
    }

    [Theory]
    [InlineData("ZADD queue:{shipping}:leased 1 a", 1)] // it was leased between the reads of two keys
    [InlineData("ZADD queue:{shipping}:dead 1 a", 1)]
    [InlineData("ZREM queue:{shipping}:waiting a", 1)] // it moved the other way
    [InlineData("HDEL queue:{shipping}:states a", 0)] // it was enqueued or finished meanwhile
    [InlineData("HDEL queue:{shipping}:jobs a", 0)]
    public async Task A_job_that_changes_during_an_export_is_imported_once_or_leaves_no_trace(string tear, int jobs)
    {
        await _queue.EnqueueAsync("torn", new EnqueueOptions { Id = "a" }, Cancel);
        var words = tear.Split(' ');
        await _store.CallAsync(words[0], [.. words[1..]], Cancel);
        await RunAsync("export --to @keys.jsonl");
        await RunAsync("import @keys.jsonl --queues replace");
        var counts = await _queue.GetCountsAsync(Cancel);
        Assert.Equal(counts with { Ready = 2 + jobs, Leased = 0, Dead = 0 }, counts);

        await _queue.EnqueueAsync("torn", new EnqueueOptions { Id = "a" }, Cancel);
        Assert.Equal(["first", "second", "torn"], await DrainAsync());
    }

    private async Task<List<string>> DrainAsync()
    {
        var values = new List<string>();
        while (await _queue.TryReceiveAsync(cancellationToken: Cancel) is { } job)
        {
            values.Add(job.Value);
            await job.CompleteAsync(Cancel);
        }

        return values;
    }

    private async Task RunAsync(string words, int exitCode = ExitCode.Done)
    {
        var line = words.Split(' ').Select(word => word is ['@', .. var name] ? _files[name] : word);
        var found = await _terminal.RunAsync([.. line, "--node", _server.Address.Authority]);
        Assert.True(found == exitCode, $"{words}: {found}\n{_terminal.Output}\n{_terminal.Error}");
    }
}
