using System.Globalization;
using Toystore.Core;

namespace Toystore.Simulation.Histories;

/// <summary>The things that clients do to counters that merge.</summary>
internal enum CountKind
{
    /// <summary>GET.</summary>
    Read,

    /// <summary>INCRBY, DECRBY or INCRBYFLOAT.</summary>
    Add,

    /// <summary>INCRBY 0, which takes shares in and uses up no amount.</summary>
    AddNothing,

    /// <summary>INCRBY in a transaction.</summary>
    AddInTransaction,

    /// <summary>SET: alone, in a batch, with XX, or as GETSET.</summary>
    Set,

    /// <summary>DEL or GETDEL.</summary>
    Delete,

    /// <summary>PEXPIRE or PERSIST.</summary>
    Expire,
}

/// <summary>A request for a counter that merges.</summary>
internal sealed class CountOp(int client, int node, Key key, CountKind kind) : Operation(client, node, key)
{
    public CountKind Kind => kind;

    /// <summary>The place of its amount among those of the counter; null if it has none.</summary>
    public int? Place { get; init; }

    /// <summary>The number that it adds or sets: 3 to the power of its place, with either sign.</summary>
    public long Amount { get; init; }

    /// <summary>The outcome.</summary>
    public Told Told { get; set; }

    /// <summary>The number of members that had stored it when it was done.</summary>
    public int Copies { get; set; }

    /// <summary>The count in the reply; null if there is none.</summary>
    public long? Number { get; set; }

    /// <summary>The reason why it was not done, or may not have been.</summary>
    public string? Problem { get; set; }

    /// <summary>The kind, and the place of the amount: <c>Add a7</c>.</summary>
    public string Name => Place is { } place ? string.Create(CultureInfo.InvariantCulture, $"{kind} a{place}") : kind.ToString();

    public override string ToString() => $"{Name} of {Key} by {Who} ({Where}; {Told}{(Problem is null ? "" : $": {Problem}")})";
}
