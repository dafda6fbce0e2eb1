using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Options;
using Toystore.Caching;
using Toystore.Cli;
using Toystore.Client;
using Toystore.Core;
using Toystore.Node;
using Toystore.Server;
using Toystore.Tests.Cli;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Client;

/// <summary>Local keys through the HTTP client.</summary>
public sealed class LocalKeyClientTests : IAsyncLifetime
{
    private ToystoreTestNode _node = null!;
    private ToystoreHttpClient _client = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await ToystoreTestNode.StartAsync(
            static options =>
            {
                options.Timeout = TimeSpan.FromSeconds(30);
                options.Members[0].Region = "east";
                options.LocalPrefixes.Add("carts/");
                options.Policies.Add(new PolicyOptions { Prefix = "hits/", Policy = "counters" });
            },
            Cancel
        );
        _client = new ToystoreHttpClient(ToystoreHttpOptions.Parse(_node.ConnectionString));
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Updates_that_merge_lose_nothing_and_send_no_condition()
    {
        var store = new WithoutConditions(_client);
        await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(item => store.UpdateAsync<int[]>("carts/ann", cart => [.. cart ?? [], item], Merge, Cancel).AsTask())
        );
        Assert.Equal(Enumerable.Range(0, 20), (await store.GetAsync<int[]>("carts/ann", Merge, null, Cancel))!.Order());
    }

    [Fact]
    public async Task An_update_that_merges_goes_on_if_its_key_becomes_local_after_the_read()
    {
        await _client.UpdateAsync<int[]>("late/ann", ChangePrefixAsync, Merge, Cancel);
        Assert.Equal(1, Assert.Single((await _client.GetAsync<int[]>("late/ann", Merge, null, Cancel))!));

        async Task<int[]> ChangePrefixAsync(int[]? cart)
        {
            Assert.True((await OrderAsync(new ClusterChange("local") { Prefix = "late/" })).Done);
            return [1];
        }
    }

    [Fact]
    public async Task Atomic_calls_throw_an_error_that_names_the_prefix()
    {
        Func<Task>[] calls =
        [
            () => _client.UpdateAsync<int>("carts/n", static number => number + 1, cancellationToken: Cancel).AsTask(),
            () => _client.IncrementAsync("carts/n", 1, Cancel).AsTask(),
        ];
        foreach (var call in calls)
        {
            Assert.EndsWith(
                LocalKeyRefusal.For("carts/"),
                (await Assert.ThrowsAsync<ToystoreException>(call)).Message,
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task The_distributed_cache_stores_and_removes_entries()
    {
        var cache = new ToystoreDistributedCache(
            _client,
            Options.Create(new ToystoreCacheOptions { Prefix = "carts/" }),
            TimeProvider.System
        );
        await cache.SetStringAsync("ann", "eggs", new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) }, Cancel);
        Assert.Equal("eggs", await cache.GetStringAsync("ann", Cancel));
        await cache.RemoveAsync("ann", Cancel);
        Assert.Null(await cache.GetStringAsync("ann", Cancel));
    }

    [Fact]
    public async Task A_local_prefix_cannot_have_a_marked_cache_counters_or_collections()
    {
        Assert.True((await OrderAsync(new ClusterChange("cache") { Prefix = "pages/", BytesMax = 1 << 20 })).Done);
        await _client.ExecuteAsync(KeyCommand.Of("SADD", "sets/a", "1"), Cancel);
        (ClusterChange Change, string Reason)[] refused =
        [
            (new("cache") { Database = 1, BytesMax = 1 << 20 }, "cannot be evicted"),
            (new("local") { Prefix = "page" }, "cannot be evicted"),
            (new("local") { Prefix = "hit" }, "policy counters"),
            (new("local") { Prefix = "hits/today" }, "policy counters"),
            (new("local") { Prefix = "sets/" }, "is a collection"),
        ];
        foreach (var (change, reason) in refused)
        {
            var report = await OrderAsync(change);
            Assert.False(report.Done);
            Assert.Contains(reason, report.Summary, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("directory")]
    [InlineData("keys.jsonl")]
    [InlineData("keys.rdb")]
    public async Task An_import_brings_back_exported_strings_and_reports_a_collection_whose_prefix_has_become_local(string target)
    {
        using var files = new TemporaryDirectory();
        using var terminal = new TestTerminal();
        await _client.ExecuteAsync(KeyCommand.Of("SET", "carts/ann", "7"), Cancel);
        await _client.ExecuteAsync(KeyCommand.Of("SADD", "sets/a", "1"), Cancel);
        string[] export = target == "directory" ? ["export"] : ["export", "--to"];
        Assert.Equal(ExitCode.Done, await terminal.RunAsync([.. export, files[target], "--node", _node.ConnectionString]));
        await _client.ExecuteAsync(KeyCommand.Of("DEL", "carts/ann"), Cancel);
        await _client.ExecuteAsync(KeyCommand.Of("DEL", "sets/a"), Cancel);
        Assert.IsType<ReadOutcome.NotFound>(await _client.GetAsync("carts/ann", null, Cancel));
        Assert.True((await OrderAsync(new ClusterChange("local") { Prefix = "sets/" })).Done);

        Assert.NotEqual(ExitCode.Done, await terminal.RunAsync("import", files[target], "--node", _node.ConnectionString));
        Assert.Contains("'sets/'", terminal.Output + terminal.Error, StringComparison.Ordinal);
        var found = Assert.IsType<ReadOutcome.Found>(await _client.GetAsync("carts/ann", null, Cancel));
        Assert.Equal("7"u8, Assert.Single(found.Values).Bytes.Span);
    }

    private static int[] Merge(int[] one, int[] other) => [.. one.Union(other)];

    private async Task<ChangeReport> OrderAsync(ClusterChange change) => await _client.ChangeAsync(new ChangeOrder([change]), Cancel);

    private sealed class WithoutConditions(IToystore store) : DelegatingToystore(store)
    {
        public override ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Assert.Null(options?.Precondition);
            return base.PutAsync(key, value, options, cancellationToken);
        }
    }
}
