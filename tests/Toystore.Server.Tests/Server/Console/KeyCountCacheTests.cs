using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Healing;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The numbers of keys that the console shows, and what they cost.</summary>
public sealed class KeyCountCacheTests
{
    private readonly CountedStore _store = new();
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("+@all ~*", 7L, 7L)]
    [InlineData("+@all ~* db=1", 0L, 7L)]
    [InlineData("+@all ~a* db=0", null, 0L)]
    [InlineData("+@all", null, null)]
    [InlineData("+@all -scan ~*", null, null)]
    public async Task A_user_gets_no_count_that_includes_hidden_keys(string rules, long? first, long? second)
    {
        var permit = Permit.Of(new User("u", 0).With(rules.Split(' ')), static _ => null);
        var counts = await new KeyCountCache(_store, _time).CountAsync(permit, TimeSpan.Zero, Cancel);
        Assert.Equal([first, second], counts[..2]);
    }

    [Fact]
    public async Task All_pages_share_one_count_for_each_interval()
    {
        var cache = new KeyCountCache(_store, _time);
        await Task.WhenAll(CountAsync(), CountAsync());
        await CountAsync();
        Assert.Equal(1, _store.Calls);
        _time.Advance(KeyCountCache.Interval);
        await CountAsync();
        Assert.Equal(2, _store.Calls);

        Task CountAsync() => cache.CountAsync(Permit.Everything, KeyCountCache.Interval, Cancel);
    }

    private sealed class CountedStore() : DelegatingToystore(new InMemoryToystore())
    {
        public int Calls { get; private set; }

        public override ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
        {
            Assert.True(options is { Counts: true, Limit: 1 });
            Calls++;
            var counts = Enumerable.Range(0, Databases.Count).Select(static database => new DatabaseCount(database, 7, 0, 0));
            return new(new ListOutcome.Page([], null) { Counts = new KeyCounts([.. counts], HasExpiries: true) });
        }
    }
}
