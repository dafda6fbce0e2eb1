using System.Runtime.CompilerServices;
using Toystore.Core.Versions;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Copies;

/// <content>Records that are voted on. They get their dots before they enter any copy, and enter it only once they are chosen.</content>
internal sealed partial class Replica
{
    /// <summary>A counter that rises whenever a write takes the turn of its key, before it gets its dot or reaches the disk.</summary>
    public long WriteCounter => Turns.Asks;

    /// <summary>
    /// Drafts a write that replaces what it has read from this node's copy, without reading that again. <paramref name="readAt"/>: the
    /// <see cref="WriteCounter"/> before the read. Returns false if another write may have begun since.
    /// </summary>
    public bool TryDraftUnchanged(in StoreKey place, in ClientWrite write, long readAt, out LocalWrite draft)
    {
        // The dot comes first, so that a write which this check misses gets a later one.
        draft = Rules.Draft(Container.Empty, write);
        return Turns.IsUntouchedSince(place, readAt);
    }

    /// <summary>
    /// Gives a write its dot, and stores nothing (<see cref="CopyRules.Draft"/>). That happens in the turn of the key, so a plain write at
    /// this node is either seen or gets a later dot. <paramref name="isOwned"/>: false if this node has no copy.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LocalWrite> DraftAsync(StoreKey place, ClientWrite write, bool isOwned)
    {
        if (!isOwned)
        {
            return Rules.Draft(Container.Empty, write);
        }

        var turn = await Turns.EnterAsync(place);
        try
        {
            if (Turns.Latest(turn) is not { } held && !TryReadToReplace(place, out held))
            {
                held = await ReadToChangeAsync(place);
            }

            return Rules.Draft(held.Container, write);
        }
        finally
        {
            Turns.Leave(turn, null);
        }
    }
}
