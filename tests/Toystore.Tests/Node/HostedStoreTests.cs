using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node;

/// <summary>The store of an application that hosts a node, while that node is not there yet or not there any more.</summary>
public sealed class HostedStoreTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_service_that_is_registered_before_the_node_can_use_it_while_it_starts_and_while_it_stops()
    {
        using var host = Host([BrokenNode.Nobody().Authority], 1, services =>
            services.AddSingleton<Early>().AddHostedService(provider => provider.GetRequiredService<Early>())
        );
        await host.StartAsync(Cancel);
        await host.StopAsync(Cancel);
        var early = host.Services.GetRequiredService<Early>();
        Assert.IsType<WriteOutcome.Done>(early.Started);
        Assert.IsType<ReadOutcome.Found>(early.Stopped);
    }

    [Fact]
    public async Task A_request_that_comes_before_the_cluster_is_founded_waits_for_it()
    {
        string[] members = [BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority];
        using var first = Host(members, 1);
        var store = first.Services.GetRequiredService<IToystore>();
        var options = new WriteOptions { Timeout = Long, RequestId = new Guid(1, 2, 3, new byte[8]) };
        var early = store.PutAsync("k", new Value("v"u8.ToArray()), options, Cancel).AsTask();
        await first.StartAsync(Cancel);
        Assert.False(early.IsCompleted);
        using var second = Host(members, 2);
        await second.StartAsync(Cancel);
        var outcome = await early;
        Assert.IsNotType<WriteOutcome.NotDone>(outcome);

        // The other member may have been asked a moment before it was up, and then nobody knows: sent again it is the same write.
        await RedisServer.UntilAsync("the write is done", async () =>
            outcome is WriteOutcome.Done || await store.PutAsync("k", new Value("v"u8.ToArray()), options, Cancel) is WriteOutcome.Done
        );

        await second.StopAsync(Cancel);
        await first.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_node_that_is_up_and_takes_no_writes_yet_is_not_healthy_and_a_write_waits_for_it()
    {
        string[] members = [BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority];
        var mark = StoreKey.System("healing/mark");
        var disk = new FaultyStore(new MemoryStore())
        {
            Rule = batch => batch.Changes.ToArray().Any(change => change.Key == mark) ? StoreWrite.Overloaded : StoreWrite.Done,
        };
        using var slow = Host(members, 1, services =>
            services.Configure<ToystoreOptions>(options => options.OpenStore = _ => Task.FromResult<IStore>(disk))
        );
        using var other = Host(members, 2);
        await Task.WhenAll(slow.StartAsync(Cancel), other.StartAsync(Cancel));
        await slow.Services.GetRequiredService<ToystoreNode>().Settled.WaitAsync(Long, Cancel);

        var view = slow.Services.GetRequiredService<IClusterView>();
        Assert.Contains("has just started", (await view.StatusAsync(Cancel)).Members[0].Problem, StringComparison.Ordinal);
        var options = new WriteOptions { W = 1, Timeout = Long };
        var write = slow.Services.GetRequiredService<IToystore>().PutAsync("k", new Value("v"u8.ToArray()), options, Cancel).AsTask();
        Assert.False(write.IsCompleted);

        disk.Rule = static _ => StoreWrite.Done;
        Assert.IsType<WriteOutcome.Done>(await write);
        Assert.Null((await view.StatusAsync(Cancel)).Members[0].Problem);
        await other.StopAsync(Cancel);
        await slow.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_caller_that_blocks_after_an_answer_of_another_member_holds_up_no_later_answer()
    {
        string[] members = [BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority];
        using var first = Host(members, 1);
        using var second = Host(members, 2);
        await Task.WhenAll(first.StartAsync(Cancel), second.StartAsync(Cancel));
        var view = first.Services.GetRequiredService<IClusterView>();
        var store = first.Services.GetRequiredService<IToystore>();
        var inspection = first.Services.GetRequiredService<IClusterInspection>();
        var ofBoth = new ReadOptions { R = 2, Timeout = TimeSpan.FromSeconds(20) };
        await RedisServer.UntilAsync("both answer", async () => await store.GetAsync("k", ofBoth, Cancel) is ReadOutcome.NotFound);

        // An answer that is there before its caller awaits it shows nothing.
        for (var round = 0; round < 20; round++)
        {
            Assert.IsType<ReadOutcome.NotFound>(await ReadBlockingAfterAsync(store.GetAsync("k", ofBoth, Cancel)));
            Assert.IsType<ReadOutcome.NotFound>(await ReadBlockingAfterAsync(view.StatusAsync(Cancel)));
            Assert.IsType<ReadOutcome.NotFound>(await ReadBlockingAfterAsync(inspection.CopiesAsync("k", Cancel)));
        }

        await second.StopAsync(Cancel);
        await first.StopAsync(Cancel);

        async Task<ReadOutcome> ReadBlockingAfterAsync<T>(ValueTask<T> call)
        {
            await call;
            var read = store.GetAsync("k", ofBoth, Cancel).AsTask().GetAwaiter().GetResult();
            await Task.Yield(); // a failed assertion disposes of the hosts, which would hang on the thread of a connection
            return read;
        }
    }

    [Fact]
    public async Task A_call_before_the_host_starts_the_node_once_and_none_starts_it_after_the_stop()
    {
        var opened = 0;
        using var host = Host([BrokenNode.Nobody().Authority], 1, services => services.Configure<ToystoreOptions>(options =>
                options.OpenStore = async _ =>
                {
                    Interlocked.Increment(ref opened);
                    await Task.Yield();
                    return new MemoryStore();
                }
            ));
        var store = host.Services.GetRequiredService<IToystore>();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => store.IncrementAsync("seed", 1, Cancel).AsTask()));
        await host.StartAsync(Cancel);
        Assert.Equal(4, await store.GetAsync<int>("seed", Cancel));
        await host.StopAsync(Cancel);
        Assert.IsType<ReadOutcome.Unavailable>(await store.GetAsync("seed", cancellationToken: Cancel));
        Assert.Equal(1, opened);
    }

    [Fact]
    public async Task A_node_that_cannot_start_fails_an_early_call_and_then_the_host()
    {
        var broken = new IOException("The disk is gone.");
        using var host = Host([BrokenNode.Nobody().Authority], 1, services =>
            services.Configure<ToystoreOptions>(options => options.OpenStore = _ => throw broken)
        );
        var store = host.Services.GetRequiredService<IToystore>();
        Assert.Same(broken, await Record.ExceptionAsync(async () => await store.SetAsync("seed", "x", cancellationToken: Cancel)));
        Assert.Same(broken, await Record.ExceptionAsync(() => host.StartAsync(Cancel)));
    }

    [Fact]
    public async Task Without_a_cluster_nothing_is_available_and_nothing_throws()
    {
        using var host = Host([BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority], 1);
        var store = host.Services.GetRequiredService<IToystore>();
        Assert.Contains(
            "n2",
            Assert
                .IsType<ReadOutcome.Unavailable>(
                    await store.GetAsync("k", new ReadOptions { Timeout = TimeSpan.FromMilliseconds(1) }, Cancel)
                )
                .Detail,
            StringComparison.Ordinal
        );
        Assert.IsType<ListOutcome.Unavailable>(await store.ListAsync(new ListOptions { Timeout = TimeSpan.FromMilliseconds(1) }, Cancel));
        using var impatient = new CancellationTokenSource();
        var waiting = store.GetAsync("k", new ReadOptions { Timeout = Long }, impatient.Token).AsTask();
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        await host.StartAsync(Cancel);
        await host.StopAsync(Cancel);
        Assert.Equal(
            NotDoneReason.Unavailable,
            Assert.IsType<WriteOutcome.NotDone>(await store.DeleteAsync("k", new WriteOptions { Timeout = Long }, Cancel)).Reason
        );
    }

    // As test servers and the older web hosts do.
    [Fact]
    public async Task A_host_that_only_calls_start_and_stop_runs_the_node_too()
    {
        using var host = Host([BrokenNode.Nobody().Authority], 1);
        var store = host.Services.GetRequiredService<IToystore>();
        var services = host.Services.GetServices<IHostedService>().ToList();
        foreach (var service in services)
        {
            await service.StartAsync(Cancel);
        }

        Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync("k", cancellationToken: Cancel));
        foreach (var service in services)
        {
            await service.StopAsync(Cancel);
        }

        Assert.IsType<ReadOutcome.Unavailable>(await store.GetAsync("k", cancellationToken: Cancel));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static IHost Host(string[] members, int self, Action<IServiceCollection>? before = null)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.ClearProviders();
        before?.Invoke(builder.Services);
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = "4d0c2b8e-6a0d-4f53-9b1e-0c9d5f7e1a11";
            options.NodeId = $"n{self}";
            options.Store = StoreKind.Memory;
            for (var i = 0; i < members.Length; i++)
            {
                options.Members.Add(new MemberOptions { Id = $"n{i + 1}", Peer = members[i] });
            }
        });
        return builder.Build();
    }

    private sealed class Early(IToystore store) : IHostedService
    {
        public WriteOutcome? Started { get; private set; }

        public ReadOutcome? Stopped { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken) =>
            Started = await store.PutAsync("k", new Value("v"u8.ToArray()), cancellationToken: cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken) =>
            Stopped = await store.GetAsync("k", cancellationToken: cancellationToken);
    }
}
