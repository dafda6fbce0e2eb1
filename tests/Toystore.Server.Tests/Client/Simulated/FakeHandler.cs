using System.Net;
using Toystore.Calls;

namespace Toystore.Tests.Client.Simulated;

/// <summary>A pool of connections that behaves like <see cref="SocketsHttpHandler"/>: the last one that fell idle is used first.</summary>
internal sealed class FakeHandler(FakeNetwork network) : HttpMessageHandler
{
    private readonly Dictionary<string, Stack<FakeConnection>> _idle = [];
    private bool _isDisposed;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var answer = new TaskCompletionSource<HttpResponseMessage>();
        using var cancelling = cancellationToken.Register(() => answer.TrySetCanceled(cancellationToken));
        _ = ExchangeAsync(request, answer);
        return await answer.Task;
    }

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        _idle.Values.SelectMany(static idle => idle).ToList().ForEach(static connection => connection.Close());
        base.Dispose(disposing);
    }

    private async Task ExchangeAsync(HttpRequestMessage request, TaskCompletionSource<HttpResponseMessage> answer)
    {
        FakeConnection? connection = null;
        try
        {
            connection = TakeIdle(request.RequestUri!.Host) ?? await network.ConnectAsync(request.RequestUri.Host);
            if (answer.Task.IsCompleted)
            {
                Return(connection);
                return;
            }

            using var body = new MemoryStream();
            await (request.Content?.CopyToAsync(body) ?? Task.CompletedTask);
            var response = await RoundTripAsync(connection, request, body.ToArray(), answer.Task);
            if (response.Headers.ConnectionClose == true)
            {
                connection.Close();
            }
            else if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                Return(connection);
            }

            answer.TrySetResult(response);
        }
        catch (Exception problem)
        {
            connection?.Close();
            answer.TrySetException(problem);
        }
    }

    private async Task<HttpResponseMessage> RoundTripAsync(FakeConnection connection, HttpRequestMessage request, byte[] body, Task givenUp)
    {
        var arrived = new TaskCompletionSource<HttpResponseMessage>();
        var target = request.RequestUri!.PathAndQuery;
        var isRepeat = target.Contains(CallTry.RepeatParameter, StringComparison.Ordinal);
        var numbered = request.Headers.TryGetValues(CallTry.Header, out var number) ? CallTry.Parse(number.Single(), isRepeat) : null;
        connection.Broke += Fail;
        connection.ToNode(FakeNode.KeyOf(target, body), isRepeat, () => _ = AnswerAsync());
        await Task.WhenAny(arrived.Task, givenUp);
        connection.Broke -= Fail;
        return arrived.Task.IsCompleted ? await arrived.Task : throw new OperationCanceledException();

        void Fail() => arrived.TrySetException(new HttpRequestException(HttpRequestError.ResponseEnded, "The response ended prematurely."));

        async Task AnswerAsync()
        {
            connection.Running++;
            var response =
                request.Headers.Upgrade.Count > 0
                    ? Upgrade(connection)
                    : await connection.Node.AnswerAsync(request.Method, target, body, numbered);
            connection.ToClient(() =>
            {
                connection.Running--;
                arrived.TrySetResult(response);
            });
        }
    }

    private HttpResponseMessage Upgrade(FakeConnection connection) =>
        network.PassesUpgrades && connection.Node.Phase != NodePhase.Draining
            ? new(HttpStatusCode.SwitchingProtocols) { Content = new UpgradedContent(new FakeSharedStream(connection)) }
            : FakeNode.Respond(network.PassesUpgrades ? 503 : 400, "text/plain", []);

    private FakeConnection? TakeIdle(string address)
    {
        while (_idle.TryGetValue(address, out var idle) && idle.TryPop(out var connection))
        {
            if (!connection.IsClosed)
            {
                return connection;
            }
        }

        return null;
    }

    private void Return(FakeConnection connection)
    {
        if (_isDisposed)
        {
            connection.Close();
            return;
        }

        _idle.TryAdd(connection.Address, []);
        _idle[connection.Address].Push(connection);
    }

    private sealed class UpgradedContent(Stream stream) : HttpContent
    {
        protected override Task<Stream> CreateContentReadStreamAsync() => Task.FromResult(stream);

        protected override Task SerializeToStreamAsync(Stream to, TransportContext? context) => throw new NotSupportedException();

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
