using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Core.Placement;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>A client with shared connections to three owners, which record its calls and never answer them.</summary>
public sealed class PreferredOwnerTests : IAsyncLifetime
{
    private static readonly SharedCall Read = new SharedCall.Read("k", new());

    private readonly Channel<Uri> _called = Channel.CreateUnbounded<Uri>();
    private readonly List<ScriptedNode> _nodes = [];
    private Uri[] _owners = [];
    private NodeSender _sender = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        for (var number = 0; number < 3; number++)
        {
            var index = number;
            _nodes.Add(await ScriptedNode.StartAsync(context => AnswerAsync(context, _owners[index]), sharesConnections: true));
        }

        _owners = [.. _nodes.Select(static node => node.Address)];
        _sender = new NodeSender(new() { Nodes = _owners, TimeProvider = new FakeTimeProvider() });
        for (var index = 0; index < _owners.Length; index++)
        {
            var (owner, connections) = (_owners[index], index + 1);
            await RedisServer.UntilAsync("the connection is shared", () =>
            {
                // A request of its own gets an answer, but a call on the new connection does not.
                for (var call = 0; call < 4; call++)
                {
                    _ = SendAsync(new SharedCall.Read("opens", new()), [owner]);
                }

                return Task.FromResult(_sender.SharedConnections == connections);
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        _sender.Dispose();
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task Reads_increments_and_last_writes_all_go_to_one_owner()
    {
        var increment = new SharedCall.OnKey(KeyCommand.Of("INCR", "k"));
        var lastWrite = new SharedCall.Write("k", null, new() { Policy = ConflictPolicy.LastWriteWins });
        var preferred = await ReceiverOfAsync(Read, _owners);
        foreach (var call in (SharedCall[])[Read, increment, lastWrite])
        {
            Assert.Equal(preferred, await ReceiverOfAsync(call, _owners));
            Assert.Equal(preferred, await ReceiverOfAsync(call, [.. Enumerable.Reverse(_owners)]));
            Assert.Equal(preferred, await ReceiverOfAsync(call, [_owners[1], _owners[0], _owners[2]]));
        }
    }

    [Fact]
    public async Task A_write_that_could_leave_a_sibling_goes_to_the_first_owner()
    {
        var write = new SharedCall.Write("k", null, new());
        Assert.Equal(_owners[0], await ReceiverOfAsync(write, _owners));
        Assert.Equal(_owners[2], await ReceiverOfAsync(write, [.. Enumerable.Reverse(_owners)]));
    }

    [Fact]
    public async Task Calls_beyond_a_full_batch_go_to_another_owner()
    {
        var receivers = new List<Uri>();
        for (var call = 0; call < 100; call++)
        {
            receivers.Add(await ReceiverOfAsync(Read, _owners));
        }

        Assert.Equal(2, receivers.Distinct().Count());
    }

    [Fact]
    public async Task An_owner_that_is_avoided_is_not_preferred()
    {
        var preferred = await ReceiverOfAsync(Read, _owners);
        _sender.Avoid(preferred);
        Assert.NotEqual(preferred, await ReceiverOfAsync(Read, _owners));
    }

    private Task<Sent> SendAsync(SharedCall call, Uri[] owners) =>
        _sender.SendAsync(call, repeatable: call is SharedCall.Read, TimeSpan.FromMinutes(1), owners, Cancel).AsTask();

    private Task<Uri> ReceiverOfAsync(SharedCall call, Uri[] owners)
    {
        _ = SendAsync(call, owners);
        return _called.Reader.ReadAsync(Cancel).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Cancel);
    }

    private async Task AnswerAsync(HttpContext context, Uri self)
    {
        if (context.Request.Headers.Upgrade.Count == 0)
        {
            await ScriptedNode.WriteAsync(context, 404, "");
            return;
        }

        var calls = new CallStream(await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync(), context.Abort);
        await Task.WhenAny(
            calls.ReceiveAsync(SharedCall.BytesMax, (_, frame) =>
                CallCodec.Read(frame) is SharedCall.Read { Key.Length: > 1 } ? default : _called.Writer.WriteAsync(self, Cancel)
            )
        );
    }
}
