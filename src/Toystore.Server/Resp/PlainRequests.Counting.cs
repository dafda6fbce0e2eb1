using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Requests;
using Toystore.Node.Routing;

namespace Toystore.Server.Resp;

/// <content><c>EXISTS</c>, <c>DEL</c> and <c>UNLINK</c>, which read their keys in a batch, and count those that have a value.</content>
internal sealed partial class PlainRequests
{
    /// <summary>True for a command that counts its keys.</summary>
    public bool Counts(Command command) =>
        ReferenceEquals(command, _exists) || ReferenceEquals(command, _del) || ReferenceEquals(command, _unlink);

    private static async Task<Reply> CountAsync(List<Entry> reads, SessionKeys keys)
    {
        reads.RemoveAll(static read => !read.HasValue);
        if (reads is not [{ Command.Writes: true }, ..])
        {
            return new Reply.Integer(reads.Count);
        }

        // The deletes begin on this thread, so that they join one batch.
        var deletes = reads.Select(static read => read.Request.Key(read.Word)).Distinct().Select(DeleteAsync);
        var replies = await Task.WhenAll(deletes);
        return Errors.OfSeveral(replies) ?? new Reply.Integer(replies.Length);

        async Task<Reply> DeleteAsync(Key key) => await keys.SetAsync(key, null) ?? Reply.One;
    }

    // Each delete is a request of the node, of which a few long pipelines must not take all.
    private bool TryAddDeletes(DoorBatches batches, Command command, RespRequest request, RespSession session)
    {
        var keys = request.Count - 1;
        if (session.Deletes + keys > 2 * DeletesMax || !TryAddReads(batches, command, request, session.Version))
        {
            return false;
        }

        _deletes += keys;
        session.CountDeletes(keys);
        return true;
    }

    // Writes the reply for the entries from `first` on, as far as this node's own copies tell it.
    private void WriteCount(int first, int version)
    {
        var found = 0;
        for (var index = first; index < _entries.Count; index++)
        {
            found += _entries[index].Read == BatchRead.Found ? 1 : 0;
        }

        ReplyWriter.Write(_replies, found < 2 ? Reply.Of(found == 1) : new Reply.Integer(found), version);
    }
}
