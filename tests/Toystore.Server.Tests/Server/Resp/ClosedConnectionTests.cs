using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Quorum;
using Toystore.Server.Resp;

namespace Toystore.Tests.Server.Resp;

/// <summary>Clients that close their connection, or only their own side of it, while a long listing is under way.</summary>
public sealed class ClosedConnectionTests
{
    private static readonly TimeSpan Noticing = TimeSpan.FromMilliseconds(300); // a server that has not noticed by then makes these tests find nothing

    // As in: printf 'KEYS *\r\n' | nc -N HOST PORT
    [Fact]
    public async Task A_half_closed_client_gets_all_keys()
    {
        var store = new PagedToystore();
        await using var server = await ServeAsync(store);
        using var client = await AskForKeysAsync(server);
        using var reader = new StreamReader(new NetworkStream(client), Encoding.ASCII);
        client.Shutdown(SocketShutdown.Send);
        await Task.Delay(Noticing, TestContext.Current.CancellationToken);
        store.Gate.SetResult();
        Assert.Equal("*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n", await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_reset_connection_stops_the_listing()
    {
        var store = new PagedToystore();
        await using (var server = await ServeAsync(store))
        {
            using (var client = await AskForKeysAsync(server))
            {
                await store.Asked.Task.WaitAsync(TestContext.Current.CancellationToken);
                client.LingerState = new LingerOption(true, 0); // resets the connection
            }

            await Task.Delay(Noticing, TestContext.Current.CancellationToken);
            store.Gate.SetResult();
        }

        Assert.Equal(1, store.Pages);
    }

    private static async Task<WebApplication> ServeAsync(IToystore store)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder
            .Services.AddSingleton(store)
            .AddSingleton<IClusterView>(new RingOfMembers())
            .AddSingleton(new RespDoorOptions { Self = "n1" });
        builder.WebHost.ConfigureKestrel(server => server.ListenForRedis(new Endpoint("127.0.0.1", 0)));
        var app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    private static async Task<Socket> AskForKeysAsync(WebApplication server)
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, new Uri(server.Urls.Single()).Port, TestContext.Current.CancellationToken);
        await client.SendAsync("KEYS *\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
        return client;
    }

    /// <summary>Three keys on three pages, the first of which takes until the gate is open.</summary>
    private sealed class PagedToystore : IPartialStore
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Pages { get; private set; }

        public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
        {
            Asked.TrySetResult();
            await Gate.Task;
            Key key = $"{++Pages}";
            return new ListOutcome.Page([key], Pages < 3 ? key : default(Key?));
        }

        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();
    }
}
