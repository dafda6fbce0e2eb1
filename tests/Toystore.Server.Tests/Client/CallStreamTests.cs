using Toystore.Calls;

namespace Toystore.Tests.Client;

/// <summary>One end of a shared connection.</summary>
public sealed class CallStreamTests
{
    [Fact]
    public async Task Sending_ends_if_the_request_that_owned_the_connection_has_ended()
    {
        var stream = new MemoryStream();
        await stream.DisposeAsync();
        var calls = new CallStream(stream, abort: static () => throw new ObjectDisposedException("request"));

        await calls.Send(1, new SharedReply.SendAlone()).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal(0, calls.UnwrittenBytes);
    }
}
