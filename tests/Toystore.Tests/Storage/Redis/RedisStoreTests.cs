using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Storage.Redis;

namespace Toystore.Tests.Storage.Redis;

/// <summary>What becomes of a store when its redis-server is stopped, full, set up otherwise, or not its own.</summary>
[Integration]
public sealed class RedisStoreTests : IAsyncLifetime
{
    private static readonly StoreKey A = StoreKey.Data("a");
    private readonly RedisServer _server = new();
    private RedisStoreOptions _options = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _server.StartAsync();
        _options = _server.NewStore();
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task A_store_opened_again_has_everything_and_its_trees_wait_for_a_scan()
    {
        StoreKey[] keys =
        [
            StoreKey.System("self"),
            StoreKey.Hint(new NodeId(ulong.MaxValue), "x"),
            .. Enumerable.Range(0, 600).Select(i => new StoreKey(StoreArea.Data, new Slot((ushort)(i % 2)), $"key {i}")),
        ];
        await using (var store = await OpenAsync())
        {
            Assert.True(store.Trees.IsReady(default));
            var writes = keys.Select(key => store.WriteAsync(new StoreBatch().Put(key, key.Key.Memory), Durability.Fsync, Cancel).AsTask())
                .ToArray();
            await store.DisposeAsync();
            Assert.All(await Task.WhenAll(writes), outcome => Assert.Equal(StoreWrite.Done, outcome));
            await Assert.ThrowsAsync<ObjectDisposedException>(async () => await store.GetAsync(A, Cancel));
            await Assert.ThrowsAsync<ObjectDisposedException>(async () => await PutAsync(store, 1));
        }

        await using var again = await OpenAsync();
        foreach (var key in keys)
        {
            Assert.Equal(key.Key.Memory.ToArray(), (await again.GetAsync(key, Cancel)).Bytes.ToArray());
        }

        Assert.Equal(
            600,
            (await again.ScanAsync(StoreArea.Data, default, null, new Slot(Slot.Count - 1), 1000, int.MaxValue, Cancel)).Records.Count
        );
        Assert.False(again.Trees.IsReady(default));
    }

    [Fact]
    public async Task A_raised_store_says_so_where_earlier_programs_look_and_stays_so()
    {
        await using (var store = await OpenAsync())
        {
            Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
            Assert.True(await store.RaiseAsync(2, Cancel));
            Assert.Equal(StoreWrite.Done, await PutAsync(store, 2));
        }

        Assert.StartsWith("toystore 2 ", (string?)await _server.AskAsync("GET", _options.Prefix + "writer"), StringComparison.Ordinal);
        await using var again = await OpenAsync();
        Assert.Equal(2, again.Level);
        Assert.Equal(StoreWrite.Done, await PutAsync(again, 3));
        Assert.StartsWith("toystore 2 ", (string?)await _server.AskAsync("GET", _options.Prefix + "writer"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_stays_usable_after_a_level_raise_times_out_and_can_be_raised_again()
    {
        _options = _options with { Timeout = TimeSpan.FromSeconds(1) };
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
        _server.Pause();
        Assert.False(await store.RaiseAsync(2, Cancel));
        Assert.Equal(1, store.Level);

        _server.Continue();
        await UntilAsync(store, StoreWrite.Done);
        Assert.True(await store.RaiseAsync(2, Cancel));
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 2));
        Assert.Equal(2, store.Level);
    }

    [Fact]
    public async Task Without_its_server_the_store_reads_and_refuses_writes_and_says_why_until_the_server_is_back()
    {
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));

        await _server.KillAsync();
        await UntilAsync(store, StoreWrite.ReadOnly);
        Assert.Contains("does not answer: start it", store.State.Problem, StringComparison.Ordinal);
        Assert.Equal(StoreWrite.ReadOnly, await PutAsync(store, 2));
        Assert.Equal(1, await GetAsync(store));

