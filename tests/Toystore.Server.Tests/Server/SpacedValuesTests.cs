using Toystore.Server;

#pragma warning disable xUnit1051 // what waits here ends when the clock of the test says so

namespace Toystore.Tests.Server;

public sealed class SpacedValuesTests
{
    private static readonly Value Large = new(new byte[20 << 20]);
    private static readonly Value Small = new(new byte[1]);

    [Fact]
    public async Task A_large_value_waits_until_another_one_is_written_and_small_ones_do_not()
    {
        var gate = new TaskCompletionSource();
        var store = new ScriptedToystore { Gate = gate.Task };
        var writes = new SpacedValues(store, new FakeTimeProvider());
        var large = new[] { writes.PutAsync("a", Large).AsTask(), writes.PutAsync("b", Large).AsTask() };
        var small = writes.PutAsync("c", Small).AsTask();
        Assert.Equal(2, store.Calls); // the first and the small one
        gate.SetResult();
        Assert.All(await Task.WhenAll([.. large, small]), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
        Assert.Equal(3, store.Calls);
    }

    [Fact]
    public async Task A_large_value_whose_turn_does_not_come_is_not_written()
    {
        var time = new FakeTimeProvider();
        var store = new ScriptedToystore { Gate = new TaskCompletionSource().Task };
        var writes = new SpacedValues(store, time);
        _ = writes.PutAsync("a", Large).AsTask();
        var late = writes.PutAsync("b", Large).AsTask();
        time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal((NotDoneReason.Overloaded, 1), (Assert.IsType<WriteOutcome.NotDone>(await late).Reason, store.Calls));
    }

    [Fact]
    public async Task Reads_of_keys_that_are_known_to_be_large_take_turns()
    {
        var gate = new TaskCompletionSource();
        var store = new ScriptedToystore { Gate = gate.Task };
        var reads = new SpacedValues(store, new FakeTimeProvider(), key => key == "small" ? 0 : 20 << 20);
        var all = new[] { reads.GetAsync("a").AsTask(), reads.GetAsync("b").AsTask(), reads.GetAsync("small").AsTask() };
        Assert.Equal(2, store.Calls); // the first and the small one
        gate.SetResult();
        Assert.All(await Task.WhenAll(all), outcome => Assert.IsType<ReadOutcome.NotFound>(outcome));
        Assert.Equal(3, store.Calls);
    }

    [Fact]
    public async Task A_read_that_has_waited_for_room_takes_no_further_turn()
    {
        var gate = new TaskCompletionSource();
        var store = new ScriptedToystore { Gate = gate.Task };
        var reads = new SpacedValues(store, new FakeTimeProvider(), static _ => 20 << 20);
        var all = new[]
        {
            reads.GetAsync("a").AsTask(),
            reads.GetAsync("b").AsTask(),
            reads.GetAsync("c", new ReadOptions { HasRoom = true }).AsTask(),
        };
        Assert.Equal(2, store.Calls); // the first and the last one
        gate.SetResult();
        Assert.All(await Task.WhenAll(all), outcome => Assert.IsType<ReadOutcome.NotFound>(outcome));
    }

    [Fact]
    public async Task Waiting_for_its_turn_is_a_part_of_the_time_that_a_write_may_take()
    {
        var time = new FakeTimeProvider();
        var gate = new TaskCompletionSource();
        var store = new ScriptedToystore { Gate = gate.Task };
        var writes = new SpacedValues(store, time);
        var first = writes.PutAsync("a", Large).AsTask();
        var hasty = writes.PutAsync("b", Large, new WriteOptions { Timeout = TimeSpan.FromSeconds(0.5) }).AsTask();
        var patient = writes.PutAsync("c", Large, new WriteOptions { Timeout = TimeSpan.FromSeconds(2) }).AsTask();
        time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.IsType<WriteOutcome.NotDone>(await hasty.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken));
        gate.SetResult();
        Assert.All(await Task.WhenAll(first, patient), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
        Assert.Equal(TimeSpan.FromSeconds(1.5), store.LastWrite!.Timeout);
    }
}
