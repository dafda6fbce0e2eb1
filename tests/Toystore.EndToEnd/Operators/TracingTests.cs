using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.EndToEnd.Processes;
using Toystore.Node;
using Toystore.Server;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.EndToEnd.Operators;

/// <summary>The trace of a request over three nodes, which are in one process, so that one listener hears all of them.</summary>
public sealed class TracingTests : RealProcessTests
{
    private const string Trace = "0af7651916cd43dd8448eb211c80319c";
    private const string Client = "b7ad6b7169203331";

    [Fact]
    public async Task The_trace_of_a_put_shows_the_endpoint_the_coordinator_the_replicas_and_their_stores()
    {
        var ended = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ToystoreNode.ActivitySourceName,
            Sample = (ref options) =>
                options.Parent.TraceId.ToHexString() == Trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = ended.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var nodes = await StartAsync();
        using var http = new HttpClient();
        using var put = new HttpRequestMessage(HttpMethod.Put, $"{nodes[0].Urls.First()}/v1/keys/secret?w=3")
        {
            Content = new StringContent("value"),
        };
        put.Headers.Add("traceparent", $"00-{Trace}-{Client}-01");
        using var answer = await http.SendAsync(put, Cancel);
        Assert.True(answer.IsSuccessStatusCode, answer.ToString());

        // A span of another node may end after the answer.
        await Polling.UntilAsync(
            "all have ended",
            () =>
                ended.Count(span => span.OperationName == "store.write") == 3
                && ended.Any(span => span.OperationName.StartsWith("PUT", StringComparison.Ordinal)),
            Cancel
        );
        var spans = ended.ToList();
        Activity Parent(Activity span) => spans.Single(other => other.SpanId == span.ParentSpanId);
        var door = spans.Single(span => span.OperationName == "PUT /v1/keys/{key}");
        Assert.Equal((Client, 204), (door.ParentSpanId.ToHexString(), door.GetTagItem("http.response.status_code")));
        var coordinator = spans.Single(span => span.OperationName == "put");
        Assert.Equal(
            (door, "n1", "toystore", "put"),
            (
                Parent(coordinator),
                coordinator.GetTagItem("toystore.node.id"),
                coordinator.GetTagItem("db.system.name"),
                coordinator.GetTagItem("db.operation.name")
            )
        );
        var replicas = spans.Where(span => span is { OperationName: "replica.write", Kind: ActivityKind.Server }).ToList();
        Assert.Equal(["n2", "n3"], replicas.Select(span => span.GetTagItem("toystore.node.id")).Order());
        Assert.All(replicas, span =>
            Assert.Equal(
                (coordinator, span.GetTagItem("toystore.node.id")),
                (Parent(Parent(span)), Parent(span).GetTagItem("toystore.peer.id"))
            )
        );
        Assert.Equal(
            [coordinator, .. replicas],
            spans
                .Where(span => span.OperationName == "store.write")
                .Select(Parent)
                .OrderBy(parent => parent != coordinator)
                .ThenBy(replicas.IndexOf)
        );
        Assert.All(spans, span =>
            Assert.DoesNotContain(span.TagObjects, tag => tag.Value?.ToString()?.Contains("secret", StringComparison.Ordinal) == true)
        );
        foreach (var node in nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_collector_is_sent_what_a_node_measures_and_the_traces_of_its_requests()
    {
        var received = new ConcurrentDictionary<string, string>();
        var ports = FreePorts.Take(3);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var collector = builder.Build();
        collector.Urls.Add($"http://127.0.0.1:{ports[0]}");
        collector.MapPost("/v1/{signal}", async (string signal, HttpRequest request) =>
        {
            using var reader = new StreamReader(request.Body, Encoding.Latin1);
            var text = await reader.ReadToEndAsync(Cancel);
            received.AddOrUpdate(signal, text, (_, before) => before + text);
        });
        await collector.StartAsync(Cancel);
        var node = Keep(
            RunningProcess.Toystore([
                "serve",
                "--data",
                Path.Combine(Root, "alone"),
                "--http",
                $"127.0.0.1:{ports[1]}",
                "--peer",
                $"127.0.0.1:{ports[2]}",
                "--otlp",
                collector.Urls.First(),
            ])
        );
        using var http = new HttpClient();
        await Polling.UntilAsync(
            "a value is written",
            async () =>
            {
                try
                {
                    using var answer = await http.PutAsync(
                        new Uri($"http://127.0.0.1:{ports[1]}/v1/keys/k?w=1"), // the log would store it later, outside its trace
                        new StringContent("value"),
                        Cancel
                    );
                    return answer.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false; // it does not listen yet
                }
            },
            Cancel
        );

        // What is left is sent before it ends.
        node.Terminate();
        (await node.EndAsync(Cancel)).Expect(0);
        Assert.All(["PUT /v1/keys/{key}", "store.write", "service.instance.id"], name =>
            Assert.Contains(name, received["traces"], StringComparison.Ordinal)
        );
        Assert.All(["toystore.request.duration", "service.instance.id"], name =>
            Assert.Contains(name, received["metrics"], StringComparison.Ordinal)
        );
    }

    private async Task<List<WebApplication>> StartAsync()
    {
        var ports = FreePorts.Take(6);
        var cluster = Guid.NewGuid().ToString();
        var nodes = Enumerable
            .Range(0, 3)
            .Select(i =>
                ToystoreServer.Build(
                    options =>
                    {
                        options.ClusterId = cluster;
                        options.NodeId = $"n{i + 1}";
                        options.DataDirectory = Path.Combine(Root, options.NodeId);
                        for (var member = 0; member < 3; member++)
                        {
                            options.Members.Add(new MemberOptions { Id = $"n{member + 1}", Peer = $"127.0.0.1:{ports[member]}" });
                        }
                    },
                    new ToystoreServerOptions { Http = new Endpoint("127.0.0.1", ports[3 + i]) },
                    logging => logging.ClearProviders()
                )
            )
            .ToList();
        await Task.WhenAll(nodes.Select(node => node.StartAsync(Cancel)));
        foreach (var node in nodes)
        {
            await Polling.UntilAsync(
                "all nodes have met",
                async () => (await node.Services.GetRequiredService<IClusterView>().StatusAsync(Cancel)).Healthy,
                Cancel
            );
        }

        return nodes;
    }
}
