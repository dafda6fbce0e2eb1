using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>Data protection: keys are rotated, and a server that starts later reads what was protected with any of them.</summary>
internal sealed class DataProtectionScenario(Setting setting) : Scenario(setting)
{
    // Each server that starts parses all keys, so the ring must stay small.
    private const int RoundsPerKey = 3;

    private readonly List<Guid> _keys = [];
    private readonly List<string> _secrets = [];
    private IConnectionMultiplexer _one = null!;
    private IConnectionMultiplexer _other = null!;

    public override async Task StartAsync()
    {
        _one = await ConnectAsync();
        _other = await ConnectAsync();
    }

    public override async Task RoundAsync(int round)
    {
        if (round % RoundsPerKey == 0)
        {
            var now = DateTimeOffset.UtcNow;
            _keys.Add(await OnNewServerAsync(_one, server => KeysOf(server).CreateNewKey(now, now.AddDays(90)).KeyId));
        }

        _secrets.Add(await OnNewServerAsync(_one, server => server.GetDataProtector("test").Protect($"secret {round}")));
        Assert.Equal($"secret {round}", await OnNewServerAsync(_other, server => server.GetDataProtector("test").Unprotect(_secrets[^1])));
    }

    public override async Task CheckAsync(int rounds)
    {
        var stored = await OnNewServerAsync(_other, server => KeysOf(server).GetAllKeys().Select(key => key.KeyId).ToList());
        Assert.Equal(_keys, stored.Where(_keys.Contains)); // a call that failed may have stored a key as well
        Assert.Equal(
            Enumerable.Range(0, rounds).Select(round => $"secret {round}"),
            await OnNewServerAsync(_other, server => _secrets.ConvertAll(server.GetDataProtector("test").Unprotect))
        );
    }

    private static IKeyManager KeysOf(IServiceProvider server) => server.GetRequiredService<IKeyManager>();

    private Task<T> OnNewServerAsync<T>(IConnectionMultiplexer redis, Func<IServiceProvider, T> use) =>
        Retries.CallAsync(() =>
            BlockingAsync(() =>
            {
                var services = new ServiceCollection();
                services.AddDataProtection().SetApplicationName("shop").PersistKeysToStackExchangeRedis(redis, Prefix);
                using var server = services.BuildServiceProvider();
                return use(server);
            })
        );
}
