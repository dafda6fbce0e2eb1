using Toystore.Server;

#pragma warning disable xUnit1051 // what waits here ends when the clock of the test says so

namespace Toystore.Tests.Server;

public sealed class ValueMemoryTests
{
    private const long Mebibyte = 1 << 20;

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_waiter_gets_the_memory_that_is_released_next()
    {
        var room = new ValueMemory(10 * Mebibyte, _time);
        var first = await room.TakeAsync(6 * Mebibyte);
        var second = room.TakeAsync(6 * Mebibyte).AsTask();
        var third = room.TakeAsync(Mebibyte).AsTask();
        Assert.True(first.IsThere);
        Assert.Equal((false, false), (second.IsCompleted, third.IsCompleted)); // first come, first served
        first.Dispose();
        Assert.Equal((true, true), ((await second).IsThere, (await third).IsThere));
    }

    [Fact]
    public async Task A_waiter_that_times_out_is_refused_and_holds_nothing()
    {
        var room = new ValueMemory(10 * Mebibyte, _time);
        using (await room.TakeAsync(6 * Mebibyte))
        {
            var late = room.TakeAsync(6 * Mebibyte).AsTask();
            _time.Advance(TimeSpan.FromSeconds(11));
            Assert.False((await late).IsThere);
        }

        Assert.True((await room.TakeAsync(10 * Mebibyte)).IsThere);
    }

    [Fact]
    public async Task A_cancelled_waiter_unblocks_those_behind_it()
    {
        var room = new ValueMemory(10 * Mebibyte, _time);
        using var first = await room.TakeAsync(6 * Mebibyte);
        var second = room.TakeAsync(6 * Mebibyte, TimeSpan.FromSeconds(1)).AsTask();
        var third = room.TakeAsync(4 * Mebibyte).AsTask();
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((false, true), ((await second).IsThere, (await third.WaitAsync(TimeSpan.FromSeconds(30))).IsThere));
    }

    [Fact]
    public async Task A_single_value_always_fits_and_may_take_all_memory()
    {
        var room = new ValueMemory(Mebibyte, _time);
        Assert.True((await room.TakeAsync(16 * Mebibyte)).IsThere);
        Assert.False(room.TakeAsync(Mebibyte / 2).AsTask().IsCompleted);
    }

    [Fact]
    public async Task Small_values_are_not_counted()
    {
        var room = new ValueMemory(Mebibyte, _time);
        using var all = await room.TakeAsync(Mebibyte);
        Assert.True((await room.TakeAsync(64 * 1024)).IsThere);
    }

    [Fact]
    public async Task A_value_that_was_read_and_finds_no_room_is_let_go_of_and_read_again()
    {
        var store = new ScriptedToystore();
        await store.PutAsync("k", new Value(new byte[Mebibyte]));
        var room = new ValueMemory(2 * Mebibyte, _time);
        var others = await room.TakeAsync(2 * Mebibyte);
        var reading = room.ReadAsync(store, "k", null, CancellationToken.None).AsTask();
        Assert.Equal((2, false), (store.Calls, reading.IsCompleted));
        others.Dispose();
        var (outcome, place) = await reading;
        Assert.Equal((3, true), (store.Calls, place.IsThere));
        Assert.Equal(Mebibyte, Assert.IsType<ReadOutcome.Found>(outcome).Values[0].Bytes.Length);
        var next = room.TakeAsync(2 * Mebibyte).AsTask();
        Assert.False(next.IsCompleted); // the client has not got it yet
        place.Dispose();
        Assert.True((await next).IsThere);
    }

    [Fact]
    public async Task A_read_that_finds_no_room_in_time_is_refused_as_overloaded()
    {
        var store = new ScriptedToystore();
        await store.PutAsync("k", new Value(new byte[Mebibyte]));
        var room = new ValueMemory(Mebibyte, _time);
        using var others = await room.TakeAsync(Mebibyte);
        var reading = room.ReadAsync(store, "k", null, CancellationToken.None).AsTask();
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.IsType<ReadOutcome.Overloaded>((await reading).Outcome);
    }

    [Fact]
    public async Task Waiting_for_room_is_a_part_of_the_time_that_a_read_may_take()
    {
        var store = new ScriptedToystore();
        await store.PutAsync("k", new Value(new byte[Mebibyte]));
        var room = new ValueMemory(Mebibyte, _time);
        var others = await room.TakeAsync(Mebibyte);
        var hasty = room.ReadAsync(store, "k", For(0.5), CancellationToken.None).AsTask();
        var patient = room.ReadAsync(store, "k", For(2), CancellationToken.None).AsTask();
        _time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.IsType<ReadOutcome.Overloaded>((await hasty).Outcome);
        others.Dispose();
        Assert.IsType<ReadOutcome.Found>((await patient).Outcome);
        Assert.Equal(TimeSpan.FromSeconds(1.5), store.LastRead!.Timeout);

        static ReadOptions For(double seconds) => new() { Timeout = TimeSpan.FromSeconds(seconds) };
    }
}
