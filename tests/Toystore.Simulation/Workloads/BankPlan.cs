using Toystore.Core;

namespace Toystore.Simulation.Workloads;

/// <summary>What the clients of a bank do in a run. They work as long as the other clients.</summary>
internal sealed record BankPlan
{
    /// <summary>A part of all keys that these clients write.</summary>
    public const string Prefix = "bank:";

    /// <summary>The number of accounts.</summary>
    public required int Accounts { get; init; }

    /// <summary>The number of slots that the accounts are spread over.</summary>
    public required int Slots { get; init; }

    /// <summary>A number that decides which slots these are.</summary>
    public required int Salt { get; init; }

    /// <summary>The number of clients.</summary>
    public required int Clients { get; init; }

    /// <summary>The mean pause of a client between two requests.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>The kinds of requests. Each is as likely as any other.</summary>
    public required IReadOnlyList<BankKind> Kinds { get; init; }

    /// <summary>True if a <see cref="NoteClient"/> runs beside each client.</summary>
    public bool HasNotes { get; init; }

    /// <summary>A key in the first account's slot that never exists.</summary>
    public Key Unwritten => KeyOf(0, "unwritten");

    /// <summary>Returns the hash with an account's balance, and a field for each transfer that it has had.</summary>
    public Key LedgerOf(int account) => KeyOf(account, "ledger");

    /// <summary>Returns the string that counts an account's operations. Each takes the next number, its <em>ticket</em>.</summary>
    public Key TicketsOf(int account) => KeyOf(account, "tickets");

    /// <summary>Returns an account's list of coins.</summary>
    public Key CoinsOf(int account) => KeyOf(account, "coins");

    /// <summary>Returns the key of a note in an account's slot.</summary>
    public Key NoteOf(int account, string id) => KeyOf(account, $"note.{id}.");

    public override string ToString() =>
        $"{Clients} clients on {Accounts} accounts in {Slots} slots ({string.Join(" ", Kinds)}){(HasNotes ? ", with notes" : "")}";

    private Key KeyOf(int account, string name) => (Key)$"{Prefix}{{{Salt}.{account % Slots}}}{name}{account}";
}

/// <summary>The requests of a bank's clients.</summary>
internal enum BankKind
{
    /// <summary>A transfer by a script that names its keys.</summary>
    Script,

    /// <summary>A transfer by a script that names only one key.</summary>
    HiddenScript,

    /// <summary>A transfer by a transaction.</summary>
    Transaction,

    /// <summary>A transaction that reads all balances and tickets.</summary>
    Audit,

    /// <summary>An <c>INCR</c> of an account's tickets.</summary>
    Increment,

    /// <summary>The same as an update of <see cref="IToystore"/>.</summary>
    Update,

    /// <summary>A plain read of an account's tickets, with a strict quorum.</summary>
    Get,

    /// <summary>A script that pushes a new coin.</summary>
    Mint,

    /// <summary>An <c>LMOVE</c> of a coin to another account.</summary>
    Move,
}
