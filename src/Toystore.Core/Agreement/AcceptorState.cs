namespace Toystore.Core.Agreement;

/// <summary>The decree that an acceptor accepted, and the ballot at which it did.</summary>
internal sealed record Vote(Ballot Ballot, Decree Decree);

/// <summary>
/// The durable state of an acceptor: on its disk before any other node hears what follows from it. Immutable; encoded by
/// <see cref="AcceptorStateCodec"/>. The promise and the vote belong to the instance after <see cref="Newest"/>; without one, to the
/// founding.
/// </summary>
internal sealed record AcceptorState
{
    private AcceptorState() { }

    /// <summary>The id of the disk that holds this state.</summary>
    public required DiskId Disk { get; init; }

    /// <summary>The newest decree known to be chosen; null before the first. Nodes that are no acceptors know it, too.</summary>
    public Decree? Newest { get; init; }

    /// <summary>The highest ballot promised. Lower ballots are neither promised nor accepted any more.</summary>
    public Ballot Promised { get; init; }

    /// <summary>The decree accepted at the highest ballot; null if none was accepted.</summary>
    public Vote? Vote { get; init; }

    /// <summary>
    /// Returns the state of a new disk. Write it down before any other node hears of <paramref name="disk"/>, which is drawn at random.
    /// </summary>
    public static AcceptorState OfNewDisk(DiskId disk)
    {
        Invariant.Require(disk != default, "a disk's id is not 0");
        return new AcceptorState { Disk = disk };
    }

    /// <summary>
    /// Returns the state of a disk that may be an older copy of itself: another acceptor, with an id of its own, that has promised nothing.
    /// A decree that it knew to be chosen stays known. Write it down first, like the state of a new disk.
    /// </summary>
    public AcceptorState InDoubt(DiskId disk)
    {
        Invariant.Require(disk != Disk, "a disk in doubt gets an id of its own");
        return OfNewDisk(disk) with { Newest = Newest };
    }

    /// <summary>
    /// Returns the state once <paramref name="decree"/> is known to be chosen. Promise and vote are dropped, since their instance is over.
    /// </summary>
    internal AcceptorState Knowing(Decree decree) => new() { Disk = Disk, Newest = decree };

    internal static AcceptorState FromParts(DiskId disk, Decree? newest, Ballot promised, Vote? vote) =>
        new()
        {
            Disk = disk,
            Newest = newest,
            Promised = promised,
            Vote = vote,
        };
}
