using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>SignalR: a client of one server hears what another server tells its group, and answers what a client there asks.</summary>
internal sealed class SignalRScenario(Setting setting) : Scenario(setting)
{
    private readonly ConcurrentDictionary<string, bool> _heard = [];
    private IHubContext<ChatHub> _hub = null!;
    private HubConnection _ann = null!;
    private HubConnection _bob = null!;

    public override async Task StartAsync()
    {
        var one = await ServeAsync();
        var other = await ServeAsync();
        _hub = one.Services.GetRequiredService<IHubContext<ChatHub>>();
        _ann = await EnterAsync(one);
        _bob = await EnterAsync(other);
        _bob.On<string>("said", text => _heard[text] = true);
        _bob.On<string, string>("asked", static question => $"{question} Well.");
        await _bob.InvokeAsync("Enter", "room", Cancel);
        await CheckAsync(0);
    }

    public override Task RoundAsync(int round) =>
        Retries.DeliverAsync(
            "Bob has heard the other server",
            () => _hub.Clients.Group("room").SendAsync("said", $"news {round}", Cancel),
            () => Task.FromResult(_heard.ContainsKey($"news {round}"))
        );

    // Nothing is stored. A question needs the channels of Bob's connection and of Ann's server, which no round has used.
    public override async Task CheckAsync(int rounds) =>
        Assert.Equal(
            "How are you? Well.",
            await _ann.InvokeAsync<string>("Ask", _bob.ConnectionId, "How are you?", Cancel).WaitAsync(Polling.Limit, Cancel)
        );

    private async Task<Site> ServeAsync() =>
        Keep(
            await Site.StartAsync(
                services =>
                    services
                        .AddSignalR(static hub =>
                        {
                            hub.MaximumParallelInvocationsPerClient = 2;
                            hub.EnableDetailedErrors = true;
                        })
                        .AddStackExchangeRedis(NextConfiguration(), redis =>
                            redis.Configuration.ChannelPrefix = RedisChannel.Literal(Prefix)
                        ),
                site => site.MapHub<ChatHub>("/chat")
            )
        );

    private async Task<HubConnection> EnterAsync(Site site)
    {
        var connection = Keep(new HubConnectionBuilder().WithUrl(new Uri(site.Address, "/chat")).Build());
        await connection.StartAsync(Cancel);
        return connection;
    }
}
