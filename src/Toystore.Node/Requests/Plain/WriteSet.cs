using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Writes of different records that are committed together. They are in one slot, unless they are voted on or the cluster has one member.
/// Each owner stores either all of the writes in a slot or none of them.
/// </summary>
/// <param name="places">The places of the records.</param>
/// <param name="writeOf">Returns the write of each, by its index.</param>
/// <param name="options">The W and the durability, and whether the outcome has a context.</param>
internal sealed class WriteSet(StoreKey[] places, Func<int, ClientWrite> writeOf, WriteOptions options)
{
    /// <summary>The places of the records.</summary>
    public StoreKey[] Places => places;

    /// <summary>The write of each record, for a <see cref="Commit"/>, which completes them in place.</summary>
    public ClientWrite[] Writes => field ??= [.. Enumerable.Range(0, places.Length).Select(writeOf)];

    /// <summary>The W and the durability, and whether the outcome has a context.</summary>
    public WriteOptions Options => options;

    /// <summary>The slot of the first record.</summary>
    public Slot Slot => places[0].Slot;

    /// <summary>True if the writes depend on what was read, so that only owners count, and a strict quorum of them.</summary>
    public required bool IsAtomic { get; init; }

    /// <summary>The deadline after which the writes do not begin, since their client may have been told that they are unknown.</summary>
    public required Deadline BeginBy { get; init; }

    /// <summary>The deadline of the outcome.</summary>
    public required Deadline Deadline { get; init; }

    /// <summary>Returns true if this node's cached collection already has a record's write; null if nothing is cached.</summary>
    public Predicate<Key>? IsKnown { get; init; }

    /// <summary>The <see cref="Replica.WriteCounter"/> before the reads, if all were of this node's copies; otherwise null.</summary>
    public long? ReadAloneAt { get; init; }

    /// <summary>The latest dot of each write; <c>default</c> until it has one.</summary>
    public Dot[] Dots { get; } = new Dot[places.Length];

    /// <summary>Returns the write of one record, without a copy of all.</summary>
    public ClientWrite WriteAt(int index) => writeOf(index);

    /// <summary>Returns the set of one write that has to end by a deadline.</summary>
    public static WriteSet Of(Key key, ClientWrite write, WriteOptions options, bool isAtomic, Deadline deadline) =>
        new([StoreKey.Data(key)], _ => write, options)
        {
            IsAtomic = isAtomic,
            BeginBy = deadline,
            Deadline = deadline,
        };
}

/// <summary>The receiver of the outcome of a <see cref="WriteSet"/>. Exactly one method is called, once, on any thread.</summary>
internal interface ICommitListener
{
    /// <summary>Receives the outcome, or the signal to start again.</summary>
    void Committed(WriteAttempt attempt);

    /// <summary>Receives an unexpected exception. The outcome is then unknown.</summary>
    void Failed(Exception problem);
}

/// <summary>An outcome that is awaited.</summary>
internal sealed class AwaitedOutcome : Completion<WriteAttempt>, ICommitListener
{
    /// <inheritdoc/>
    public void Committed(WriteAttempt attempt) => Complete(attempt);

    /// <inheritdoc/>
    public void Failed(Exception problem) => Fail(problem);
}
