using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>
/// Gathers the neighbouring <c>GET</c>s of a connection (<see cref="PipelinedGets"/>). Only the connection's reader uses this, and has to
/// <see cref="EndAsync"/> them before it begins another request or awaits anything.
/// </summary>
internal sealed class GetGatherer(
    RespSession session,
    CommandTable commands,
    Connections connections,
    ToystoreNode? node,
    RequestOrder order,
    ReplyQueue queue,
    ReplyLoop replies,
    ReplyOutput output,
    TimeProvider time
)
{
    private readonly Command? _get = commands.Find("get"u8);
    private PipelinedGets? _open;

    /// <summary>The number of requests that have been gathered since the last <see cref="EndAsync"/>.</summary>
    public int Count => _open?.Count ?? 0;

    private bool MayGather =>
        session is { Transaction: null, IsWatching: false, IsEnding: false, Silence: Silence.None, R: null, Tracking: null }
        && !output.IsCut
        && !session.IsListening;

    /// <summary>Adds a request to those before it, if it is a <c>GET</c> of a global key, and nothing keeps it from beginning.</summary>
    public bool TryAdd(RespRequest request)
    {
        if (
            request is not { Count: 2, Problem: null }
            || !request.Is(0, "GET"u8)
            || node is null
            || _get is null
            || !MayGather
            || !request.TryKeyInPlace(1, out var key)
            || ElementKeys.Has(key.Span)
            || node.IsLocal(key.Span)
            || !connections.MayBegin(_get).IsCompleted
            || !session.Caller.Passes(_get, request)
            || (_open ?? Open(node, _get)) is not { } gets
            || !gets.TryAdd(request, key)
        )
        {
            return false;
        }

        _open = gets;
        order.Runs.AddGathered();
        connections.Monitors.Show(session, _get, request);
        session.LastRequest = gets.Began;
        session.LastCommand = _get.Name;
        return true;
    }

    /// <summary>Has the gathered requests read and answered.</summary>
    public ValueTask EndAsync()
    {
        if (_open is not { } gets)
        {
            return default;
        }

        _open = null;
        if (queue.IsEmpty && session.Subscriptions is null)
        {
            replies.AnswerFirst(gets);
            return default;
        }

        return queue.AddGetsAsync(gets);
    }

    // Returns null if the node takes no requests, or the GET is to be an operation. A long value would wait in memory as its reply.
    private PipelinedGets? Open(ToystoreNode serving, Command get)
    {
        order.EndRunIfIdle();
        return (order.Runs.TakesGetAlong && !output.WasLong) || serving.CommandsFor(writes: false, out _) is not { } router
            ? null
            : new PipelinedGets(serving, router.Observer, get, session, time);
    }
}
