namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>A batch at its sender, with all that the oracles judge.</summary>
internal sealed class Call(int sender, int number, Call? previous, Operation[] operations, int begin)
{
    public int Number => number;

    /// <summary>The previous batch of the same connection.</summary>
    public Call? Previous => previous;

    public IEnumerable<Call> Earlier => previous is null ? [] : previous.Earlier.Append(previous);

    /// <summary>True if no earlier batch of the connection is open.</summary>
    public bool IsNext => previous is null || (previous.Outcome != Outcome.Open && previous.IsNext);

    public Operation[] Operations => operations;

    public int Begin => begin;

    public int End { get; set; }

    public Outcome Outcome { get; set; }

    /// <summary>The number of tries that no node has said it did not run.</summary>
    public int OpenTries { get; set; }

    /// <summary>The committed length of the log that the open tries name.</summary>
    public int Known { get; set; }

    /// <summary>The last replies that have arrived. They count only once the outcome is <see cref="Outcome.Answered"/>.</summary>
    public Answer.Done? Done { get; set; }

    public override string ToString() =>
        $"batch {sender}.{number} after {previous?.Number}, {begin} to {End}: {Outcome} {string.Join(' ', Done?.Replies ?? [])}";
}

internal enum Outcome
{
    Open,
    Answered,
    Unknown,

    /// <summary>The sender has run the batch in the fallback.</summary>
    Merged,
}
