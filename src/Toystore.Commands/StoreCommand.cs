namespace Toystore.Commands;

/// <summary>A Redis command about keys. It runs at the log's leader, on a <see cref="Keyspace"/>, and never waits.</summary>
/// <param name="Name">The name, in lower case.</param>
/// <param name="Arity">The number of words in a request, including the name; a negative number stands for that many or more.</param>
/// <param name="Run">The action. It may throw <see cref="CommandException"/>, and may be run again from its beginning.</param>
internal sealed record StoreCommand(string Name, int Arity, Func<Keyspace, Words, Reply> Run)
{
    /// <summary>True if the command may change keys.</summary>
    public bool IsWrite { get; init; }

    /// <summary>The function that says whether a request of a command that may write only reads; null if none does.</summary>
    public Func<Words, bool>? OnlyReads { get; init; }

    /// <summary>True if a request may read keys that it does not name, so that it has to wait for all others of its connection.</summary>
    public bool ReadsAnyKey { get; init; }

    /// <summary>
    /// The function that says whether a request is an atomic operation: what it writes depends on what it finds, as with a pop. Such an
    /// operation needs strict quorums, and is refused on the smaller side of a partition. Other writes are done there, and merged
    /// afterwards.
    /// </summary>
    public Func<Words, bool> IsAtomic { get; init; } = static _ => false;

    /// <summary>The function that says whether a request that <see cref="IsAtomic"/> merges outside a transaction; null if none.</summary>
    public Func<Words, bool>? MergesAlone { get; init; }

    /// <summary>The function that says whether a request is a plain write, which replaces or deletes a key whatever it holds.</summary>
    public Func<Words, bool> IsPlain { get; init; } = static _ => false;

    /// <summary>
    /// The index of the first key among the words of a request; 0 if <see cref="FindKeys"/> has to look, or there is none.
    /// </summary>
    public int KeyFirst { get; init; } = 1;

    /// <summary>The index of the last key; -1 for the last word, -2 for the one before it.</summary>
    public int KeyLast { get; init; } = 1;

    /// <summary>The distance from one key to the next, in words.</summary>
    public int KeyStep { get; init; } = 1;

    /// <summary>
    /// The function that finds the indexes of all keys, if these depend on the arguments; null otherwise. Must not throw.
    /// </summary>
    public Func<Words, IEnumerable<int>>? FindKeys { get; init; }

    /// <summary>
    /// The function that finds the index of the key whose owner runs a request, if that is not the first key. Keys of other slots are
    /// fetched before, and can only be read. Must not throw.
    /// </summary>
    public Func<Words, int>? FindTarget { get; init; }

    /// <summary>
    /// The function that returns the length in bytes to which a request pads the string of its first key; null if none does. Must not
    /// throw.
    /// </summary>
    public Func<Words, long>? PadsTo { get; init; }

    /// <summary>True if a request with keys in several slots takes the log even if its client has quorums of its own.</summary>
    public bool IsAtomicAcrossSlots { get; init; }

    /// <summary>
    /// True if the command does the same to each key, so that a request can be split. Its reply is a count, a value for each key, or OK.
    /// </summary>
    public bool TreatsKeysApart { get; init; }

    /// <summary>True if the command runs a script.</summary>
    public bool IsScript { get; init; }

    /// <summary>The action for a request that may write keys of several slots, step by step; null if only one key is written.</summary>
    public Func<ICommandRunner, Words, ValueTask<Reply>>? AcrossSlotsAsync { get; init; }

    /// <summary>
    /// The function that says for how long a request waits if its reply is a null: it is run again whenever one of its keys has changed.
    /// Returns null if it does not wait, and may throw <see cref="CommandException"/>. Nothing waits in a transaction or a script.
    /// </summary>
    public Func<Words, TimeSpan?>? WaitsFor { get; init; }

    /// <summary>The function that finds what a request waits for; null if that is an element of any of its keys. Must not throw.</summary>
    public Func<Words, Awaited>? FindAwaited { get; init; }

