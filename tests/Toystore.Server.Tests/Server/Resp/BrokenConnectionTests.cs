using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Toystore.Server.Resp;

namespace Toystore.Tests.Server.Resp;

/// <summary>Connections over a stream, as under TLS, whose client has left. Kestrel logs an error if the handler throws.</summary>
public sealed class BrokenConnectionTests : SingleNodeTests
{
    [Theory]
    [InlineData("GET n; INCR n; GET n")]
    [InlineData("SETRANGE large 500000 x; GET large")]
    [InlineData("SUBSCRIBE a b")]
    [InlineData("HELLO 3; CLIENT TRACKING ON; GET n; INCR n; BLPOP list 0.01")]
    public async Task A_client_that_leaves_before_its_replies_causes_no_error(string requests)
    {
        var log = new FakeLogger<RespDoor>();
        var door = new RespDoor(Node, new RingOfMembers(), new RespDoorOptions { Self = "n1" }, TimeProvider.System, log, Node);
        var bytes = Encoding.ASCII.GetBytes(requests.Replace("; ", "\r\n", StringComparison.Ordinal) + "\r\n");
        foreach (var failure in (Exception[])[new IOException(), new SocketException(), new ObjectDisposedException("stream")])
        {
            await using var stream = new BrokenStream(bytes, failure);
            await using var connection = new DefaultConnectionContext
            {
                Transport = new Transport(PipeReader.Create(stream), PipeWriter.Create(stream)),
            };
            await door.OnConnectedAsync(connection).WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        }

        Assert.Empty(log.Collector.GetSnapshot());
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    // Fails every write, and every read after the requests.
    private sealed class BrokenStream(byte[] requests, Exception failure) : MemoryStream(requests)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Position < Length ? base.ReadAsync(buffer, cancellationToken) : ValueTask.FromException<int>(failure);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            ValueTask.FromException(failure);
    }
}
