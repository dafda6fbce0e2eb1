using Toystore.Commands;
using Toystore.Node.Requests;

namespace Toystore.Server.Resp;

/// <content><c>EXISTS</c>, which reads its keys in a batch, and counts those that have a value.</content>
internal sealed partial class PlainRequests
{
    /// <summary>True for a command that counts its keys.</summary>
    public bool Counts(Command command) => ReferenceEquals(command, _exists);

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