    /// <summary>
    /// The function that returns the words to run again and again in the place of a request that waits; null for its own.
    /// </summary>
    public Func<ICommandRunner, Words, ValueTask<Words>>? BeforeWaitingAsync { get; init; }

    /// <summary>The action that runs a single request on any node, without the leader; null if there is none.</summary>
    public Func<IKeys, Words, ValueTask<Reply>>? RunAnywhereAsync { get; init; }

    /// <summary>
    /// The function that says whether only a leader can run a request, despite <see cref="RunAnywhereAsync"/>; null if none.
    /// </summary>
    public Func<Words, bool>? NeedsLeader { get; init; }

    /// <summary>True if a request may use a key in another database than the one that it names.</summary>
    public bool MayUseOtherDatabase { get; init; }

    /// <summary>True if the command may take more memory, which <c>COMMAND</c> shows as <c>denyoom</c>.</summary>
    public bool MayGrow { get; init; }

    /// <summary>True if the command goes through all keys of a database.</summary>
    public bool ListsKeys { get; init; }

    /// <summary>True if the audit log gets a line before the command takes effect.</summary>
    public bool IsAudited { get; init; }

    /// <summary>True if the command publishes a message, which a read-only script must not do.</summary>
    public bool Publishes { get; init; }

    /// <summary>The function that estimates the work which shows neither in the reply nor in the writes; null if it is small.</summary>
    public Func<Keyspace, Words, long>? Cost { get; init; }

    /// <summary>The rule for its keyspace events; by default the event of its own name, if Redis has one.</summary>
    public EventRule Events { get; init; } = EventRule.OwnName;

    /// <summary>The group, as <c>COMMAND DOCS</c> names it.</summary>
    public string Group { get; init; } = "generic";

    /// <summary>The callers that may send the command.</summary>
    public CommandUsers Users { get; init; }

    /// <summary>Returns a command that only reads its first argument's key.</summary>
    public static StoreCommand Reads(string name, int arity, Func<Keyspace, Words, Reply> run) => new(name, arity, run);

    /// <summary>Returns a command that writes its first argument's key on any side of a partition.</summary>
    public static StoreCommand Merges(string name, int arity, Func<Keyspace, Words, Reply> run) => new(name, arity, run) { IsWrite = true };

    /// <summary>Returns a command that is an atomic operation (<see cref="IsAtomic"/>) on its first argument's key.</summary>
    public static StoreCommand Atomic(string name, int arity, Func<Keyspace, Words, Reply> run) =>
        Merges(name, arity, run) with
        {
            IsAtomic = static _ => true,
        };

    /// <summary>Returns a command that reads, with an action for any <see cref="IKeys"/>.</summary>
    public static StoreCommand ReadsAnywhere(string name, int arity, Func<IKeys, Words, ValueTask<Reply>> run) =>
        new(name, arity, (keys, request) => Whole(run(keys, request))) { RunAnywhereAsync = run };

    /// <summary>Returns a command that reads each of its arguments' keys.</summary>
    public static StoreCommand ReadsEach(string name, Func<IKeys, Words, ValueTask<Reply>> run) =>
        ReadsAnywhere(name, -2, run) with
        {
            KeyLast = -1,
            TreatsKeysApart = true,
        };

    /// <summary>Returns a command that is an atomic operation, with an action for any <see cref="IKeys"/>.</summary>
    public static StoreCommand WritesAnywhere(string name, int arity, Func<IKeys, Words, ValueTask<Reply>> run) =>
        ReadsAnywhere(name, arity, run) with
        {
            IsWrite = true,
            IsAtomic = static _ => true,
        };

    /// <summary>Returns a command that sets or deletes keys whatever they hold, with an action for any <see cref="IKeys"/>.</summary>
    public static StoreCommand WritesPlainly(string name, int arity, Func<IKeys, Words, ValueTask<Reply>> run) =>
        ReadsAnywhere(name, arity, run) with
        {
            IsWrite = true,
            IsPlain = static _ => true,
        };

