using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The terms that one side states when an exchange begins, before it reads a tree (docs/protocols/floors.md, rules 12 to 14). All of them
/// describe that moment, since an exchange only proves something about the data that was there when it began.
/// </summary>
/// <param name="Process">The process that states the terms.</param>
/// <param name="Processes">The set of processes for which the tickets are valid; none if there are no tickets.</param>
/// <param name="Slots">The slots that this side owns and is willing to compare.</param>
/// <param name="Tickets">The ticket of each slot: whatever any member accepted up to this reading has reached an owner, or was never
/// acknowledged.</param>
/// <param name="Floors">The floors of this side.</param>
/// <param name="Knowing">Those of the slots of which this side has lost nothing.</param>
internal sealed record ExchangeTerms(
    ActorId Process,
    ProcessSet Processes,
    SlotSet Slots,
    SlotReadings Tickets,
    SlotReadings Floors,
    SlotSet Knowing
)
{
    /// <summary>
    /// The number of this side's topology. Slots that have changed since the older topology of the two sides are not compared
    /// (docs/protocols/moves.md, rule 12).
    /// </summary>
    public ulong Document { get; init; }

    /// <summary>
    /// This side's positions in the slots that it knows (docs/protocols/writing-behind.md); null in a cluster without a log.
    /// </summary>
    public SlotNumbers? Positions { get; init; }

    /// <summary>The number of times that this side had lost positions. Not sent to the other side.</summary>
    internal int PositionLosses { get; init; }

    /// <summary>The numbers up to which this side knew the log to be cut. Not sent to the other side.</summary>
    internal SlotNumbers? Cuts { get; init; }

    /// <summary>The floors that the other side adopts in settled slots: those of this side, where it has lost nothing.</summary>
    public SlotReadings FloorsToAdopt => Floors.Within(Knowing);

    /// <summary>
    /// Returns the tickets of an exchange between two sides: the lower ones if both are valid for the same processes, otherwise none.
    /// </summary>
    public SlotReadings TicketsWith(ExchangeTerms other) =>
        Processes == ProcessSet.None || Processes != other.Processes ? new SlotReadings() : SlotReadings.Lowest(Tickets, other.Tickets);
}

/// <summary>
/// The progress of an owner with all others: each of them holds all that this owner held up to the reading. Valid for the processes of the
/// tickets that it rests on.
/// </summary>
internal sealed record OwnerRow(ProcessSet Processes, SlotSet Slots, SlotReadings Readings);