        await _server.StartAsync();
        await UntilAsync(store, StoreWrite.Done);
        Assert.Null(store.State.Problem);
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 3));
        await using var again = await OpenAsync();
        Assert.Equal(3, await GetAsync(again));
    }

    // The server gets what it was sent before the pause's end, and does it: only then does it hear that it was given up.
    [Fact]
    public async Task A_write_with_an_unknown_outcome_is_undone_before_the_next_one()
    {
        _options = _options with { Timeout = TimeSpan.FromSeconds(3) };
        await using var store = await OpenAsync();
        var b = StoreKey.Data("b");
        var slot = A.Slot;
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));

        _server.Pause();
        var unknown = store.WriteAsync(new StoreBatch().Put(A, new byte[] { 2 }).Put(b, new byte[] { 2 }), Durability.Fsync, Cancel);
        Assert.Equal(StoreWrite.Failed, await unknown);
        Assert.Equal(StoreWrite.ReadOnly, store.Writable);
        Assert.False(store.Trees.IsReady(slot));
        await Assert.ThrowsAsync<StoreException>(async () => await store.VisitAsync([slot], _ => Assert.Fail("it was visited"), Cancel));
        Assert.Equal(1, await GetAsync(store));

        _server.Continue();
        await UntilAsync(store, StoreWrite.Done);
        Assert.Equal(1, await GetAsync(store));
        (await store.VisitAsync([slot], _ => { }, Cancel)).Dispose();
        await using var again = await OpenAsync();
        Assert.Equal(1, await GetAsync(again));
        Assert.Equal(StoreReadStatus.Absent, (await again.GetAsync(b, Cancel)).Status);
    }

    [Fact]
    public async Task A_drop_with_an_unknown_outcome_is_undone_before_the_next_write()
    {
        _options = _options with { Timeout = TimeSpan.FromSeconds(3) };
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
        _server.Pause();
        Assert.Equal(StoreWrite.Failed, await store.DropSlotAsync(A.Place, Cancel));
        _server.Continue();
        await UntilAsync(store, StoreWrite.Done);
        await using var again = await OpenAsync();
        Assert.Equal(1, await GetAsync(again));
    }

    [Fact]
    public async Task Opening_a_store_fences_its_previous_writer()
    {
        await using var first = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(first, 1));
        await using var second = await OpenAsync();
        Assert.Equal(StoreWrite.ReadOnly, await PutAsync(first, 2));
        Assert.Contains("Another process has opened the store", first.State.Problem, StringComparison.Ordinal);
        Assert.Equal(StoreWrite.Done, await PutAsync(second, 3));
        await using var third = await OpenAsync();
        Assert.Equal(3, await GetAsync(third));
    }

    [Fact]
    public async Task A_server_that_is_out_of_memory_accepts_deletes_and_refuses_puts_until_it_has_room()
    {
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
        await _server.AskAsync("CONFIG", "SET", "maxmemory", "1");
        var put = PutAsync(store, 2);
        var delete = store.WriteAsync(new StoreBatch().Delete(StoreKey.Data("b")), Durability.Fsync, Cancel).AsTask();
        Assert.Equal((StoreWrite.Full, StoreWrite.Done), (await put, await delete));
        Assert.Contains("no memory left", store.State.Problem, StringComparison.Ordinal);
        Assert.Equal(StoreWrite.Full, await PutAsync(store, 2));
        Assert.Equal(
            StoreWrite.Done,
            await store.WriteAsync(new StoreBatch().Delete(A).Put(StoreKey.System("x"), new byte[1]), Durability.Fsync, Cancel)
        );
        await using (var again = await OpenAsync())
        {
            Assert.Equal(StoreReadStatus.Absent, (await again.GetAsync(A, Cancel)).Status);
            await _server.AskAsync("CONFIG", "SET", "maxmemory", "0");
            Assert.Equal(StoreWrite.Done, await PutAsync(again, 3));
        }
    }

    [Fact]
    public async Task A_full_store_takes_writes_again_by_itself()
    {
        await using var store = await OpenAsync();
        await _server.AskAsync("CONFIG", "SET", "maxmemory", "1");
        Assert.Equal(StoreWrite.Full, await PutAsync(store, 1));
        await _server.AskAsync("CONFIG", "SET", "maxmemory", "0");
        await UntilAsync(store, StoreWrite.Done);
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
    }

    [Fact]
    public async Task A_server_that_has_lost_writes_gets_no_more_of_them()
    {
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
        await _server.AskAsync("FLUSHALL");
        Assert.Equal(StoreWrite.ReadOnly, await PutAsync(store, 2));
        Assert.Contains("has lost writes", store.State.Problem, StringComparison.Ordinal);
        Assert.Equal(1, await GetAsync(store));
        await using var again = await OpenAsync();
        Assert.NotNull(again.Loss);
    }

    [Fact]
    public async Task A_store_knows_that_the_server_has_thrown_records_away_until_that_is_noted()
    {
        await using (var store = await OpenAsync())
        {
            foreach (var slot in (ushort[])[1, 2, 3])
            {
                var keys = (StoreKey[])
                    [new StoreKey(StoreArea.Data, new Slot(slot), "x"), new StoreKey(StoreArea.Data, new Slot(slot), "y")];
                await store.WriteAsync(
                    new StoreBatch().Put(keys[0], new byte[1]).Put(keys[1], new byte[1]).Put(keys[0], new byte[2]),
                    Durability.Fsync,
                    Cancel
                );
                await store.WriteAsync(new StoreBatch().Delete(keys[1]), Durability.Fsync, Cancel);
            }

            await store.WriteAsync(new StoreBatch().Delete(new StoreKey(StoreArea.Data, new Slot(1), "x")), Durability.Fsync, Cancel);
            await store.DropSlotAsync(new StorePlace(StoreArea.Data, new Slot(2)), Cancel);
            await PutAsync(store, 1);
        }

        await using (var whole = await OpenAsync())
        {
            Assert.Null(whole.Loss);
        }

        await _server.AskAsync("DEL", _options.Prefix + "data:3");
        for (var start = 0; start < 2; start++)
        {
            await using var store = await OpenAsync();
            Assert.NotNull(store.Loss);
            if (start == 1)
            {
                store.ForgetLoss();
            }
        }

        await using var noted = await OpenAsync();
        Assert.Null(noted.Loss);
    }

    [Fact]
    public async Task A_restart_of_a_server_that_may_lose_writes_is_reported_as_a_loss()
    {
        _options = _options with { AcceptPowerLoss = true };
        await using (var first = await OpenAsync())
        {
            Assert.Equal(StoreWrite.Done, await PutAsync(first, 1));
        }

        await using (var again = await OpenAsync())
        {
            Assert.Null(again.Loss);
        }

        await _server.KillAsync();
        await _server.StartAsync();
        await using var after = await OpenAsync();
        Assert.NotNull(after.Loss);
    }

    [Theory]
    [InlineData("appendonly", "no", "`appendonly yes`")]
    [InlineData("appendfsync", "everysec", "`appendfsync always`")]
    [InlineData("no-appendfsync-on-rewrite", "yes", "`no-appendfsync-on-rewrite no`")]
    public async Task A_server_that_may_lose_what_it_acknowledged_is_refused_unless_that_is_accepted(
        string setting,
        string value,
        string wanted
    )
    {
        await _server.AskAsync("CONFIG", "SET", setting, value);
        Assert.Contains(wanted, (await Assert.ThrowsAsync<StoreException>(OpenAsync)).Message, StringComparison.Ordinal);
        _options = _options with { AcceptPowerLoss = true };
        await using var store = await OpenAsync();
        Assert.Equal(StoreWrite.Done, await PutAsync(store, 1));
    }

    [Fact]
    public async Task A_server_that_throws_records_away_is_refused()
    {
        await _server.AskAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        await _server.AskAsync("CONFIG", "SET", "maxmemory", "1000000000");
        _options = _options with { AcceptPowerLoss = true };
        Assert.Contains(
            "`maxmemory-policy noeviction`",
            (await Assert.ThrowsAsync<StoreException>(OpenAsync)).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("writer", "toystore 99 x 7", "newer Toystore")]
    [InlineData("data:16384", "x", "does not belong to it")]
    [InlineData("hints:7", "x", "does not belong to it")]
    public async Task Foreign_data_is_refused_and_left_alone(string name, string value, string problem)
    {
        await _server.AskAsync("SET", _options.Prefix + name, value);
        Assert.Contains(problem, (await Assert.ThrowsAsync<StoreException>(OpenAsync)).Message, StringComparison.Ordinal);
        Assert.Equal(value, (string?)await _server.AskAsync("GET", _options.Prefix + name));
    }

    [Fact]
    public async Task A_server_that_is_not_there_is_named()
    {
        await _server.KillAsync();
        _options = _options with { Timeout = TimeSpan.FromMilliseconds(100) };
        Assert.Contains(
            "redis.sock does not answer: start it",
            (await Assert.ThrowsAsync<StoreException>(OpenAsync)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_option_out_of_range_is_refused_by_name()
    {
        _options = _options with { Prefix = "a*" };
        Assert.Contains("Prefix must be", (await Assert.ThrowsAsync<ArgumentException>(OpenAsync)).Message, StringComparison.Ordinal);
    }

    private static async Task<StoreWrite> PutAsync(IStore store, byte value) =>
        await store.WriteAsync(new StoreBatch().Put(A, new[] { value }), Durability.Fsync, Cancel);

    private static async Task<int> GetAsync(IStore store) => (await store.GetAsync(A, Cancel)).Bytes.Span[0];

    private static Task UntilAsync(IStore store, StoreWrite writable) =>
        RedisServer.UntilAsync($"the store says {writable}", () => Task.FromResult(store.State.Writable == writable));

    private async Task<IStore> OpenAsync() => await RedisStore.OpenAsync(_options, TimeProvider.System, Cancel);
}
