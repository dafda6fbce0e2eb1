using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Toystore.Client;
using Toystore.Locks;
using Toystore.Node;
using Toystore.Server;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>An application and a real node in one process, with a sampler that takes every root, and follows a parent.</summary>
[Collection(nameof(ProcessWideListeners))]
public sealed class ClientTracingTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<Activity> _spans = [];
    private ActivityListener _listener = null!;
    private ToystoreTestNode _node = null!;
    private IHost _host = null!;
    private bool _samplesAll;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private IToystore Store => _host.Services.GetRequiredService<IToystore>();

    private ToystoreHttpClient Client => _host.Services.GetRequiredService<ToystoreHttpClient>();

    public async ValueTask InitializeAsync()
    {
        _node = await ToystoreTestNode.StartAsync(static options => options.Timeout = TimeSpan.FromSeconds(30), Cancel);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:store"] = $"{_node.ConnectionString},timeout=1m";
        builder.AddToystoreClient("store");
        builder.Services.AddToystoreHybridCache();
        builder.Services.AddToystoreLocks(static options => options.Lease = TimeSpan.FromSeconds(3));
        _host = builder.Build();
        _listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name is ToystoreNode.ActivitySourceName or ToystoreClientSettings.TelemetryName,
            Sample = (ref options) =>
                _samplesAll || options.Parent == default || options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _host.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Calls_that_are_all_recorded_share_a_connection_and_the_node_joins_their_traces()
    {
        await RedisServer.UntilAsync("a recorded write is shared", async () =>
        {
            await Task.WhenAll(
                Enumerable.Range(0, 4).Select(number => Store.SetAsync($"k{number}", "v", cancellationToken: Cancel).AsTask())
            );
            return _spans.Any(static span => span.OperationName == "shared write");
        });
        var shared = _spans.First(static span => span.OperationName == "shared write");
        Assert.Contains(_spans, span => span.Source.Name == ToystoreClientSettings.TelemetryName && span.SpanId == shared.ParentSpanId);
        Assert.Contains(_spans, span => span.OperationName == "put" && span.ParentSpanId == shared.SpanId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_node_records_nothing_of_a_trace_that_the_application_has_not_sampled(bool isShared)
    {
        using var request = new Activity("request").Start();
        if (isShared)
        {
            await SharedConnectionTests.ShareAsync(Client);
        }

        await Store.SetAsync("k", "v", cancellationToken: Cancel);
        await Store.GetStringAsync("k", Cancel);
        await Store.IncrementAsync("n", 1, Cancel);
        await Store.CreateTransaction().Set("k", "w").CommitAsync(Cancel);
        Assert.Empty(_spans.Select(static span => span.OperationName));
    }

    [Fact]
    public async Task Polls_make_no_spans_in_HttpClient_or_a_database_driver_under_a_sampler_that_ignores_parents()
    {
        using var driver = new ActivitySource("driver");
        var exporter = new SpanExporter();
        using var provider = Sdk.CreateTracerProviderBuilder()
            .SetSampler(new AlwaysOnSampler())
            .AddSource("System.Net.Http", driver.Name)
            .AddProcessor(new SimpleActivityExportProcessor(exporter))
            .Build();
        await PollAsync();
        await QueryAsync();
        Assert.Equal(["System.Net.Http", "driver"], exporter.Spans.Select(static span => span.Source.Name));

        async Task PollAsync()
        {
            Untraced.Begin();
            Assert.False(Sdk.SuppressInstrumentation); // that would drop the poll's warnings too
            await QueryAsync();
        }

        async Task QueryAsync()
        {
            using var query = driver.StartActivity("query");
            await Client.IncrementAsync("n", 1, Cancel);
        }
    }

    [Fact]
    public async Task Polls_and_heartbeats_make_no_spans_whatever_the_sampler_is()
    {
        _samplesAll = true;
        using var stop = new CancellationTokenSource();
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        await using var held = await _host.Services.GetRequiredService<ToystoreLockProvider>().CreateLock("l").AcquireAsync(null, Cancel);
        await RedisServer.UntilAsync("the node has ended its spans", () => Task.FromResult(HasEnded("POST /v1/commands", times: 3)));
        _spans.Clear();

        _host.Services.GetRequiredService<HybridCache>();
        Task[] polls =
        [
            Store.GetWorkQueue<int>("jobs").ReceiveAsync(cancellationToken: stop.Token).AsTask(),
            Store.GetQueue<int>("items").DequeueAsync(stop.Token).AsTask(),
        ];
        var expiry = await ExpiryOfLockAsync();
        await RedisServer.UntilAsync("the lock is renewed", async () => await ExpiryOfLockAsync() != expiry);
        Assert.Empty(_spans.Select(static span => span.OperationName));

        stop.Cancel();
        await Task.WhenAny(Task.WhenAll(polls));

        bool HasEnded(string name, int times) => _spans.Count(span => span.OperationName == name) >= times;

        async Task<CommandOutcome> ExpiryOfLockAsync()
        {
            Untraced.Begin();
            var key = await _node
                .Store.KeysAsync("", Cancel)
                .FirstAsync(static key => $"{key}".EndsWith("}:l", StringComparison.Ordinal), Cancel);
            return await _node.Store.ExecuteAsync(KeyCommand.Of("PEXPIRETIME", key), Cancel);
        }
    }

    private sealed class SpanExporter : BaseExporter<Activity>
    {
        public ConcurrentQueue<Activity> Spans { get; } = [];

        public override ExportResult Export(in Batch<Activity> batch)
        {
            foreach (var span in batch)
            {
                Spans.Enqueue(span);
            }

            return ExportResult.Success;
        }
    }
}
