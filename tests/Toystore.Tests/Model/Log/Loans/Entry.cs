using System.Collections.Immutable;

namespace Toystore.Tests.Model.Log.Loans;

/// <summary>A numbered write, which appends its id to the lists of its slots.</summary>
internal sealed record Call(int Id, int Lane, int[] Slots, int BeganAt)
{
    public int? AnsweredAt { get; set; }
}

/// <summary>A slot's list after a write. Every write is sealed at once.</summary>
internal sealed record Record(int Slot, int Number, ImmutableList<int> Value);

/// <summary>A slot's handovers so far, and for the main log the log that has it.</summary>
internal sealed record Loan(int Count, int Borrower);

/// <summary>A slot that a log has given up.</summary>
internal sealed record Transfer(int Slot, int Count, int Number, Record[] Records, Call[] Receipts);

/// <summary>An entry is the leader's whole state after a turn. A new leader takes the last one, so the model needs no replay.</summary>
internal sealed record Entry(
    ImmutableArray<Loan> Loans,
    ImmutableArray<int> Numbers,
    ImmutableList<Record> Uncut,
    ImmutableDictionary<int, Call> Receipts
)
{
    public static Entry First { get; } =
        new(
            [.. Enumerable.Repeat(new Loan(0, 0), LoanWorld.Slots)],
            [.. new int[LoanWorld.Slots]],
            [],
            ImmutableDictionary<int, Call>.Empty
        );
}
