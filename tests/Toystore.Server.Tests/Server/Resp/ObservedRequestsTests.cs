using System.Collections.Concurrent;
using System.Diagnostics;
using Toystore.Node;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Runtime;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Resp;

/// <summary>The metrics and spans of Redis requests that arrive together.</summary>
public sealed class ObservedRequestsTests : IAsyncLifetime
{
    private readonly FaultyStore _store = new(new MemoryStore());
    private readonly AsyncLocal<bool> _isOfThisTest = new();
    private readonly ConcurrentQueue<Activity> _spans = new();
    private ToystoreNode _node = null!;
    private RespServer _server = null!;
    private MeasuredRequests _measured = null!;
    private int _decisions;

    public async ValueTask InitializeAsync()
    {
        var cluster = Guid.NewGuid().ToString();
        _node = await MemoryNodes.StartAloneAsync(_store, "k", options => options.ClusterId = cluster);
        _server = new RespServer(store: _node, node: _node);
        _measured = new(meter => meter.Tags?.Contains(new("toystore.cluster.id", cluster)) == true);
        _store.Asked.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        _measured.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task The_sampler_is_asked_once_for_each_write()
    {
        using var listener = Listen(decision => decision == 4 ? 0 : null);
        await PipelineAsync([.. Enumerable.Range(1, 8).Select(static number => $"SET key{number} v")]);
        Assert.Equal(8, _decisions);
        Assert.Equal(["set"], _spans.Where(static span => span.Parent is null).Select(static span => span.OperationName));
        Assert.Equal(Enumerable.Repeat("set", 8), _measured.Take());
    }

    [Fact]
    public async Task A_sampler_that_gives_a_gap_is_not_asked_about_the_requests_in_it()
    {
        using var listener = Listen(static _ => 9);
        await PipelineAsync([.. Enumerable.Repeat("GET k", 30)]);
        Assert.Equal(3, _decisions);
        var gets = _spans.Where(static span => span.OperationName == "get").ToList();
        Assert.Equal(3, gets.DistinctBy(static span => span.TraceId).Count());
        Assert.All(gets, static span => Assert.Null(span.GetTagItem(SamplingDecisions.GapTag)));
        Assert.Equal(Enumerable.Repeat("get", 30), _measured.Take());
    }

    [Fact]
    public async Task Reads_are_measured_and_sampled_under_the_names_of_their_commands()
    {
        using var listener = Listen(static decision => decision == 2 ? 0 : null);
        await PipelineAsync("HLEN a", "HLEN b", "SCARD c");
        Assert.Equal(["hlen"], _spans.Select(static span => span.OperationName));
        Assert.Equal(["hlen", "hlen", "scard"], _measured.Take());
    }

    [Fact]
    public async Task A_GET_that_the_leader_leaves_unread_counts_once()
    {
        await PipelineAsync("HSET hash f v");
        Assert.Equal(["hset"], _measured.Take());
        await PipelineAsync("GET k", "GET hash", "GET k");
        Assert.Equal(["get", "get", "get invalid"], _measured.Take().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_write_that_fails_counts_as_one_failure()
    {
        _store.Writable = StoreWrite.Full;
        await PipelineAsync("SET a 1", "SET b 2");
        Assert.Equal(["set disk_full", "set disk_full"], _measured.Take());
        Assert.Equal(2, (await _node.StatusAsync(TestContext.Current.CancellationToken)).Members[0].Node!.Failures);
    }

    private async Task PipelineAsync(params string[] requests)
    {
        await using var client = _server.Connect();
        await client.SendAsync(string.Concat(requests.Select(static request => $"{request}\r\n")));
        for (var reply = 0; reply < requests.Length; reply++)
        {
            await client.ReplyAsync();
        }
    }

    // `gapOf` gets the number of each decision about a new trace, and returns null to drop it. Other tests' requests are not sampled.
    private ActivityListener Listen(Func<int, long?> gapOf)
    {
        _isOfThisTest.Value = true;
        var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ToystoreNode.ActivitySourceName,
            Sample = (ref options) =>
            {
                if (!_isOfThisTest.Value)
                {
                    return ActivitySamplingResult.None;
                }

                if (options.Parent == default)
                {
                    if (gapOf(Interlocked.Increment(ref _decisions)) is not { } gap)
                    {
                        return ActivitySamplingResult.PropagationData;
                    }

                    options.SamplingTags[SamplingDecisions.GapTag] = gap;
                }

                return ActivitySamplingResult.AllDataAndRecorded;
            },
            ActivityStopped = span =>
            {
                if (_isOfThisTest.Value)
                {
                    _spans.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
