namespace Toystore.Tests.Client;

/// <content>Adding, expiring, counting with an expiry, many fields, and asynchronous updates.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task Only_one_of_concurrent_adds_is_stored()
    {
        var added = await Task.WhenAll(
            Enumerable.Range(0, 10).Select(index => Store.TryAddAsync("k", new Item("eggs", index), TimeSpan.FromHours(2), Cancel).AsTask())
        );
        Assert.Equal(Assert.Single(added.Index(), static each => each.Item).Index, (await Store.GetAsync<Item>("k", Cancel))!.UnitCount);
        Assert.Equal(2, await HoursToLiveAsync("k"));

        await Store.ExpireAsync("k", TimeSpan.Zero, Cancel);
        Assert.True(await Store.TryAddAsync("k", "\"text\"", cancellationToken: Cancel));
        Assert.Equal("\"text\"", await Store.GetAsync<string>("k", Cancel));
    }

    [Fact]
    public async Task An_add_does_not_replace_a_collection()
    {
        await Store.GetSet<string>("k").AddAsync("member", Cancel);
        Assert.False(await Store.TryAddAsync("k", "text", cancellationToken: Cancel));
        Assert.Equal(1, await Store.GetSet<string>("k").CountAsync(Cancel));
    }

    [Fact]
    public async Task The_time_to_live_of_any_key_is_read_changed_and_removed()
    {
        await Store.SetAsync("text", "\"quoted\"", cancellationToken: Cancel);
        await Store.GetSet<string>("set").AddAsync("member", Cancel);
        foreach (var key in (string[])["set", "text"])
        {
            Assert.True(await Store.ExpireAsync(key, TimeSpan.MaxValue, Cancel));
            Assert.True(await Store.ExpireAsync(key, TimeSpan.FromHours(3), Cancel));
            Assert.Equal(3, await HoursToLiveAsync(key));
            Assert.True(await Store.ExpireAsync(key, Timeout.InfiniteTimeSpan, Cancel));
            Assert.Equal(Timeout.InfiniteTimeSpan, await Store.GetTimeToLiveAsync(key, Cancel));
            Assert.Equal("\"quoted\"", await Store.GetAsync<string>("text", Cancel));

            Assert.True(await Store.ExpireAsync(key, TimeSpan.MinValue, Cancel));
            Assert.Null(await Store.GetTimeToLiveAsync(key, Cancel));
            Assert.False(await Store.ExpireAsync(key, TimeSpan.FromHours(1), Cancel));
            Assert.False(await Store.ExpireAsync(key, Timeout.InfiniteTimeSpan, Cancel));
        }
    }

    [Fact]
    public async Task The_latest_expiry_that_a_Redis_client_can_set_is_readable()
    {
        await Store.CallAsync("SET", ["k", "v", "PXAT", long.MaxValue / 2], Cancel);
        Assert.True(await Store.GetTimeToLiveAsync("k", Cancel) > TimeSpan.FromDays(365_000));
    }

    [Fact]
    public async Task A_counter_keeps_the_first_expiry_that_an_increment_gave_it()
    {
        Assert.Equal(1, await Store.IncrementAsync("n", 1, Timeout.InfiniteTimeSpan, Cancel));
        Assert.Equal(3, await Store.IncrementAsync("n", 2, TimeSpan.FromHours(2), Cancel));
        Assert.Equal(2, await Store.IncrementAsync("n", -1, TimeSpan.FromHours(9), Cancel));
        Assert.Equal(2, await HoursToLiveAsync("n"));
    }

    [Fact]
    public async Task A_failed_increment_sets_no_expiry()
    {
        await Store.SetAsync("n", "text", cancellationToken: Cancel);
        var error = await Assert.ThrowsAsync<ToystoreException>(() => Store.IncrementAsync("n", 1, TimeSpan.FromHours(1), Cancel).AsTask());
        Assert.Equal(ToystoreError.WrongType, error.Reason);
        Assert.Equal(Timeout.InfiniteTimeSpan, await Store.GetTimeToLiveAsync("n", Cancel));
    }

    [Fact]
    public async Task Many_fields_are_written_read_and_removed_at_once()
    {
        var stock = Store.GetDictionary<int>("stock");
        var fields = Enumerable.Range(0, 300).ToDictionary(static each => $"é{each}");
        Assert.Equal(300, await stock.SetManyAsync(fields, Cancel));
        Assert.Equal(fields, await stock.GetManyAsync(["missing", .. fields.Keys, "é1"], Cancel));
        Assert.Equal(2, await stock.RemoveManyAsync(["é0", "missing", "é1"], Cancel));
        Assert.Equal((0, 0), (await stock.SetManyAsync([], Cancel), await stock.RemoveManyAsync([], Cancel)));
        Assert.Empty(await stock.GetManyAsync([], Cancel));
        Assert.Equal(298, await stock.CountAsync(Cancel));
    }

    [Fact]
    public async Task An_asynchronous_update_runs_again_after_a_conflict()
    {
        var sum = await Store.UpdateAsync<int>(
            "n",
            async old =>
            {
                await Store.TryAddAsync("n", 10, cancellationToken: Cancel);
                return old + 1;
            },
            cancellationToken: Cancel
        );
        Assert.Equal((11, 11), (sum, await Store.GetAsync<int>("n", Cancel)));

        await Store.UpdateAsync<int>("n", static _ => Task.FromResult(ObjectChange.Delete<int>()), cancellationToken: Cancel);
        Assert.False(await Store.ExistsAsync("n", Cancel));
    }

    [Fact]
    public async Task An_asynchronous_update_of_an_untyped_object_stores_its_result()
    {
        await Store.UpdateAsync<object>("k", static async _ => await Task.FromResult(7), cancellationToken: Cancel);
        Assert.Equal("7", await Store.GetStringAsync("k", Cancel));
    }

    [Fact]
    public async Task Calls_that_fit_a_newer_overload_too_keep_their_meaning()
    {
#pragma warning disable xUnit1051 // the untyped default is what is tested
        await Store.IncrementAsync("n", 1, default);
#pragma warning restore xUnit1051
        Assert.Equal(Timeout.InfiniteTimeSpan, await Store.GetTimeToLiveAsync("n", Cancel));
        Assert.Null(await Store.UpdateAsync<Item?>("k", static _ => null, cancellationToken: Cancel));
    }

    private async Task<double> HoursToLiveAsync(string key) => Math.Round((await Store.GetTimeToLiveAsync(key, Cancel))!.Value.TotalHours);
}
