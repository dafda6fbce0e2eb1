using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node;
using Toystore.Node.Insight;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Server.Resp;

/// <summary>
/// <c>GET</c>s that follow each other on a connection, and share one entry of its <see cref="ReplyQueue"/>. They are read when their
/// replies are next, as a part of <see cref="GatheredGets"/>. So they follow all earlier requests, and no value waits in memory for its
/// turn.
/// </summary>
internal sealed class PipelinedGets(ToystoreNode node, RequestObserver observer, Command get, RespSession session, TimeProvider time)
{
    /// <summary>The number of requests that are read at once. The reader parses as many more meanwhile.</summary>
    public const int CountMax = 512;

    private readonly List<(RespRequest Request, Key Key)> _requests = [];
    private readonly Permit? _permit = session.Caller.Permit; // under which the requests were allowed
    private GatheredGets? _gathered; // null if the node has taken none
    private int _place; // of the next request in _gathered
    private int _next;

    /// <summary>The timestamp at which the first request began.</summary>
    public long Began { get; } = time.GetTimestamp();

    /// <summary>The number of requests that have not been answered or taken.</summary>
    public int Count => _requests.Count - _next;

    /// <summary>True if the leader has answered the last <see cref="ReadAsync"/>.</summary>
    public bool IsAnswered => _gathered?.IsAnswered == true;

    /// <summary>The command <c>GET</c>.</summary>
    public Command Command => get;

    /// <summary>Adds a request, unless it has to run by itself to get a span.</summary>
    public bool TryAdd(RespRequest request, Key key)
    {
        if (observer.Gets.IsNextSampled)
        {
            return false;
        }

        observer.Gets.Skip();
        _requests.Add((request, key));
        return true;
    }

    /// <summary>Takes over the requests of the next entry. Returns false if they would be too many.</summary>
    public bool TryAppend(PipelinedGets later)
    {
        var fits = Count + later.Count <= CountMax;
        if (fits)
        {
            _requests.AddRange(later._requests);
        }

        return fits;
    }

    /// <summary>Asks the leader for the keys of the remaining requests, unless their user's rights have changed.</summary>
    public Task ReadAsync()
    {
        _gathered = ReferenceEquals(session.Caller.Permit, _permit) ? node.OpenGets() : null;
        if (_gathered is null)
        {
            return Task.CompletedTask;
        }

        _place = _gathered.Count;
        foreach (var (_, key) in CollectionsMarshal.AsSpan(_requests)[_next..])
        {
            _gathered.Add(key);
        }

        return _gathered.RunAsync();
    }

    /// <summary>
    /// Writes and records the replies up to the first key that was left unread. The later values must not be used: they are older
    /// than the one that this key will show. <paramref name="nextSince"/>: the timestamp from which the replies were next.
    /// </summary>
    public void Answer(ReplyOutput output, RequestRecorder recorder, long nextSince)
    {
        var first = _next;
        var hits = 0;
        for (; Count > 0 && _gathered is not null && _gathered.TryValueOf(_place, out var value); _next++, _place++)
        {
            output.WriteValue(value);
            hits += value is null ? 0 : 1;
        }

        if (_next > first)
        {
            session.Stats.Add(RespCount.Hits, hits);
            session.Stats.Add(RespCount.Misses, _next - first - hits);
            Finish(CollectionsMarshal.AsSpan(_requests)[first.._next], recorder, nextSince);
        }
    }

    /// <summary>Returns the next request, which the caller has to answer and dispose of.</summary>
    public RespRequest Take() => _requests[_next++].Request;

    private void Finish(ReadOnlySpan<(RespRequest Request, Key Key)> answered, RequestRecorder recorder, long nextSince)
    {
        var took = time.GetElapsedTime(nextSince);
        observer.Record(RequestKind.Get, answered.Length, nextSince, error: null);
        get.Calls.Add(took, answered.Length);
        var selection = recorder.Select(answered.Length, nextSince);
        var isSlow = SlowLog.IsSlow(took);
        for (var index = 0; index < answered.Length; index++)
        {
            var request = answered[index].Request;
            if (selection.Has(index))
            {
                recorder.Sample(get, request, selection);
            }

            if (isSlow)
            {
                // The first request stands for all among the slowest commands, or one stall would fill that list.
                recorder.LogSlow(index == 0 ? get : null, request, Began, took);
            }

            request.Recycle();
        }
    }
}
