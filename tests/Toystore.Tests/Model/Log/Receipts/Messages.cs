namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>A push of its own number onto the model's one list, or a read. Both reply with the length of the list.</summary>
internal sealed record Operation(int Id, bool Pushes);

/// <summary>One try of a batch.</summary>
/// <param name="Sender">The sending process.</param>
/// <param name="Number">The batch's number at its sender, from 1.</param>
/// <param name="Predecessor">The number of the connection's previous batch, or 0 once that is answered.</param>
/// <param name="Lowest">The lowest number that the sender still waits for.</param>
/// <param name="Known">A length of the log that was committed before any open try was sent.</param>
/// <param name="Operations">The operations, in order.</param>
internal sealed record Batch(int Sender, int Number, int Predecessor, int Lowest, int Known, Operation[] Operations);

/// <summary>The answer to one try.</summary>
internal abstract record Answer(int Committed)
{
    public sealed record Done(int Committed, int Term, int[] Replies) : Answer(Committed);

    /// <summary>The try has not run, since its node does not lead.</summary>
    public sealed record Refused(int Committed) : Answer(Committed);

    /// <summary>The try has not run, and the receipt of an earlier one may be gone.</summary>
    public sealed record Forgotten(int Committed) : Answer(Committed);
}

/// <summary>The replies to the part of a batch that has run.</summary>
internal sealed record Receipt(int Sender, int Number, int Predecessor, int[] Replies, bool IsWhole);

/// <summary>An entry of the log.</summary>
internal abstract record Entry
{
    public sealed record Ran(int Sender, int Lowest, Receipt[] Receipts, int[] Pushed) : Entry;

    /// <summary>Everything before a cut. The list stands for the copies.</summary>
    public sealed record Checkpoint(int[] List, (int Sender, int Lowest, int End)[] Senders, Receipt[] Receipts, int Horizon) : Entry;
}
