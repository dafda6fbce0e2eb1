using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Tests.Caching;

/// <summary>One instance reads the entries that another has stored with <see cref="HybridCache"/>.</summary>
public sealed class WholeObjectsTests
{
    private readonly InMemoryToystore _store = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_entry_with_a_renamed_member_is_a_miss() =>
        Assert.Equal(new Refund(7), await StoreAndReadAsync(new { Amount = 5 }, new Refund(7)));

    [Fact]
    public async Task An_entry_with_a_removed_member_is_a_hit() =>
        Assert.Equal(new Refund(5), await StoreAndReadAsync(new { Total = 5, Note = "" }, new Refund(7)));

    [Fact]
    public async Task Private_setters_and_tuples_come_back()
    {
        Assert.Equal(100, (await StoreAndReadAsync(new Account().Deposit(100), new Account())).Balance);
        Assert.Equal((1, "a"), await StoreAndReadAsync((1, "a"), (2, "b")));
    }

    private async Task<T> StoreAndReadAsync<TStored, T>(TStored stored, T fresh)
    {
        await using var writer = Instance();
        await writer.GetRequiredService<HybridCache>().SetAsync("k", stored, cancellationToken: Cancel);
        Assert.NotNull(await writer.GetRequiredService<IDistributedCache>().GetAsync("k", Cancel));
        await using var reader = Instance();
        return await reader
            .GetRequiredService<HybridCache>()
            .GetOrCreateAsync("k", _ => ValueTask.FromResult(fresh), cancellationToken: Cancel);
    }

    private ServiceProvider Instance() =>
        new ServiceCollection().AddSingleton<IToystore>(_store).AddToystoreHybridCache().Services.BuildServiceProvider();

    private sealed record Refund(int Total);

    private sealed class Account
    {
        public int Balance { get; private set; }

        public Account Deposit(int amount)
        {
            Balance += amount;
            return this;
        }
    }
}
