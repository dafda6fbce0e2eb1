using Toystore.Commands;

namespace Toystore.Node.Routing;

/// <summary>A request about keys, as far as <see cref="ConnectionRuns"/> has to know it. A transaction is one for each command.</summary>
/// <param name="Words">The words.</param>
/// <param name="Keys">The indexes of the keys among them.</param>
/// <param name="Writes">True if it may change keys.</param>
/// <param name="Kind">The way in which it runs.</param>
internal readonly record struct RunRequest(Words Words, KeyPlaces Keys, bool Writes, RunKind Kind)
{
    /// <summary>True if it must not share a round with the client's other requests for its keys.</summary>
    public bool NeedsOwnRound { get; init; }
}

/// <summary>The ways in which a request runs.</summary>
internal enum RunKind : byte
{
    /// <summary>Without a leader, in a batch of plain requests.</summary>
    Batched,

    /// <summary>Without a leader, as one of the <see cref="PackedReads"/> of a batch.</summary>
    PackedRead,

    /// <summary>Without a leader, by itself.</summary>
    Direct,

    /// <summary>As a job, or as a part of a transaction in one slot.</summary>
    Job,

    /// <summary>As the job of a script.</summary>
    Script,

    /// <summary>As a part of a transaction with keys of several slots.</summary>
    InWideTransaction,
}