    /// <summary>
    /// Returns a function like <paramref name="read"/> that does not throw, and answers <paramref name="ifInvalid"/> for a request with a
    /// mistake. The run of such a request reports the mistake, and writes nothing.
    /// </summary>
    public static Func<Words, T> Tolerant<T>(Func<Words, T> read, T ifInvalid) =>
        request =>
        {
            try
            {
                return read(request);
            }
            catch (CommandException)
            {
                return ifInvalid;
            }
        };

    /// <summary>Returns the command with <see cref="MayGrow"/> set.</summary>
    public StoreCommand Grows() => this with { MayGrow = true };

    /// <summary>Returns the command with another <see cref="KeyLast"/>.</summary>
    public StoreCommand KeysUpTo(int last) => this with { KeyLast = last };

    /// <summary>Returns the command with no keys at fixed places.</summary>
    public StoreCommand WithoutKeys() => this with { KeyFirst = 0, KeyLast = 0 };

    /// <summary>Returns the command with only those keys that a function finds among its arguments (<see cref="FindKeys"/>).</summary>
    public StoreCommand FindsKeys(Func<Words, IEnumerable<int>> find) => WithoutKeys() with { FindKeys = find };

    /// <summary>Returns the command with the <see cref="Cost"/> of looking at the whole content of its keys.</summary>
    public StoreCommand Scans() => Costs(CommandCosts.WholeKeys);

    /// <summary>Returns the command with a <see cref="Cost"/>.</summary>
    public StoreCommand Costs(Func<Keyspace, Words, long> cost) => this with { Cost = cost };

    /// <summary>Returns the command with a keyspace event of another name than its own.</summary>
    public StoreCommand Announces(string name) => Announces(EventRule.Named(name));

    /// <summary>Returns the command with a rule for its keyspace events.</summary>
    public StoreCommand Announces(EventRule rule) => this with { Events = rule };

    /// <summary>True if a request for this command may have this number of words.</summary>
    public bool Takes(int words) => Arity >= 0 ? words == Arity : words >= -Arity;

    /// <summary>True if a request only reads, sets or deletes strings, and can do so without a leader.</summary>
    public bool IsPlainReadOrWrite(Words request) => RunAnywhereAsync is not null && (!IsWrite || IsPlain(request));

    /// <summary>True if a request may change keys.</summary>
    public bool Writes(Words request) => IsWrite && OnlyReads?.Invoke(request) != true;

    /// <summary>True if a request may wait for elements, or has an invalid timeout, which the wait reports.</summary>
    public bool Waits(Words request)
    {
        try
        {
            return WaitsFor?.Invoke(request) is not null;
        }
        catch (CommandException)
        {
            return true;
        }
    }

    /// <summary>Returns the indexes of the keys in a request that has a valid number of words.</summary>
    public KeyPlaces KeysOf(Words request) =>
        FindKeys is { } find ? KeyPlaces.Of([.. find(request)]) : KeyPlaces.Of(KeyFirst, KeyLast, KeyStep, request.Count);

    // A keyspace answers at once, so its commands have ended when they return.
    private static Reply Whole(ValueTask<Reply> running)
    {
        var reply = running.IsCompletedSuccessfully ? running.Result : running.AsTask().GetAwaiter().GetResult();
        return reply is Reply.Long many ? Whole(many.Others.WholeAsync(many.First)) : reply;
    }
}

/// <summary>The callers that may send a command.</summary>
internal enum CommandUsers
{
    /// <summary>Clients and scripts.</summary>
    All,

    /// <summary>Clients, but no scripts.</summary>
    Clients,

    /// <summary>Scripts and transactions. Outside of these, the Redis endpoint has a command of the same name.</summary>
    Scripts,

    /// <summary>Nodes, for work of their own.</summary>
    Nodes,
}

/// <summary>Runs commands at the log's leader.</summary>
internal interface ICommandRunner
{
    /// <summary>Runs one command of <see cref="StoreCommands"/>, without waiting for elements. A failure is an error reply.</summary>
    ValueTask<Reply> RunAsync(Words request);
}
