using System.IO.Pipelines;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>
/// One connection of a Redis client. Requests begin as they arrive, and run in parallel; their replies are sent in the order of the
/// requests. A request that could take effect out of order begins when the earlier ones have ended (<see cref="RequestOrder"/>).
/// </summary>
/// <remarks>
/// Two loops share the work. The <em>reader</em>, here, takes each request and begins it: a <c>GET</c> with its neighbours, and any
/// other by itself. The <see cref="ReplyLoop"/> awaits the replies and sends them. While none is queued, the reader writes them itself.
/// <code>
/// IncomingRequests ─► reader ─┬─ GetGatherer ─────┬─► ReplyQueue ─► ReplyLoop ─► ReplyOutput
///                             └─ RequestStarter ──┘
/// </code>
/// </remarks>
internal sealed class RespConnection : IDisposable
{
    private readonly RespSession _session;
    private readonly RespStats _stats;
    private readonly ValueMemoryPools _rooms;
    private readonly ToystoreNode? _node;
    private readonly ConnectionClosing _closing;
    private readonly IncomingRequests _incoming;
    private readonly ReplyQueue _queue;
    private readonly ReplyLoop _replies;
    private readonly RequestOrder _order;
    private readonly GetGatherer _gets;
    private readonly RequestStarter _starter;
    private readonly PipelinePause _pause;
    private readonly CacheWrites _cacheWrites;

    public RespConnection(
        IDuplexPipe pipe,
        RespSession session,
        CommandTable commands,
        Connections connections,
        RequestRecorder recorder,
        int bulkBytesMax,
        ValueMemoryPools rooms,
        ToystoreNode? node,
        TimeProvider time,
        ILogger logger
    )
    {
        _session = session;
        _stats = connections.Stats;
        _rooms = rooms;
        _node = node;
        _closing = new ConnectionClosing(pipe.Input, session, time);
        var runner = new RequestRunner(session, commands, connections, recorder, logger);
        var output = new ReplyOutput(pipe.Output, session, connections.Stats, runner, _closing, time);
        _incoming = new IncomingRequests(pipe.Input, bulkBytesMax, session, output, _closing, time);
        _queue = new ReplyQueue(session, connections, _incoming, output);
        _replies = new ReplyLoop(session, _queue, output, runner, recorder, rooms, time, logger);
        _order = new RequestOrder(session, _incoming, _queue, output);
        _gets = new GetGatherer(session, commands, connections, node, _order, _queue, _replies, output, time);
        var choice = new CommandChoice(session, commands, connections.Monitors);
        _starter = new RequestStarter(session, connections, rooms.Operations, choice, _order, runner, _incoming, _queue, output, time);
        _pause = new PipelinePause(node, _order, _queue);
        _cacheWrites = new CacheWrites(session, commands, _gets, _incoming, _queue);
    }

    /// <summary>Serves the connection until either side closes it.</summary>
    public async Task RunAsync()
    {
        _session.Wake = _queue.Wake;
        _session.Ended = _closing.Ended;
        var answering = _replies.RunAsync();
        try
        {
            await ReadAsync();
        }
        catch (RespException problem)
        {
            _session.IsEnding = true;
            await _gets.EndAsync();
            await _queue.AddAsync(new PendingReply(new ValueTask<Reply>(new Reply.Error($"ERR Protocol error: {problem.Message}"))));
        }
        catch (Exception end) when (ConnectionClosing.IsEnd(end) || end is ChannelClosedException)
        {
            // the client is gone
        }
        finally
        {
            try
            {
                await _gets.EndAsync();
            }
            finally
            {
                _session.Subscriptions?.Dispose();
                _queue.Complete();
                await _incoming.Input.EndAsync();
                await answering;
            }
        }
    }

    /// <inheritdoc cref="ConnectionClosing.End"/>
    public void End() => _closing.End();

    /// <inheritdoc cref="ConnectionClosing.GiveUp"/>
    public void GiveUp(bool isGone) => _closing.GiveUp(isGone);

    /// <summary>Describes a client that has stopped sending; null while it may send more. Safe to call from any thread.</summary>
    public ClosedClient? FindClosed(Socket? socket) =>
        _closing.ClosedFor(socket) is { } silentFor ? new ClosedClient(silentFor, _session.HasLeft, _order.FollowsOwnWrite) : null;

    /// <inheritdoc/>
    public void Dispose() => _incoming.Dispose();

    private async Task ReadAsync()
    {
        while (!_session.IsEnding)
        {
            if (!_incoming.Input.TryTakeKept())
            {
                _incoming.Input.Take(await _incoming.Input.ReadAsync());
            }

            _incoming.NoteArrival();
            _queue.TakeOutput();
            _order.NoteArrival();
            var unparsed = _incoming.Input.Unparsed.Length;
            while (!_session.IsEnding)
            {
                if (_session.IsAdmitted)
                {
                    _incoming.Parser.ParseAhead(ref _incoming.Input.Unparsed);
                }

                if (_incoming.Next() is { } request)
                {
                    request.Database = _session.Transaction?.Database ?? _session.Database;
                    if (_node?.Caches is { WantsRequests: true } caches && !await _cacheWrites.PassAsync(caches, request))
                    {
                        _session.IsEnding = true;
                        request.Dispose();
                        break;
                    }

                    if (!_gets.TryAdd(request))
                    {
                        await _gets.EndAsync();
                        await _pause.BeforeAsync(request);
                        await _starter.BeginAsync(request);
                    }
                    else if (_gets.Count == PipelinedGets.CountMax)
                    {
                        await _gets.EndAsync();
                    }
                }
                else if (_incoming.Parser.Wanted > 0)
                {
                    // A large argument is read only once there is memory for it.
                    await _gets.EndAsync();
                    var room = _rooms.Writes.For(isLocal: _incoming.Parser.Unfinished.HasLocalKey(_node));
                    _incoming.Parser.Grant(await room.TakeAsync(_incoming.Parser.Wanted));
                }
                else
                {
                    break;
                }
            }

            _stats.Add(RespCount.BytesIn, unparsed - _incoming.Input.Unparsed.Length);
            await _gets.EndAsync();
            await _cacheWrites.EndAsync();
            _incoming.Input.Release();
            _incoming.CountUnfinished();
            await _queue.SendWrittenAsync();
            _queue.ReleaseOutput();
            if (_incoming.Input.IsOver || (_incoming.Input.KeptBytes > 0 && _session.HasLeft))
            {
                return;
            }
        }
    }
}
