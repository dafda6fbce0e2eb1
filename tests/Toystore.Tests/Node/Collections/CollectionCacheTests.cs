using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Commands;
using Toystore.Node.Collections;

namespace Toystore.Tests.Node.Collections;

public sealed class CollectionCacheTests : IAsyncDisposable
{
    private const int Megabyte = 1_000_000;

    private readonly CollectionCache _cache = new(
        5 * Megabyte,
        heap: null,
        new(NullLogger.Instance, TimeProvider.System),
        TimeProvider.System
    );

    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    [Fact]
    public void Loads_go_on_side_by_side_and_evict_what_is_not_being_loaded()
    {
        var idle = Loading("idle");
        var first = Loading("first");
        var second = Loading("second");
        Assert.True(GrowAsync(idle, 2 * Megabyte).IsCompleted);
        End(idle);
        Assert.True(GrowAsync(first, 2 * Megabyte).IsCompleted && GrowAsync(second, 2 * Megabyte).IsCompleted);
        Assert.Null(_cache.Find("idle"));
    }

    [Fact]
    public async Task Beyond_the_bound_large_loads_go_on_in_their_order_and_small_ones_at_once()
    {
        var first = Loading("first");
        var second = Loading("second");
        var third = Loading("third");
        await GrowAsync(first, Megabyte);
        var secondGrows = GrowAsync(second, 5 * Megabyte);
        var thirdGrows = GrowAsync(third, Megabyte);
        Assert.True(GrowAsync(first, Megabyte).IsCompleted && GrowAsync(Loading("small"), 1000).IsCompleted);
        Assert.False(secondGrows.IsCompleted);

        End(first);
        await secondGrows;
        Assert.False(thirdGrows.IsCompleted);
        End(second);
        await thirdGrows;
    }

    [Theory]
    [InlineData(4096, false, true)]
    [InlineData(4097, false, false)]
    [InlineData(4097, true, true)]
    public void More_than_4096_arrivals_evict_a_collection_unless_it_is_being_loaded(int arrivals, bool isLoading, bool stays)
    {
        var cached = Loading("queue");
        if (!isLoading)
        {
            End(cached);
        }

        for (var name = 0; name < arrivals; name++)
        {
            _cache.NoteArrival(cached.Records.KeyOf(Element.Of(BitConverter.GetBytes(name), default)));
        }

        Assert.Equal(stays, _cache.Find("queue") is not null);
    }

    private CachedCollection Loading(string key)
    {
        var cached = new CachedCollection(key, [1], new Collection(KeyType.Hash), since: 0) { Loading = new TaskCompletionSource().Task };
        _cache.Add(cached);
        return cached;
    }

    private Task GrowAsync(CachedCollection cached, int bytes)
    {
        cached.Collection.Put([(byte)cached.Collection.Count], new byte[bytes]);
        return _cache.UntilRoomAsync(cached).AsTask();
    }

    private void End(CachedCollection cached)
    {
        cached.Loading = Task.CompletedTask;
        _cache.NoteLoaded(cached);
    }
}
