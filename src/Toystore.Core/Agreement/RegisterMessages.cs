using Toystore.Core.Placement;

namespace Toystore.Core.Agreement;

/// <summary>A request to an acceptor or a learner (docs/decisions/0010), encoded by <see cref="RegisterCodec"/>.</summary>
internal abstract record RegisterRequest
{
    private RegisterRequest() { }

    /// <summary>
    /// Asks for the promise to accept nothing below this ballot, and for the decree accepted so far. <paramref name="To"/>: the acceptor
    /// that is asked; without a disk when founding.
    /// </summary>
    public sealed record Prepare(Instance Instance, AcceptorName To, Ballot Ballot) : RegisterRequest;

    /// <summary>Asks to accept this decree. Only <paramref name="To"/> may accept it, on the disk that holds its promise.</summary>
    public sealed record Accept(Instance Instance, AcceptorName To, Ballot Ballot, Decree Decree) : RegisterRequest;

    /// <summary>Tells that this decree has been chosen.</summary>
    public sealed record Learn(Decree Decree) : RegisterRequest;

    /// <summary>Asks for the node's disk and the newest decree that it knows.</summary>
    public sealed record Ask : RegisterRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly Ask Instance = new();
    }

    /// <summary>Tells that an operator has forced this decree, which then holds whatever lineage the receiver knows.</summary>
    public sealed record Force(Decree Decree) : RegisterRequest;
}

/// <summary>The answer to a request. <see cref="Name"/> is the sender.</summary>
/// <param name="Name">The node that answers, with its present disk.</param>
internal abstract record RegisterReply(AcceptorName Name)
{
    /// <summary>The promise, with the vote that was given before; null if there was none.</summary>
    public sealed record Promised(AcceptorName Name, Instance Instance, Ballot Ballot, Vote? Vote) : RegisterReply(Name);

    /// <summary>The confirmation that the decree was accepted.</summary>
    public sealed record Accepted(AcceptorName Name, Instance Instance, Ballot Ballot) : RegisterReply(Name);

    /// <summary>
    /// A refusal, because the acceptor has promised <paramref name="By"/>, a higher ballot than <paramref name="Ballot"/>.
    /// </summary>
    public sealed record Beaten(AcceptorName Name, Instance Instance, Ballot Ballot, Ballot By) : RegisterReply(Name);

    /// <summary>A refusal, because the node is behind: it does not know the decree that this instance follows.</summary>
    public sealed record Behind(AcceptorName Name, Instance Instance) : RegisterReply(Name);

    /// <summary>A refusal, because the instance is over; with the newest decree.</summary>
    public sealed record Overtaken(AcceptorName Name, Decree Newest) : RegisterReply(Name);

    /// <summary>The confirmation that the node knows the decree that it was told.</summary>
    public sealed record Learned(AcceptorName Name, Epoch Epoch) : RegisterReply(Name);

    /// <summary>The newest decree that the node knows; null for none.</summary>
    public sealed record Known(AcceptorName Name, Decree? Newest) : RegisterReply(Name);

    /// <summary>
    /// A refusal that the same request would get again. <paramref name="Instance"/>: the instance that the request was about (for a decree
    /// told, the one after it). <paramref name="Newest"/>: the epoch of the newest decree that the refusing node knows; 0 of lineage 0 for
    /// none.
    /// </summary>
    public sealed record Refused(AcceptorName Name, Instance Instance, Refusal Reason, Epoch Newest) : RegisterReply(Name);
}

/// <summary>The reason why an acceptor or a learner refuses.</summary>
internal enum Refusal : byte
{
    /// <summary>
    /// The node belongs to another lineage: to another cluster, or to this one before or after an operator forced a topology.
    /// </summary>
    OtherLineage = 1,

    /// <summary>The node was given another list of seeds, has voted under another, or is no seed.</summary>
    OtherSeeds = 2,

    /// <summary>The node, or its disk, is another one than the request names.</summary>
    OtherDisk = 3,

    /// <summary>The decree does not name the node with its present disk.</summary>
    NotNamed = 4,

    /// <summary>
    /// The node knows another decree of the same epoch, or has accepted another at the same ballot, or the decree does not fit the
    /// instance: a mistake that a human should look at.
    /// </summary>
    Conflict = 5,

    /// <summary>The acceptor knows of no promise for this ballot. If it did promise, its disk is an older copy of itself.</summary>
    Forgotten = 6,

    /// <summary>The node knows a decree whose number is not lower than that of the forced one.</summary>
    NotNewer = 7,
}
