using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Tests.Node.Copies;

public sealed class KeyTurnsTests
{
    private static readonly StoreKey K = StoreKey.Data("k");
    private static readonly HeldContainer Some = new(Container.Empty, Unknowing: false);
    private readonly KeyTurns<HeldContainer> _turns = new();

    // Found by the simulator: a slot was dropped while one of its keys was written, and the write went with it.
    [Fact]
    public async Task A_bar_waits_for_pending_writes_and_blocks_new_ones_until_it_is_lifted()
    {
        var turn = await _turns.EnterAsync(K);
        var clear = _turns.BarAsync(key => key == K, TestContext.Current.CancellationToken);
        var later = _turns.EnterAsync(K).AsTask();
        var other = await _turns.EnterAsync(StoreKey.Data("other"));
        _turns.Leave(other, null);
        var number = _turns.Leave(turn, Some);
        Assert.False(clear.IsCompleted);
        _turns.WriteEnded(turn, number);
        await clear;
        Assert.False(later.IsCompleted);
        _turns.Lift();
        Assert.Null(_turns.Latest(await later));
    }

    [Fact]
    public async Task A_write_that_nothing_was_built_on_is_the_last()
    {
        var turn = await _turns.EnterAsync(K);
        var number = _turns.Leave(turn, Some);
        Assert.True(_turns.WriteEnded(turn, number));
        Assert.Equal(0, _turns.Count);
    }

    // Found by the simulator: both were refused by a full disk, and the answers came in the other order.
    [Fact]
    public async Task A_write_that_another_was_built_on_is_not_the_last_even_if_it_ends_last()
    {
        var turn = await _turns.EnterAsync(K);
        var first = _turns.Leave(turn, Some);
        turn = await _turns.EnterAsync(K);
        var second = _turns.Leave(turn, Some);
        _turns.WriteEnded(turn, second);
        Assert.False(_turns.WriteEnded(turn, first));
        Assert.Equal(0, _turns.Count);
    }

    [Fact]
    public async Task A_write_is_not_the_last_while_an_earlier_one_is_pending()
    {
        var first = _turns.Leave(await _turns.EnterAsync(K), Some);
        var turn = await _turns.EnterAsync(K);
        var second = _turns.Leave(turn, Some);
        var isLast = _turns.WriteEnded(turn, second, isDone: false, out _);
        turn = await _turns.EnterAsync(K);
        Assert.NotNull(_turns.Latest(turn));
        Assert.False(isLast);
        _turns.Leave(turn, null);
        _turns.WriteEnded(turn, first);
        Assert.Equal(0, _turns.Count);
    }

    [Fact]
    public async Task A_write_is_not_the_last_while_somebody_is_about_to_build_on_it()
    {
        var turn = await _turns.EnterAsync(K);
        var first = _turns.Leave(turn, Some);
        turn = await _turns.EnterAsync(K);
        Assert.False(_turns.WriteEnded(turn, first));
        _turns.Leave(turn, null);
        Assert.Equal(0, _turns.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_built_on_a_failed_one_is_reported_whichever_ends_first(bool isFailureLast)
    {
        var first = _turns.Leave(await _turns.EnterAsync(K), Some);
        var turn = await _turns.EnterAsync(K);
        var second = _turns.Leave(turn, Some);
        bool before,
            after;
        if (isFailureLast)
        {
            _turns.WriteEnded(turn, second, isDone: true, out before);
            _turns.WriteEnded(turn, first, isDone: false, out after);
        }
        else
        {
            _turns.WriteEnded(turn, first, isDone: false, out before);
            _turns.WriteEnded(turn, second, isDone: true, out after);
        }

        Assert.Equal((false, true), (before, after));
    }

    [Fact]
    public async Task A_write_is_reported_if_the_previous_one_fails_during_its_turn()
    {
        var first = _turns.Leave(await _turns.EnterAsync(K), Some);
        var turn = await _turns.EnterAsync(K);
        _turns.WriteEnded(turn, first, isDone: false, out var before);
        Assert.False(before);
        var second = _turns.Leave(turn, Some);
        _turns.WriteEnded(turn, second, isDone: true, out var after);
        Assert.True(after);
    }

    [Fact]
    public async Task A_failed_write_is_not_reported_if_nothing_was_built_on_it()
    {
        var turn = await _turns.EnterAsync(K);
        _turns.WriteEnded(turn, _turns.Leave(turn, Some), isDone: false, out var follows);
        Assert.False(follows);
        turn = await _turns.EnterAsync(K);
        _turns.WriteEnded(turn, _turns.Leave(turn, Some), isDone: true, out follows);
        Assert.False(follows);
    }

    [Fact]
    public async Task Only_one_writer_holds_the_turn_of_a_key_at_a_time()
    {
        var turn = await _turns.EnterAsync(K);
        var next = _turns.EnterAsync(K);
        Assert.False(next.IsCompleted);
        _turns.Leave(turn, null);
        _turns.Leave(await next, null);
        Assert.Equal(0, _turns.Count);
    }
}
