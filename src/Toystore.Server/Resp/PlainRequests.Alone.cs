using System.Buffers;
using Toystore.Commands;
using Toystore.Node.Routing;

namespace Toystore.Server.Resp;

/// <content>Requests that their batches have not done, which take the way of single ones, all at once.</content>
internal sealed partial class PlainRequests
{
    private readonly List<(int At, Command Command, RespRequest Request)> _postponed = [];

    /// <summary>
    /// The reads whose replies are too large to wait here, each with its place in <see cref="Replies"/>. They have to run again when their
    /// reply is next.
    /// </summary>
    public IReadOnlyList<(int At, Command Command, RespRequest Request)> Postponed => _postponed;

    private async Task ReplaceAsync(RespSession session)
    {
        var expected = _replies.WrittenSpan.ToArray();
        var anew = new Task<Reply>?[_entries.Count];
        for (var first = 0; first < _entries.Count; first = NextRequest(first))
        {
            anew[first] = RunAlone(first, session);
        }

        _replies.ResetWrittenCount();
        for (var index = 0; index < _entries.Count; )
        {
            var entry = _entries[index];
            if (anew[index] is not { } running)
            {
                _replies.Write(expected.AsSpan(entry.At..(++index < _entries.Count ? _entries[index].At : expected.Length)));
                if (entry is { Writes: false, IsCounted: false } && entry.Batch!.TryValueOf(entry.Number, out var value))
                {
                    WriteValue(value.GetValueOrDefault().Span, value is not null, session.Version);
                }

                continue;
            }

            var reply = await running;
            if (reply is not Reply.Later)
            {
                ReplyWriter.Write(_replies, reply, session.Version);
            }
            else
            {
                _postponed.Add((_replies.WrittenCount, entry.Command, entry.Request));
            }

            if (reply is Reply.Error)
            {
                entry.Command.Calls.Fail();
                session.Stats.Observe(reply);
            }

            index = NextRequest(index);
        }
    }

    // Returns the index of the first entry after those of a request.
    private int NextRequest(int first) =>
        _entries.FindIndex(first + 1, static entry => entry.IsFirst) is >= 0 and var next ? next : _entries.Count;

    // Returns null if the batches have done the request.
    private Task<Reply>? RunAlone(int first, RespSession session)
    {
        var (entry, keys) = (_entries[first], NextRequest(first) - first);
        return _entries.FindIndex(first, keys, static key => !key.IsDone) < 0 ? null
            : entry.IsCounted && _entries.Slice(first, keys) is var reads && reads.TrueForAll(static read => read.IsConfirmed)
                ? CountAsync(reads, session.Keys)
            : !entry.Writes ? ReadAsync(entry, session)
            : ReferenceEquals(entry.Command, _mSet) ? WriteRestAsync(_entries.Slice(first, keys), session.Keys)
            : entry.Outcome is { } outcome ? Task.FromResult(Errors.Of(outcome))
            : entry.Command.RunAsync(session, entry.Request).AsTask();
    }

    private static async Task<Reply> ReadAsync(Entry entry, RespSession session)
    {
        var reply = await entry.Command.RunAsync(session, entry.Request);
        if (reply is Reply.Long many)
        {
            await many.Others.EndAsync();
        }

        return RespConnection.IsLarge(reply) ? Reply.Later.Instance : reply;
    }

    // Writes only the keys of an MSET of which nothing is stored: another one may have been read and overwritten since. After a failure it
    // writes none, since the time of the request may be up.
    private static async Task<Reply> WriteRestAsync(List<Entry> pairs, SessionKeys keys)
    {
        var failure = pairs
            .Select(static pair => pair.Outcome)
            .FirstOrDefault(static outcome => outcome is not (null or WriteOutcome.Done));
        return Errors.OfSeveral(await keys.EachAsync(pairs.Count, index => WriteAsync(pairs[index]))) ?? Reply.Ok;

        async ValueTask<Reply> WriteAsync(Entry pair) =>
            (pair.Outcome ?? failure) switch
            {
                null => await keys.SetAsync(pair.Request.Key(pair.Word), new Value(pair.Request.Take(pair.Word + 1))) ?? Reply.Ok,
                WriteOutcome.Done => Reply.Ok,
                var outcome => Errors.Of(outcome),
            };
    }
}
