using System.Diagnostics;
using System.Diagnostics.Metrics;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Runtime;

/// <summary>What the first node of a cluster counts, times and traces.</summary>
public sealed class RequestObserverTests : IDisposable
{
    private readonly Meter _meter = new("test");
    private readonly MeasuredRequests _measured;

    public RequestObserverTests() => _measured = new(meter => meter == _meter);

    private ClusterShape Shape => new() { Meter = _meter };

    public void Dispose()
    {
        _measured.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void Each_request_is_measured_once_by_its_operation_and_its_error() => TestCluster.Run(Shape, async cluster =>
        {
            var store = cluster[0];
            await store.GetAsync("k");
            await store.PutAsync("k", TestCluster.Value("v"));
            await store.UpdateAsync("k", new Update.Add(1));
            await store.DeleteAsync("k", new WriteOptions { Precondition = new Precondition.Absent() });
            await store.ListAsync();
            await store.GetElementsAsync("set");
            await store.RemoveElementsAsync("set", ["a"u8.ToArray()]);
            await store.GetAsync(default);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await store.GetAsync("k", null, new(canceled: true)));
            Assert.Equal(
                [
                    "get",
                    "put",
                    "update invalid",
                    "delete precondition_failed",
                    "list",
                    "get_elements",
                    "remove_elements",
                    "get invalid",
                    "get cancelled",
                ],
                _measured.Take()
            );
            Assert.Equal((5, 4, 0), await CountsAsync(cluster));
        });

    [Fact]
    public void A_command_is_measured_under_its_name_and_counts_as_a_failure_only_if_the_cluster_fails_it() =>
        TestCluster.Run(Shape, async cluster =>
        {
            await RunAsync(cluster, "hset h f v");
            await RunAsync(cluster, "lpush h item");
            await cluster.ExecAsync(0, "hget h f");
            cluster.Part(0);
            await RunAsync(cluster, "hincrby h n 1");
            await cluster[0].GetAsync("k");
            Assert.Equal(["hset", "lpush invalid", "exec", "hincrby unavailable", "get unavailable"], _measured.Take());
            Assert.Equal((2, 3, 2), await CountsAsync(cluster));
        });

    [Fact]
    public void A_command_that_runs_as_several_jobs_counts_once_and_the_nodes_own_work_not_at_all() =>
        TestCluster.Run(Shape, async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(0, "rpush {a} item"));
            Assert.Equal("item", await RunAsync(cluster, "lmove {a} {b} left right"));
            Assert.Equal(["lmove"], _measured.Take());
            Assert.Equal((0, 1, 0), await CountsAsync(cluster));
        });

    [Fact]
    public void A_request_that_finds_the_node_overloaded_counts_as_a_failure() =>
        TestCluster.Run(Shape with { Set = static options => options.RequestsMax = 1 }, async cluster =>
        {
            cluster.Link(0, 1).Hold();
            cluster.Link(0, 2).Hold();
            var first = cluster.PutAsync(0, "k", "v");
            await cluster[0].GetAsync("k");
            await RunAsync(cluster, "hset h f v");
            cluster.Link(0, 1).Release();
            cluster.Link(0, 2).Release();
            await first;
            Assert.Equal(["get overloaded", "hset overloaded", "put"], _measured.Take());
            Assert.Equal((1, 2, 2), await CountsAsync(cluster));
        });

    [Theory]
    [InlineData(true, "return redis.error_reply('CLUSTERDOWN of mine')")]
    [InlineData(true, "error({err = 'UNKNOWN job'})")]
    [InlineData(false, "error({err = 'UNKNOWN job'})")]
    public void An_error_that_a_script_makes_up_is_no_failure(bool runsHere, string script) => TestCluster.Run(Shape, async cluster =>
        {
            var key = cluster.KeyWhere(owners => (owners[0] == 0) == runsHere);
            await cluster.Nodes[0].Engine.Commands.RunAsync(new Operation([Words.Of("eval", script, 1, key).Kept()]));
            Assert.Equal(["eval invalid"], _measured.Take());
            Assert.Equal(0, (await CountsAsync(cluster)).Failures);
        });

    [Fact]
    public void A_sampled_command_has_a_span_with_its_slot_and_its_error() => TestCluster.Run(Shape, async cluster =>
        {
            cluster.Part(0);
            using var recorder = new Recorder();
            await RunAsync(cluster, "hincrby h n 1");
            var span = Assert.Single(recorder.Ended, static span => span.OperationName == "hincrby");
            Assert.Equal((recorder.Root.SpanId, ActivityStatusCode.Error), (span.ParentSpanId, span.Status));
            Assert.Equal("unavailable", span.GetTagItem("error.type"));
            Assert.Equal((int)Slot.Of((Key)"h").Index, span.GetTagItem("toystore.slot"));
            Assert.Same(recorder.Root, Activity.Current);
        });

    [Fact]
    public void A_sampled_write_has_a_span_for_its_store() => TestCluster.Run(Shape, async cluster =>
        {
            using var recorder = new Recorder();
            await cluster.PutAsync(0, "sampled", "v");
            var put = Assert.Single(recorder.Ended, static span => span.OperationName == "put");
            Assert.Contains(recorder.Ended, span => span.OperationName == "store.write" && span.ParentSpanId == put.SpanId);
        });

    [Fact]
    public void Measuring_a_request_allocates_nothing()
    {
        using var meter = new Meter("other");
        var counters = new NodeCounters();
        var time = TimeProvider.System;
        var measured = 0;
        var metrics = new RequestMetrics(meter, static () => 0, 1, counters);
        var observer = new RequestObserver(new NodeId(1), counters, new Foreground(time), metrics, time);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => measured++);
        listener.Start();
        Allocations.None(() =>
        {
            observer.Record(RequestKind.Get, requests: 2, time.GetTimestamp(), error: null);

            // A request with a name would be offered to the samplers of other tests.
            observer.Begin(new RequestKind(Name: null, Writes: true)).End(Errors.Overloaded);
        });
        Assert.NotEqual(0, measured);
    }

    private static async Task<string> RunAsync(TestCluster cluster, string request) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(new Operation([Asking.WordsOf(request)])));

    private static async Task<(long Reads, long Writes, long Failures)> CountsAsync(TestCluster cluster)
    {
        var node = (await cluster.Nodes[0].Engine.View.StatusAsync()).Members[0].Node!;
        return (node.Reads, node.Writes, node.Failures);
    }
}
