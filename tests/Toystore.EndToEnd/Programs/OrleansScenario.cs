using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Storage;
using StackExchange.Redis;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Programs;

/// <summary>Orleans: two silos keep their membership, the state of grains, reminders and the grain directory in the cluster.</summary>
internal sealed class OrleansScenario(Setting setting) : Scenario(setting)
{
    private const int Accounts = 3;

    private readonly ConcurrentBag<string> _reminded = [];
    private readonly List<IHost> _silos = [];

    public override async Task StartAsync()
    {
        _silos.Add(await StartSiloAsync());
        _silos.Add(await StartSiloAsync());
        await UntilBothAreActiveAsync();
    }

    public override async Task RoundAsync(int round)
    {
        await BookAsync(round);
        Assert.Equal(EntriesOf(round % Accounts, round + 1), await Retries.CallAsync(Account(round, silo: 1).EntriesAsync));
        await Retries.CallAsync(() => Account(round, silo: 1).RemindAsync($"bill {round}", TimeSpan.FromDays(1)));
    }

    public override async Task CheckAsync(int rounds)
    {
        await UntilBothAreActiveAsync();
        await Retries.CallAsync(() => Account(0, silo: 0).RemindAsync("soon", TimeSpan.FromSeconds(1)));
        await Retries.UntilAsync("a reminder has come", () => Task.FromResult(_reminded.Contains("soon")));
        await Retries.CallAsync(() => Account(0, silo: 1).ForgetAsync("soon"));
        for (var account = 0; account < Accounts; account++)
        {
            var grain = Account(account, silo: 0);
            await Retries.CallAsync(() => grain.BookAsync(account)); // books nothing new, and ends the activation
            Assert.Equal(EntriesOf(account, rounds), await Retries.CallAsync(grain.EntriesAsync));
            Assert.Equal(
                EntriesOf(account, rounds).Select(round => $"bill {round}").Order(),
                (await Retries.CallAsync(grain.RemindersAsync)).Order()
            );
        }
    }

    private static IEnumerable<int> EntriesOf(int account, int rounds) =>
        Enumerable.Range(0, rounds).Where(round => round % Accounts == account);

    private IAccountGrain Account(int round, int silo) =>
        _silos[silo].Services.GetRequiredService<IGrainFactory>().GetGrain<IAccountGrain>(round % Accounts);

    // A write whose outcome is unknown may take effect after the next activation has read the state. That activation's write then has a
    // stale ETag. No other conflict is tolerated, since a write that ran twice would cause one too.
    private async Task BookAsync(int round)
    {
        var attempts = 0;
        try
        {
            await Retries.CallAsync(() =>
            {
                attempts++;
                return Account(round, silo: 0).BookAsync(round);
            });
        }
        catch (InconsistentStateException) when (attempts > 1)
        {
            // The round goes on to check that the earlier attempt has stored the entry.
        }
    }

    private async Task UntilBothAreActiveAsync()
    {
        foreach (var silo in _silos)
        {
            var table = await Retries.CallAsync(() => silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(Cancel));
            Assert.Equal([SiloStatus.Active, SiloStatus.Active], table.Members.Select(member => member.Item1.Status));
            var view = silo.Services.GetRequiredService<IClusterMembershipService>();
            await Polling.UntilAsync(
                "a silo knows that both are active",
                () => view.CurrentSnapshot.Members.Values.Count(member => member.Status == SiloStatus.Active) == 2,
                Cancel
            );
        }
    }

    private async Task<IHost> StartSiloAsync()
    {
        var configuration = NextConfiguration();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_reminded);
        builder.UseOrleans(silo =>
            silo.Configure<ClusterOptions>(cluster =>
                {
                    cluster.ClusterId = Prefix;
                    cluster.ServiceId = Prefix;
                })
                .Configure<ClusterMembershipOptions>(membership => membership.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(2))
                .ConfigureEndpoints(IPAddress.Loopback, FreePorts.Take(1)[0], gatewayPort: 0)
                .UseRedisClustering(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(configuration))
                .AddRedisGrainStorageAsDefault(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(configuration))
                .UseRedisReminderService(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(configuration))
                .UseRedisGrainDirectoryAsDefault(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(configuration))
        );
        var host = builder.Build();
        AtEnd(host.Dispose);
        await host.StartAsync(Cancel);
        AtEnd(async ValueTask () => await host.StopAsync());
        return host;
    }
}
