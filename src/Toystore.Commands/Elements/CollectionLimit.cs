using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Commands;

/// <summary>
/// Keeps a collection from growing beyond its share of the memory, and refuses nothing that is needed to drain it. It may be well over the
/// limit already: after a merge, or at a leader with less memory.
/// </summary>
/// <remarks>
/// A command may add one element to a full collection if it removes as much, as <c>XADD MAXLEN</c> does, or <c>LMOVE</c> within one list.
/// Consumer groups have to write in order to read, so they have a reserve that producers cannot use. Deliveries get only half of it, so
/// that a new consumer can still claim and acknowledge what is pending. The workers of a work queue use that reserve to update its jobs.
/// </remarks>
/// <param name="bytesMax">The <see cref="Collection.Size"/> of a full collection, in bytes.</param>
internal sealed class CollectionLimit(long bytesMax)
{
    private const int PendingEntryBytes = Collection.BytesOfElement + 256; // with the names of its group and its consumer

    private Collection? _overfilled; // the full collection to which the running command has added an element

    private long ReserveBytes => bytesMax / 2;

    private long DeliveryReserveBytes => ReserveBytes / 2;

    /// <summary>Checks the change of an element.</summary>
    /// <exception cref="CommandException">The collection is full.</exception>
    public void BeforeChange(Key key, Collection collection, Element? before, Element? after)
    {
        if (after is null || after.Length <= before?.Length)
        {
            return;
        }

        var excess = collection.Size + after.Length - bytesMax;
        switch (collection.RoleOf(after))
        {
            case ElementRole.Content when excess > 0 && excess <= ReserveBytes && before is not null && QueueKeys.IsBookkeeping(key):
                break;
            case ElementRole.Content when excess > Math.Min(collection.SizeOfGroups, DeliveryReserveBytes / 2):
                _overfilled = _overfilled is null ? collection : throw Full();
                break;
            case ElementRole.Pending when before is null:
                RequireReserve(DeliveryReserveBytes);
                break;
            case ElementRole.Pending or ElementRole.Reader:
                RequireReserve(ReserveBytes);
                break;
            default:
                break;
        }

        // Only the groups' own part of the excess counts against their reserve.
        void RequireReserve(long bytes)
        {
            if (Math.Min(excess, collection.SizeOfGroups + after.Length) > bytes)
            {
                throw Full("acknowledge pending entries, read with a smaller COUNT, or delete unused groups and consumers");
            }
        }
    }

    /// <summary>Checks the changes of a command, which begin at the index <paramref name="first"/> of the journal.</summary>
    /// <exception cref="CommandException">The command has made a full collection larger.</exception>
    public void AfterCommand(List<Change> journal, int first)
    {
        if (_overfilled is not null && GrowthOf(_overfilled, journal.Skip(first)) > 0)
        {
            throw Full();
        }
    }

    /// <summary>Begins a command. Returns the state of the command that calls it, for <see cref="EndCommand"/>.</summary>
    public Collection? BeginCommand()
    {
        var outer = _overfilled;
        _overfilled = null;
        return outer;
    }

    /// <summary>Ends a command.</summary>
    public void EndCommand(Collection? outer) => _overfilled = outer;

    /// <summary>Returns how many entries of a stream one read may deliver, so that their pending entries fit.</summary>
    public long DeliveriesMax(Collection stream) =>
        Math.Max(1, Math.Max(bytesMax - stream.Size, DeliveryReserveBytes / 2) / PendingEntryBytes);

    private static long GrowthOf(Collection collection, IEnumerable<Change> changes) =>
        changes
            .OfType<Change.OfElement>()
            .Where(change => change.Collection == collection)
            .Sum(change => ContentBytesOf(collection, change.After) - ContentBytesOf(collection, change.Before));

    // The name of a list's item is its position, whose length the client does not choose.
    private static long ContentBytesOf(Collection collection, Element? element) =>
        element is null || collection.RoleOf(element) != ElementRole.Content
            ? 0
            : Collection.BytesOfElement + (collection.Type == KeyType.List ? element.Value.Length : element.Length);

    private CommandException Full(string advice = "remove elements, or spread them over several keys") =>
        new(Errors.Of(ErrorCause.TooLarge, $"A collection has to fit into {bytesMax >> 20} MiB of this node's memory: {advice}."));
}
