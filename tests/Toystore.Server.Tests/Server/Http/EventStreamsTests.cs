using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Server;
using Toystore.Server.Http;
using Toystore.Server.Resp;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Server.Http;

/// <summary>Server-sent events for clients that reconnect, stall or leave.</summary>
public sealed class EventStreamsTests
{
    private const int MiB = 1 << 20;

    private readonly Backlogs _backlogs = new(3 * MiB, NullLogger.Instance);
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/v1/watch?prefix=a", "text/event-stream", 200)]
    [InlineData("/v1/channels/a", "text/event-stream", 200)]
    [InlineData("/v1/watch?prefix=a", "text/event-stream, application/problem+json", 503)]
    [InlineData("/v1/watch?unknown=a", "text/event-stream", 400)]
    [InlineData("/v1/keys/a", "text/event-stream", 503)]
    public async Task A_node_that_is_not_up_asks_only_an_event_source_to_retry(string target, string accept, int status)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.Node.StopAsync(Cancel);
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Add("Accept", accept);
        client.DefaultRequestHeaders.Authorization = new("Bearer", GuardedServer.Token);
        using var response = await client.GetAsync(new Uri(server.Address, target), Cancel);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal(status == 200, response.Content.Headers.ContentType?.MediaType == "text/event-stream");
        Assert.Equal(
            status == 200,
            (await response.Content.ReadAsStringAsync(Cancel)).EndsWith("\nretry: 1000\n\n", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_event_for_a_client_that_has_left_is_no_error()
    {
        Assert.Null(await Record.ExceptionAsync(() => SendAsync(new AbortedOutput(), 100)));
        Assert.Equal(0, _backlogs.Bytes);
    }

    [Fact]
    public async Task A_stalled_client_counts_in_the_share_of_all_clients_and_is_disconnected_beyond_it()
    {
        var sending = SendAsync(new Pipe().Writer, MiB);
        Assert.InRange(_backlogs.Bytes, MiB, 2 * MiB);
        Assert.False(sending.IsCompleted);
        using var one = _backlogs.Open("one", static () => { });
        using var other = _backlogs.Open("other", static () => { });
        one.Add(MiB);
        other.Add(MiB);
        await sending.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        Assert.Equal(2 * MiB, _backlogs.Bytes);
    }

    [Fact]
    public async Task A_large_value_waits_for_its_turn_but_not_for_a_stalled_watcher()
    {
        using var backlog = _backlogs.Open("watcher", static () => { });
        var memory = new StreamMemory(backlog, new ValueMemoryPools(MiB, _time).Watched, _time);
        using var stalled = await memory.ReserveAsync(MiB, Cancel);
        var waiting = memory.ReserveAsync(MiB, Cancel).AsTask();
        Assert.False(waiting.IsCompleted);
        _time.Advance(StreamMemory.TurnMax);
        (await waiting.WaitAsync(TimeSpan.FromMinutes(1), Cancel)).Dispose();
    }

    private Task SendAsync(PipeWriter output, int eventBytes)
    {
        var context = new DefaultHttpContext();
        var response = new StartedResponse(output);
        context.Features.Set<IHttpResponseFeature>(response);
        context.Features.Set<IHttpResponseBodyFeature>(response);
        return new EventStreams(_backlogs, new ValueMemory(MiB, _time), _time)
            .AnswerAsync(context, (_, _) => AsyncEnumerable.Repeat(new byte[eventBytes], 1), static (to, bytes) => to.Write(bytes))
            .AsTask();
    }

    private sealed class StartedResponse(PipeWriter output) : HttpResponseFeature, IHttpResponseBodyFeature
    {
        public override bool HasStarted => true;

        public Stream Stream => output.AsStream();

        public PipeWriter Writer => output;

        public void DisableBuffering() { }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task CompleteAsync() => Task.CompletedTask;

        public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }

    // Kestrel's output after its client has left: it drops all bytes, and gives no more memory than it is asked for.
    private sealed class AbortedOutput : PipeWriter
    {
        public override Memory<byte> GetMemory(int sizeHint = 0) => new byte[sizeHint];

        public override Span<byte> GetSpan(int sizeHint = 0) => new byte[sizeHint];

        public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) =>
            default;

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => default;

        public override void Advance(int bytes) { }

        public override void CancelPendingFlush() { }

        public override void Complete(Exception? exception = null) { }
    }
}
