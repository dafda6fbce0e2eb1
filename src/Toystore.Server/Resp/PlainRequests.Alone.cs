using System.Buffers;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Server.Resp;

/// <content>Requests that their batches have not done, which take the way of single ones, all at once.</content>
internal sealed partial class PlainRequests
{
    private readonly List<(int At, Command Command, RespRequest Request)> _postponed = [];
    private readonly Dictionary<Key, (Entry Entry, Task<Reply> Reply)> _readsAlone = []; // the last one of each key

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
            var entry = _entries[first];
            anew[first] =
                entry.Writes ? WriteAlone(entry, session)
                : entry.IsPacked ? ReadAsJob(entry, session)
                : ReadAlone(first, session);
        }

        _readsAlone.Clear();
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
            if (entry.IsPacked && ReplyOutput.IsLarge(reply))
            {
                KeepLarge(entry, reply, session);
            }
            else if (reply is not Reply.Later)
            {
                ReplyWriter.Write(_replies, entry.Request.Place.FormOf(reply, session), session.Version);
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

    // Returns null if the batch has done the write.
    private static Task<Reply>? WriteAlone(in Entry entry, RespSession session) =>
        entry.Attempt switch
        {
            { StartsAgain: true } => entry.Command.RunAsync(session, entry.Request).AsTask(),
            { Outcome: WriteOutcome.Done } => null,
            var failed => Task.FromResult(Errors.Of(failed.Outcome!)),
        };

    // Returns null if the batches have done the read. A read that runs alone may find a newer value than a later one has found in its
    // batch, so all later reads of its keys follow it.
    private Task<Reply>? ReadAlone(int first, RespSession session)
    {
        var reads = CollectionsMarshal.AsSpan(_entries)[first..NextRequest(first)];
        var areConfirmed = AreConfirmed(first); // before all else, since a late answer may arrive at any moment
        var areDone = true;
        var found = 0;
        List<Task<Reply>>? earlier = null;
        foreach (ref readonly var read in reads)
        {
            areDone &= read.IsDone;
            found += read.HasValue ? 1 : 0;
            if (_readsAlone.Count > 0 && _readsAlone.TryGetValue(read.Request.Key(read.Word), out var last))
            {
                if (ReferenceEquals(read.Command, _get) && ReferenceEquals(last.Entry.Command, _get))
                {
                    return read.IsConfirmed ? last.Reply : ShareAsync(last.Reply, session);
                }

                (earlier ??= []).Add(last.Reply);
            }
        }

        if (earlier is null && areConfirmed)
        {
            return areDone ? null : Task.FromResult<Reply>(new Reply.Integer(found));
        }

        var reading = ReadAsync(reads[0], session, after: Task.WhenAll(earlier ?? []));
        foreach (ref readonly var read in reads)
        {
            _readsAlone[read.Request.Key(read.Word)] = (read, reading);
        }

        return reading;
    }

    // Answers a GET with the reply to an earlier one, which began after both had arrived.
    private static async Task<Reply> ShareAsync(Task<Reply> reading, RespSession session)
    {
        var reply = await reading;
        if (reply is Reply.Bulk or Reply.Null)
        {
            session.CountLookup(isFound: reply is Reply.Bulk);
        }

        return reply;
    }

    private static async Task<Reply> ReadAsync(Entry entry, RespSession session, Task after)
    {
        await after;
        var reply = await entry.Command.RunAsync(session, entry.Request);
        if (reply is Reply.Long many)
        {
            await many.Others.EndAsync();
        }

        return ReplyOutput.IsLarge(reply) ? Reply.Later.Instance : reply;
    }
}
