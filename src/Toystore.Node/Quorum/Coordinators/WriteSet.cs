using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>Writes of different records in one slot. Each owner stores either all of them or none.</summary>
/// <param name="places">The places of the records.</param>
/// <param name="writes">The write of each.</param>
/// <param name="options">The W and the durability, and whether the outcome has a context.</param>
internal sealed class WriteSet(StoreKey[] places, ClientWrite[] writes, WriteOptions options)
{
    /// <summary>The places of the records.</summary>
    public StoreKey[] Places => places;

    /// <summary>The write of each record, for a <see cref="SetWriter"/>, which completes them in place.</summary>
    public ClientWrite[] Writes => writes;

    /// <summary>The W and the durability, and whether the outcome has a context.</summary>
    public WriteOptions Options => options;

    /// <summary>The slot of the first record.</summary>
    public Slot Slot => places[0].Slot;

    /// <summary>The deadline after which the writes do not begin, since their client may have been told that they are unknown.</summary>
    public required Deadline BeginBy { get; init; }

    /// <summary>The deadline of the outcome.</summary>
    public required Deadline Deadline { get; init; }

    /// <summary>Returns true if this node's cached collection already has a record's write; null if nothing is cached.</summary>
    public Predicate<Key>? IsKnown { get; init; }

    /// <summary>The latest dot of each write; <c>default</c> until it has one.</summary>
    public Dot[] Dots { get; } = new Dot[places.Length];
}
