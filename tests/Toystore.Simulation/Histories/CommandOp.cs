using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Simulation.Histories;

/// <summary>The things that clients do to collections.</summary>
internal enum CommandKind
{
    /// <summary>SMEMBERS, HGETALL or LRANGE of everything.</summary>
    Read,

    /// <summary>SADD, HSET, LPUSH or RPUSH.</summary>
    Add,

    /// <summary>A transaction that adds to two keys of one slot.</summary>
    AddTogether,

    /// <summary>SREM, HDEL or LREM of one element.</summary>
    Remove,

    /// <summary>SPOP, LPOP or RPOP.</summary>
    Pop,

    /// <summary>RPOPLPUSH within one slot.</summary>
    Move,

    /// <summary>DEL, alone or in a transaction that creates the key again with another type.</summary>
    Delete,

    /// <summary>PEXPIRE.</summary>
    Expire,

    /// <summary>A delete of the key alone, as over HTTP or .NET.</summary>
    PlainDelete,

    /// <summary>A string in the place of the collection.</summary>
    PlainSet,

    /// <summary>HINCRBY by 1.</summary>
    Increment,

    /// <summary>WATCH, HGET, and a transaction that sets the next number.</summary>
    WatchedIncrement,
}

/// <summary>A command, or a transaction, on collections.</summary>
internal sealed class CommandOp(int client, int node, Key key, CommandKind kind, string text) : Operation(client, node, key)
{
    public CommandKind Kind => kind;

    /// <summary>The words, for a person.</summary>
    public string Text => text;

    /// <summary>The list that a move pushes to.</summary>
    public Key Target { get; init; }

    /// <summary>The field that a removal names.</summary>
    public string? Field { get; init; }

    /// <summary>True for a delete that leaves a collection of <see cref="CommandHistory.OtherType"/>.</summary>
    public bool ChangesType { get; init; }

    /// <summary>The items that it adds.</summary>
    public List<Item> Items { get; } = [];

    /// <summary>The outcome. A reply that says that nothing was there to change counts as done.</summary>
    public Told Told { get; set; }

    /// <summary>The error, if there was one.</summary>
    public string? Problem { get; set; }

    /// <summary>The number in the reply; for an increment the new count.</summary>
    public long Number { get; set; }

    /// <summary>The elements that a read has shown, or that a pop or a move has taken.</summary>
    public List<(string Field, string Name)> Shown { get; } = [];

    /// <summary>The world's time after which nothing of it gets a dot any more; set when it ends.</summary>
    public TimeSpan OverAt { get; set; } = TimeSpan.MaxValue;

    /// <summary>The highest reading that a dot of it can have, if its outcome is unknown: a slow disk may store that much later.</summary>
    public UnixTime? DotsUntil { get; set; }

    /// <summary>The number of owners and stand-ins that had to store it.</summary>
    public int Needed { get; set; }

    /// <summary>The number of owners that are known to have had it when it was done; 0 if these are no strict quorum.</summary>
    public int Holders { get; set; }

    /// <summary>True if nothing was wrong anywhere while it ran, so that it has seen all that a strict quorum had.</summary>
    public bool WasUndisturbed { get; set; }

    /// <summary>True if its node may have answered it without a quorum.</summary>
    public bool MayBeStale { get; set; }

    /// <summary>True if its node may have run it without the log.</summary>
    public bool MayHaveFallenBack { get; set; }

    /// <summary>True for an atomic operation, which reads and writes with strict quorums.</summary>
    public bool IsAtomic => kind is CommandKind.Pop or CommandKind.Move or CommandKind.Increment or CommandKind.WatchedIncrement;

    /// <summary>False if its client was told that nothing was done.</summary>
    public bool MayHaveHappened => Told != Told.NotDone;

    /// <summary>True if its client does not know, or not yet, what it did.</summary>
    public bool IsOpen => Told is Told.Nothing or Told.Unknown;

    /// <summary>True if a version was made while this could write.</summary>
    public bool MayHaveWritten(StoredVersion version) =>
        MayHaveHappened && Begin < version.Moment && (version.At <= OverAt || version.Dot.Time.Physical <= DotsUntil);

    /// <summary>True if it has taken this item from its key, as its reply says.</summary>
    public bool Took(Item item) => kind is CommandKind.Pop or CommandKind.Move && Shown.Exists(shown => shown.Name == item.Name);

    /// <summary>The reply, for a person.</summary>
    public string Answer =>
        Told switch
        {
            Told.Nothing => "not answered yet",
            Told.Done when kind is CommandKind.Read or CommandKind.Pop or CommandKind.Move =>
                $"[{string.Join(" ", Shown.Select(shown => shown.Name))}]",
            Told.Done => $"done: {Number}",
            _ => Problem ?? "the connection broke",
        };

    public override string ToString() => $"{text} by {Who} ({Where}; {Answer})";
}

/// <summary>A collection that clients share.</summary>
/// <param name="Key">The key.</param>
/// <param name="Type">The type that all clients give it.</param>
internal sealed record SharedCollection(Key Key, KeyType Type)
{
    /// <summary>True for a hash whose only field is counted up.</summary>
    public bool IsCounter { get; init; }

    /// <summary>True if clients delete it, let it expire, or write a string over it.</summary>
    public bool Ends { get; init; }
}
