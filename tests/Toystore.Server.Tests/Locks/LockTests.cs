using System.Runtime.CompilerServices;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Locks;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Locks;

/// <summary>Locks on a store in memory, whose time and faults the test decides.</summary>
public sealed class LockTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly ToystoreLock _lock;

    public LockTests()
    {
        _store = new InMemoryToystore(_time);
        _lock = new ToystoreLockProvider(_store).CreateLock("report");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_release_is_repeated_when_it_has_timed_out(int timeouts)
    {
        var store = new HangingStore(_store, _time);
        var provider = new ToystoreLockProvider(store, new ToystoreLockOptions { Lease = TimeSpan.FromHours(1) });
        var handle = await provider.CreateLock("report").AcquireAsync(cancellationToken: Cancel);
        store.Hangs = true;
        var releasing = handle.DisposeAsync().AsTask();
        await AdvanceUntilAsync(() => Task.FromResult(store.HungCalls >= timeouts));
        Assert.Equal(timeouts > 2, releasing.IsCompleted);
        store.Hangs = false;
        await AdvanceUntilAsync(async () => await _lock.TryAcquireAsync(cancellationToken: Cancel) is not null);
        Assert.InRange(_time.GetUtcNow() - _time.Start, TimeSpan.Zero, TimeSpan.FromMinutes(30));

        Task AdvanceUntilAsync(Func<Task<bool>> holds) => RedisServer.UntilAsync("the lock reacts", async () =>
            {
                var isDone = await holds();
                _time.Advance(TimeSpan.FromSeconds(isDone ? 0 : 1));
                return isDone;
            });
    }

    [Fact]
    public async Task The_lock_of_a_dead_holder_ends_after_its_own_lease_when_the_clock_has_stepped_back()
    {
        var time = new SteppingClock { Ahead = TimeSpan.FromDays(1) };
        var store = new InMemoryToystore(time);
        var link = new HangingStore(store, time);
        var provider = new ToystoreLockProvider(link, new ToystoreLockOptions { Lease = TimeSpan.FromHours(1) });
        await provider.CreateLock("report").AcquireAsync(cancellationToken: Cancel);
        link.Hangs = true;
        time.Ahead = TimeSpan.Zero;

        var other = new ToystoreLockProvider(store).CreateLock("report");
        Assert.Null(await other.TryAcquireAsync(cancellationToken: Cancel));
        time.Advance(TimeSpan.FromMinutes(59));
        Assert.Null(await other.TryAcquireAsync(cancellationToken: Cancel));
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.NotNull(await other.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_lock_has_one_holder_for_many_leases_and_the_next_gets_a_higher_token()
    {
        var first = await _lock.AcquireAsync(cancellationToken: Cancel);
        Pass(seconds: 300);
        Assert.False(first.HandleLostToken.IsCancellationRequested);
        Assert.Null(await _lock.TryAcquireAsync(cancellationToken: Cancel));
        Assert.Throws<TimeoutException>(() => _lock.Acquire(TimeSpan.Zero, Cancel));

        var waiting = _lock.AcquireAsync(cancellationToken: Cancel);
        await first.DisposeAsync();
        await first.DisposeAsync();
        Pass(seconds: 1);
        using var second = await waiting;
        Assert.True(second.FencingToken > first.FencingToken);
        Assert.Throws<ObjectDisposedException>(() => first.HandleLostToken);
    }

    [Fact]
    public async Task Tokens_grow_beside_clients_that_only_increment_and_after_the_counter_is_set_back_or_lost()
    {
        List<long> tokens = [await DrawAsync()];
        var counter = await _store.KeysAsync("lock:", Cancel).SingleAsync(Cancel);
        tokens.AddRange(await _store.IncrementAsync(counter, cancellationToken: Cancel), await DrawAsync(), await DrawAsync());
        Pass(seconds: 1);
        await _store.SetAsync(counter, "7", cancellationToken: Cancel);
        tokens.AddRange(await DrawAsync(), await _store.IncrementAsync(counter, cancellationToken: Cancel));
        Pass(seconds: 1);
        await _store.RemoveAsync(counter, Cancel);
        tokens.Add(await DrawAsync());
        Assert.Equal(tokens.Distinct().Order(), tokens);

        async Task<long> DrawAsync()
        {
            await using var held = await _lock.AcquireAsync(cancellationToken: Cancel);
            return held.FencingToken;
        }
    }

    [Fact]
    public async Task A_holder_outlasts_a_short_outage_and_is_told_of_a_long_one_before_its_lease_ends()
    {
        var first = await _lock.AcquireAsync(cancellationToken: Cancel);
        var lost = first.HandleLostToken;
        Outage(seconds: 22);
        Pass(seconds: 1);
        Assert.False(lost.IsCancellationRequested);

        Outage(seconds: 24);
        Assert.True(lost.IsCancellationRequested);
        Assert.Null(await _lock.TryAcquireAsync(cancellationToken: Cancel));
        Pass(seconds: 7);
        await using var second = await _lock.TryAcquireAsync(cancellationToken: Cancel);
        await first.DisposeAsync();
        Assert.NotNull(second);
        Assert.Null(await _lock.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_holder_whose_key_was_deleted_is_told_at_its_next_renewal()
    {
        await using var held = await _lock.AcquireAsync(cancellationToken: Cancel);
        await _store.RemoveAsync(
            await _store
                .KeysAsync("lock:", Cancel)
                .SingleAsync(static key => $"{key}".EndsWith(":report", StringComparison.Ordinal), Cancel),
            Cancel
        );
        Pass(seconds: 10);
        Assert.True(held.HandleLostToken.IsCancellationRequested);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Lost_answers_do_not_make_a_caller_wait_for_its_own_lease(int answers)
    {
        _store.AnswerUnknown(answers);
        var waiting = _lock.AcquireAsync(cancellationToken: Cancel).AsTask();
        for (var began = _time.GetUtcNow(); !waiting.IsCompleted; await Task.Yield())
        {
            _time.Advance(TimeSpan.FromTicks(100));
            Assert.InRange(_time.GetUtcNow() - began, TimeSpan.Zero, TimeSpan.FromSeconds(20));
        }

        await (await waiting).DisposeAsync();
        Assert.NotNull(await _lock.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_caller_that_gives_up_after_a_lost_answer_leaves_the_lock_free()
    {
        _store.AnswerUnknown();
        var failure = await Assert.ThrowsAsync<ToystoreException>(() => _lock.TryAcquireAsync(cancellationToken: Cancel).AsTask());
        Assert.Equal(ToystoreError.Unavailable, failure.Reason);
        Assert.EndsWith(":report", $"{failure.Key}", StringComparison.Ordinal);
        Assert.NotNull(await _lock.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_caller_that_is_paused_before_it_draws_its_token_gets_no_handle_with_it()
    {
        ToystoreLockHandle? other = null;
        var paused = new BeforeCommand(_store, "EVAL", async () =>
        {
            Pass(seconds: 31);
            other = await _lock.AcquireAsync(cancellationToken: Cancel);
        });
        Assert.Null(await new ToystoreLockProvider(paused).CreateLock("report").TryAcquireAsync(cancellationToken: Cancel));
        Assert.NotNull(other);
        Assert.Null(await _lock.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_renewal_that_hangs_is_followed_by_another()
    {
        var sets = 0;
        var never = new TaskCompletionSource();
        var hanging = new BeforeCommand(_store, "SET", () => ++sets == 3 ? never.Task : Task.CompletedTask);
        await using var held = await new ToystoreLockProvider(hanging).CreateLock("report").AcquireAsync(cancellationToken: Cancel);
        Pass(seconds: 60);
        Assert.False(held.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_lock_whose_lease_is_nearly_over_when_the_answer_comes_is_not_handed_out()
    {
        var sets = 0;
        var slow = new BeforeCommand(_store, "SET", () =>
        {
            Pass(seconds: ++sets == 2 ? 25 : 0);
            return Task.CompletedTask;
        });
        await Assert.ThrowsAsync<ToystoreException>(() =>
            new ToystoreLockProvider(slow).CreateLock("report").TryAcquireAsync(cancellationToken: Cancel).AsTask()
        );
    }

    [Fact]
    public async Task The_provider_is_a_service_and_refuses_bad_input()
    {
        await using var services = new ServiceCollection()
            .AddSingleton<IToystore>(_store)
            .AddToystoreLocks(static options => options.Prefix = "l/")
            .BuildServiceProvider();
        var locks = services.GetRequiredService<IDistributedLockProvider>();
        await using var held = await locks.AcquireLockAsync("a{b}", cancellationToken: Cancel);
        Assert.Null(locks.TryAcquireLock("a{b}", cancellationToken: Cancel));
        Assert.Equal(2, await _store.KeysAsync("l/", Cancel).CountAsync(Cancel));
        Assert.Throws<ArgumentException>(() => locks.CreateLock(""));
        Assert.Throws<ArgumentException>(() => locks.CreateLock(new string('n', 5000)));
        Assert.Throws<ArgumentException>(() => new ToystoreLockProvider(_store, new() { Lease = TimeSpan.Zero }));
    }

    [Fact]
    public async Task A_handle_that_is_garbage_collected_loses_its_lock_and_one_that_is_in_use_does_not()
    {
        var lost = AcquireAndForget();
        GC.Collect();
        Pass(seconds: 10);
        Assert.True(lost.IsCancellationRequested);
        Assert.Null(await _lock.TryAcquireAsync(cancellationToken: Cancel)); // work that has only the token gets time to stop

        Pass(seconds: 21);
        await using var held = await _lock.AcquireAsync(TimeSpan.Zero, Cancel);
        GC.Collect();
        Pass(seconds: 60);
        Assert.False(held.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_callback_that_throws_reaches_neither_the_timer_nor_the_other_callbacks()
    {
        await using var held = await _lock.AcquireAsync(cancellationToken: Cancel);
        var told = 0;
        held.HandleLostToken.Register(() => told++);
        held.HandleLostToken.Register(static () => throw new InvalidOperationException());
        held.HandleLostToken.Register(() => told++);
        Outage(seconds: 25);
        Assert.Equal(2, told);
    }

    [Fact]
    public async Task A_callback_may_dispose_of_its_handle()
    {
        var held = await _lock.AcquireAsync(cancellationToken: Cancel);
        held.HandleLostToken.Register(() =>
        {
            _store.IsAvailable = true;
            held.Dispose();
        });
        Outage(seconds: 25);
        Assert.NotNull(await _lock.TryAcquireAsync(cancellationToken: Cancel));
    }

    [Fact]
    public void An_invalid_timeout_fails_the_call_and_a_cancelled_token_cancels_its_task()
    {
        IDistributedLock shared = _lock;
        var negative = TimeSpan.FromSeconds(-2);
        var cancelled = new CancellationToken(canceled: true);
        Assert.Throws<ArgumentOutOfRangeException>(() => shared.AcquireAsync(negative, Cancel).AsTask().Status);
        Assert.Throws<ArgumentOutOfRangeException>(() => shared.TryAcquireAsync(negative, Cancel).AsTask().Status);
        Assert.True(shared.AcquireAsync(null, cancelled).AsTask().IsCanceled);
        Assert.True(shared.TryAcquireAsync(TimeSpan.Zero, cancelled).AsTask().IsCanceled);
    }

    [Theory]
    [InlineData(-TimeSpan.TicksPerMillisecond)]
    [InlineData(long.MaxValue)]
    public async Task A_caller_with_an_endless_timeout_waits_for_the_holder(long ticks)
    {
        var first = await _lock.AcquireAsync(cancellationToken: Cancel);
        var waiting = _lock.TryAcquireAsync(TimeSpan.FromTicks(ticks), Cancel).AsTask();
        await first.DisposeAsync();
        Pass(seconds: 1);
        await using var second = await waiting;
        Assert.NotNull(second);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private CancellationToken AcquireAndForget() => _lock.Acquire(cancellationToken: Cancel).HandleLostToken;

    private void Outage(int seconds)
    {
        _store.IsAvailable = false;
        Pass(seconds);
        _store.IsAvailable = true;
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private sealed class BeforeCommand(IToystore inner, string name, Func<Task> before) : DelegatingToystore(inner)
    {
        public override async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
        {
            if (command.Name == name)
            {
                await before();
            }

            return await base.ExecuteAsync(command, cancellationToken);
        }

        public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
        {
            if (request.Commands[0].Name == name)
            {
                await before();
            }

            return await base.RunAsync(request, cancellationToken);
        }
    }
}
