using System.Buffers;
using System.IO.Pipelines;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Runtime;
using Toystore.Server.Resp;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Network;
using Toystore.Simulation.Scheduling;

namespace Toystore.Simulation.Redis;

/// <summary>
/// A Redis client's connection to a simulated node. It sends bytes, and parses the replies, in RESP2. A reply is null if the connection has
/// broken before it. Dispose of it when all replies are there, so that another client can use it.
/// </summary>
internal sealed class RedisConnection : IDisposable
{
    private static readonly TimeSpan GapMax = TimeSpan.FromMicroseconds(200); // between two pieces of a pipeline

    private readonly EventLoop _loop;
    private readonly Chance _chance;
    private readonly NodeCounters _counters;
    private readonly ClientCalls _calls;
    private readonly Action<RedisConnection> _release;
    private readonly ArrivalPipe _requests = new();
    private readonly Queue<TaskCompletionSource<Reply?>> _unanswered = new();
    private (long? Call, long StaleReads, long Fallbacks) _atSending; // of the last pipeline

    /// <param name="loop">The world's loop.</param>
    /// <param name="chance">Decides where the bytes of a pipeline are split.</param>
    /// <param name="counters">The node's counters.</param>
    /// <param name="calls">The calls of the node's clients, where each pipeline counts as one.</param>
    /// <param name="release">Takes the connection back when its client is done.</param>
    public RedisConnection(EventLoop loop, Chance chance, NodeCounters counters, ClientCalls calls, Action<RedisConnection> release)
    {
        _loop = loop;
        _chance = chance;
        _counters = counters;
        _calls = calls;
        _release = release;
        NodeSide = new Pipes(_requests, new ReplyPipe(Take));
    }

    /// <summary>The bytes as the node reads and writes them.</summary>
    public IDuplexPipe NodeSide { get; }

    /// <summary>True once the node has closed the connection, or its process has ended.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>The receiver of what arrives while no request is open: the messages of a subscription.</summary>
    public Action<Reply>? Pushed { get; set; }

    /// <summary>True if the node has counted a fallback since the last pipeline was sent. No Redis reply says that it is one.</summary>
    public bool MayHaveFallenBack => _counters.Fallbacks != _atSending.Fallbacks;

    /// <summary>True if the node has counted a stale read since the last pipeline was sent. No Redis reply says that either.</summary>
    public bool MayHaveReadStale => _counters.StaleReads != _atSending.StaleReads;

    /// <summary>True if the node has counted a stale read since the last pipeline was sent, and has had no other client.</summary>
    public bool HasReadStale => MayHaveReadStale && _calls.WasAlone(_atSending.Call);

    /// <summary>Returns the requests of a transaction.</summary>
    public static Words[] Transaction(params IEnumerable<Words> commands) => [Words.Of("multi"), .. commands, Words.Of("exec")];

    /// <summary>Sends requests together, and returns the reply to the last one.</summary>
    public Task<Reply?> AskAsync(params IReadOnlyList<Words> requests) => Send(requests)[^1];

    /// <summary>Sends requests together, and returns their replies. All earlier ones must have been answered.</summary>
    public List<Task<Reply?>> Send(IReadOnlyList<Words> requests)
    {
        Invariant.Require(_unanswered.Count == 0, "a connection has one pipeline at a time");
        if (IsBroken)
        {
            return [.. requests.Select(static _ => Task.FromResult<Reply?>(null))];
        }

        _atSending = (_calls.Begin(), _counters.StaleReads, _counters.Fallbacks);
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var request in requests)
        {
            ReplyWriter.Write(bytes, Reply.Of(request.Kept().All.Select(static word => new Reply.Bulk(word))), version: 2);
            _unanswered.Enqueue(new TaskCompletionSource<Reply?>());
        }

        // TCP may split the bytes anywhere.
        var split = _chance.Hits(0.2) ? _chance.Next(1, bytes.WrittenCount) : bytes.WrittenCount;
        Deliver(bytes.WrittenMemory[..split]);
        if (split < bytes.WrittenCount)
        {
            _loop.After(_chance.Between(TimeSpan.Zero, GapMax), _loop.World, () => Deliver(bytes.WrittenMemory[split..]));
        }

        return [.. _unanswered.Select(static reply => reply.Task)];
    }

    /// <summary>Ends the connection, and all waits for replies.</summary>
    public void Break()
    {
        IsBroken = true;
        while (_unanswered.Count > 0)
        {
            AnswerNext(null);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _release(this);

    private void Deliver(ReadOnlyMemory<byte> bytes)
    {
        _requests.Append(bytes);
        _requests.Wake();
    }

    private void Take(Reply reply)
    {
        if (_unanswered.Count > 0)
        {
            AnswerNext(reply);
        }
        else if (!IsBroken)
        {
            (Pushed ?? throw new InvalidOperationException($"Nobody has asked for the reply {reply}."))(reply);
        }
    }

    private void AnswerNext(Reply? reply)
    {
        var waiting = _unanswered.Dequeue();
        if (_unanswered.Count == 0)
        {
            _calls.End();
        }

        EventLoop.Outside(() => waiting.SetResult(reply));
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
