using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>A client with shared connections to three owners, which record its calls and leave them unanswered.</summary>
public sealed class PreferredOwnerTests : IAsyncLifetime
{
    private static readonly Key Opening = "opening";
    private static readonly SharedCall Read = new SharedCall.Read("k", new());

    private readonly Channel<Uri> _called = Channel.CreateUnbounded<Uri>();
    private readonly List<ScriptedNode> _nodes = [];
    private readonly ConcurrentDictionary<Uri, CallStream> _connections = new();
    private uint _lastNumber;
    private Uri[] _owners = [];
    private Uri? _leader;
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
        _sender = new NodeSender(
            new()
            {
                Nodes = _owners,
                RingInterval = null,
                TimeProvider = new FakeTimeProvider(),
                ConnectTimeout = TimeSpan.FromMinutes(1),
            },
            NullLogger.Instance
        );
        for (var index = 0; index < _owners.Length; index++)
        {
            var owner = _owners[index];
            var connections = index + 1;
            await RedisServer.UntilAsync("the connection is shared", () =>
            {
                // A request of its own gets an answer, but a call on the new connection does not.
                for (var call = 0; call < 4; call++)
                {
                    _ = SendAsync(new SharedCall.Read(Opening, new()), [owner]);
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
    public async Task Calls_that_a_log_runs_go_to_its_leader()
    {
        foreach (var leader in _owners)
        {
            _leader = leader;
            Assert.Equal(leader, await ReceiverOfAsync(Read, _owners));
            Assert.Equal(leader, await ReceiverOfAsync(new SharedCall.OnKey(KeyCommand.Of("INCR", "k")), _owners));
            Assert.Equal(leader, await ReceiverOfAsync(new SharedCall.Write("k", null, new()), _owners));
        }
    }

    [Fact]
    public async Task Calls_that_the_owners_serve_ignore_the_leader()
    {
        _leader = _owners[2];
        Assert.Equal(_owners[0], await ReceiverOfAsync(new SharedCall.Write("k", null, new() { W = 1 }), _owners));

        _sender.Nodes.UseLocal(["k"]);
        Assert.Equal(_owners[0], await ReceiverOfAsync(new SharedCall.Write("k", null, new()), _owners));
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
    public async Task An_owner_that_answers_a_stale_read_is_passed_over()
    {
        var read = SendAsync(Read, _owners);
        var preferred = await _called.Reader.ReadAsync(Cancel);
        await _connections[preferred].Send(_lastNumber, new SharedReply.Succeeded(new ReadOutcome.NotFound(null) { MayBeStale = true }));
        var other = await _called.Reader.ReadAsync(Cancel);
        await _connections[other].Send(_lastNumber, new SharedReply.Succeeded(new ReadOutcome.NotFound(null)));
        Assert.False(Replies.IsStale(await read));
        Assert.NotEqual(preferred, await ReceiverOfAsync(Read, _owners));
    }

    [Fact]
    public async Task An_owner_that_refuses_the_upgrade_is_passed_over()
    {
        // The order is random, so several owners refuse. At least one of them comes first in all but one of ten runs.
        for (var number = 0; number < 9; number++)
        {
            _nodes.Add(await ScriptedNode.StartAsync(404));
        }

        Uri[] owners = [.. _nodes.Skip(2).Select(static node => node.Address)];
        await RedisServer.UntilAsync("a call is shared", async () =>
        {
            var calls = Enumerable.Range(0, 4).Select(_ => SendAsync(Read, owners)).ToList();
            await Task.WhenAny(Task.WhenAll(calls), _called.Reader.WaitToReadAsync(Cancel).AsTask());
            return _called.Reader.TryRead(out _);
        });
    }

    private Task<Sent> SendAsync(SharedCall shared, Uri[] owners)
    {
        var ids = owners.ToDictionary(static owner => owner.Authority);
        var ring = new RingStatus("1", Slot.Count, [new SlotRange(0, Slot.Count - 1, [.. ids.Keys]) { Leader = _leader?.Authority }])
        {
            Members = [.. ids.Keys.Select(static id => new RingMember(id, id, null, Up: true))],
        };
        _sender.Nodes.Use(ring, ids);
        var call = new Call(shared is SharedCall.Read ? CallKind.Read : CallKind.Write, TimeSpan.FromMinutes(1))
        {
            Shared = shared,
            Key = "k",
        };
        return _sender.SendAsync(call, Cancel).AsTask();
    }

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
        _connections[self] = calls;
        await Task.WhenAny(calls.ReceiveAsync(SharedCall.BytesMax, ReceiveAsync));

        ValueTask ReceiveAsync(uint number, byte[] frame)
        {
            if (CallCodec.Read(frame) is SharedCall.Read read && read.Key == Opening)
            {
                return default;
            }

            _lastNumber = number;
            return _called.Writer.WriteAsync(self, Cancel);
        }
    }
}
