using System.Runtime.CompilerServices;
using Toystore.Tasks;

namespace Toystore.Tests.Abstractions;

public sealed class PooledBuilderTests
{
    private static readonly AsyncLocal<int> Ambient = new();

    [Fact]
    public async Task Results_and_exceptions_come_through_before_and_after_the_first_wait()
    {
        Assert.Equal(1, await ResultAsync(1, waits: 0));
        Assert.Equal(2, await ResultAsync(2, waits: 3));
        await DoneAsync(0);
        await DoneAsync(2);
        Assert.Equal("0", (await Assert.ThrowsAsync<InvalidOperationException>(async () => await ThrowAsync(0))).Message);
        Assert.Equal("2", (await Assert.ThrowsAsync<InvalidOperationException>(async () => await ThrowAsync(2))).Message);
    }

    [Fact]
    public async Task Async_locals_stay_with_their_call() =>
        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(async i =>
                {
                    Ambient.Value = i;
                    for (var round = 0; round < 50; round++)
                    {
                        Assert.Equal(i, await AmbientAsync());
                        Assert.Equal(i, Ambient.Value);
                    }
                })
        );

    // Boxes go from one thread to the other all the time: a result of somebody else's, or one that comes twice, would show.
    [Fact]
    public async Task Concurrent_calls_each_get_their_own_result()
    {
        var sums = await Task.WhenAll(
            Enumerable
                .Range(0, 64)
                .Select(worker =>
                    Task.Run(async () =>
                    {
                        var sum = 0L;
                        for (var i = 0; i < 3000; i++)
                        {
                            sum += await OuterAsync((worker * 3000) + i);
                        }

                        return sum;
                    })
                )
        );
        Assert.Equal(Enumerable.Range(0, 64 * 3000).Sum(i => (long)i), sums.Sum());
    }

    [Fact]
    public async Task A_result_can_be_awaited_late_or_on_another_thread()
    {
        var pending = ResultAsync(7, waits: 1);
        await Task.Delay(20, TestContext.Current.CancellationToken);
        Assert.Equal(7, await pending);
        var tasks = Enumerable.Range(0, 100).Select(i => ResultAsync(i, waits: 2).AsTask()).ToList();
        Assert.Equal(Enumerable.Range(0, 100), await Task.WhenAll(tasks));
    }

    // Its box would go to somebody else while the method still runs.
    [Fact]
    public async Task Reading_a_result_too_early_or_twice_throws_and_affects_no_other_call()
    {
        var go = new TaskCompletionSource();
        var early = WaitAsync(go.Task);
        Assert.Throws<InvalidOperationException>(() => early.GetAwaiter().GetResult());
        Assert.Equal(2, await ResultAsync(2, waits: 1));
        go.SetResult();
        Assert.Equal(1, await early);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await early);
        Assert.Equal(3, await ResultAsync(3, waits: 1));
    }

    [Fact]
    public async Task An_unawaited_call_runs_to_completion()
    {
        var ended = new CountdownEvent(1000);
        for (var i = 0; i < 1000; i++)
        {
            _ = RunAsync(ended);
        }

        await Task.Run(() => Assert.True(ended.Wait(TimeSpan.FromMinutes(1))), TestContext.Current.CancellationToken);
    }

    // A thread keeps 256 boxes of a method, and all threads share 256 more.
    [Theory]
    [InlineData(512, false)]
    [InlineData(513, true)]
    public void Calls_that_wait_at_the_same_time_reuse_a_bounded_number_of_boxes(int calls, bool allocates)
    {
        var gate = new Gate();
        var pending = new List<ValueTask>(calls);
        var allocated = 0L;
        for (var round = 0; round < 3; round++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            while (pending.Count < calls)
            {
#pragma warning disable CA2012 // each is asked for its result once, when it has ended
                pending.Add(PassAsync(gate));
#pragma warning restore CA2012
            }

            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            gate.Open();
            pending.ForEach(static call => call.GetAwaiter().GetResult());
            pending.Clear();
        }

        Assert.Equal(allocates, allocated > 0);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private static async ValueTask PassAsync(Gate gate) => await gate;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> ResultAsync(int result, int waits)
    {
        for (; waits > 0; waits--)
        {
            await Task.Yield();
        }

        return result;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> WaitAsync(Task until)
    {
        await until;
        return 1;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private static async ValueTask DoneAsync(int waits) => await ResultAsync(0, waits);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> ThrowAsync(int waits)
    {
        await ResultAsync(0, waits);
        throw new InvalidOperationException($"{waits}");
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> AmbientAsync()
    {
        await Task.Yield();
        var seen = Ambient.Value;
        Ambient.Value = -1; // is its own matter
        await Task.Yield();
        return Ambient.Value == -1 ? seen : -2;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> OuterAsync(int value)
    {
        var inner = await ResultAsync(value, value % 3);
        return await ResultAsync(inner, (value + 1) % 2);
    }

    private static async Unawaited RunAsync(CountdownEvent ended)
    {
        await Task.Yield();
        await ResultAsync(1, 1);
        ended.Signal();
    }

    // Resumes all who await it on the thread that opens it.
    private sealed class Gate : INotifyCompletion
    {
        private readonly List<Action> _waiting = [];

        public bool IsCompleted { get; private set; }

        public Gate GetAwaiter() => this;

        public void OnCompleted(Action continuation) => _waiting.Add(continuation);

        public void GetResult() => Assert.True(IsCompleted);

        public void Open()
        {
            IsCompleted = true;
            _waiting.ForEach(static resume => resume());
            _waiting.Clear();
            IsCompleted = false;
        }
    }
}
