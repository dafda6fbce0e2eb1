using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>One command, or the commands of a transaction, which the leader runs without interruption.</summary>
/// <param name="Commands">The commands, each of <see cref="StoreCommands"/> and with a valid number of words.</param>
internal sealed record Operation(IReadOnlyList<WordList> Commands)
{
    private Summary _summary; // made when it is first needed, and kept, since many callers need it

    /// <summary>True for a transaction. Its reply is an array, or a null if a watched key has changed.</summary>
    public bool IsTransaction { get; init; }

    /// <summary>
    /// True for a read that must be at least as fresh as what <c>WATCH</c> saw, and so is atomic. After a stale reply, <c>EXEC</c> would
    /// still find the watched version, and store a result that the client computed from an older version.
    /// </summary>
    public bool IsStrict { get; init; }

    /// <summary>The keys that must still have these versions (<see cref="OpenKey.Version"/>).</summary>
    public IReadOnlyList<(Key Key, long Version)> Watched { get; init; } = [];

    /// <summary>Copies of the keys of other slots that a merged command reads, as <see cref="NodeCommands.Dump"/> has given them.</summary>
    public IReadOnlyList<(Key Key, Reply Dump)> Foreign { get; init; } = [];

    /// <summary>The user whose rights hold for the operation's listings and scripts; null if these may do everything.</summary>
    public string? User { get; init; }

    /// <summary>The try of a .NET client's numbered write that the operation is; null if it has no number.</summary>
    public CallTry? Try { get; init; }

    /// <summary>True for a read that fails rather than be answered without a quorum, as when a write or a backup builds on it.</summary>
    public bool RefusesStale { get; init; }

    /// <summary>The footprint for the leader to fill; null if nobody asks which keys the operation uses.</summary>
    public Footprint? Footprint { get; init; }

    /// <summary>The client among whose operations this one keeps its place; null if no other operation has to wait for it.</summary>
    public ClientState? Client { get; set; }

    /// <summary>For a transaction that only reads and merges, runs its commands one by one. Null if it must stay whole.</summary>
    public Func<ValueTask<Reply>>? RunAsPipeline { get; set; }

    /// <summary>True for a call for elements over HTTP or <see cref="IToystore"/>, which ignores <c>without-majority</c>.</summary>
    public bool IsElementCall { get; init; }

    /// <summary>For a blocking pop, the test whether its client has left. It is then not sent, and replies with a null.</summary>
    public Func<bool>? IsAbandoned { get; init; }

    /// <summary>The place of a pop that has waited, and so lets earlier ones go first; null for any other operation.</summary>
    public PlaceInLine? Place { get; init; }

    /// <summary>The slot that chooses the log of an operation which names no keys, but has some; otherwise null. Not sent.</summary>
    public Slot? RoutedBy { get; init; }

    /// <summary>The log that its earlier tries have pointed to. Only <see cref="Detour.NeedsMain"/> is sent.</summary>
    public Detour Detour { get; set; }

    /// <summary>The times that leaders have reported for it; null while all were short. Not sent.</summary>
    public OperationTimes? Times { get; set; }

    /// <summary>The time after which the operation must not begin, if its caller has its own; otherwise null. Not sent.</summary>
    public Deadline? Deadline { get; set; }

    /// <summary>True for a write that does not depend on what its keys hold, or a step of one. Not sent.</summary>
    public bool Overwrites
    {
        get => field || (IsWrite && !IsTransaction && CommandOf(Commands[0]).IsPlainReadOrWrite(Commands[0]));
        init;
    }

    /// <summary>True if one owner may answer the operation without a quorum: a single read, and no script.</summary>
    public bool MayBeStale => !RefusesStale && !IsWrite && !IsAtomic && !IsScriptOrTransaction;

    /// <summary>True if the operation may change keys.</summary>
    public bool IsWrite => Summed.IsWrite;

    /// <summary>True if the operation may change keys, and has no command that only reads.</summary>
    public bool OnlyWrites => Summed is { IsWrite: true, HasRead: false };

    /// <summary>True if the operation depends on what it reads, so that only the log's leader can run it.</summary>
    public bool IsAtomic => Summed.IsAtomic;

    /// <summary>True for a transaction or a script.</summary>
    public bool IsScriptOrTransaction => IsTransaction || CommandOf(Commands[0]).IsScript;

    /// <summary>True for one command that local keys allow: a plain read or write, or any read of one string.</summary>
    public bool SuitsLocalKeys =>
        !IsTransaction
        && (
            CommandOf(Commands[0]).IsPlainReadOrWrite(Commands[0])
            || (
                !IsWrite
                && Keys.Length == 1
                && CommandOf(Commands[0]) is { Group: "string" or "bitmap" or "hyperloglog" } or { Name: "dump" }
            )
        );

    /// <summary>True for the read of a page of elements (<see cref="ElementCommands.ToRead"/>).</summary>
    public bool ReadsElements => !IsTransaction && ElementCommands.IsRead(Commands[0]);

    /// <summary>The length of all words, in bytes.</summary>
    public long Bytes => Summed.Bytes;

    /// <summary>The keys that the operation names. Words that are no valid keys are left to their commands.</summary>
    public ReadOnlySpan<Key> Keys =>
        Summed.Keys is { } keys ? keys.AsSpan(0, Summed.KeyCount) : new ReadOnlySpan<Key>(in Summed.First)[..Summed.KeyCount];

    /// <summary>The slot of all keys that the operation names; null if it names none, or keys of several slots.</summary>
    public Slot? OnlySlot => Summed.OnlySlot;

    /// <summary>Returns what a blocking command waits for (see <see cref="Awaited"/>); no keys if it is answered at once.</summary>
    public (List<Key> Keys, string? Group, long? ClaimsAfterMs) FindAwaited()
    {
        var request = Commands[0];
        var command = CommandOf(request);
        var awaited = command.FindAwaited?.Invoke(request);
        var keys = new List<Key>();
        foreach (var index in awaited is null ? command.KeysOf(request) : KeyPlaces.Of([.. awaited.Keys]))
        {
            if (!request.TryKeyInPlace(index, out var key))
            {
                return ([], null, null);
            }

            keys.Add(key);
        }

        return (keys.Count > 1 ? [.. keys.Distinct()] : keys, awaited?.Group, awaited?.ClaimsAfterMs);
    }

    private ref readonly Summary Summed
    {
        get
        {
            if (!_summary.IsMade)
            {
                _summary = Sum();
            }

            return ref _summary;
        }
    }

    /// <summary>Returns the command that a request of an operation asks for.</summary>
    public static StoreCommand CommandOf(Words request) => request.Command!;

    /// <summary>True if the operation may run without a majority. Only its sender can tell.</summary>
    public bool MayFallBack(ClusterSnapshot cluster) => !IsAtomic && (IsElementCall || !cluster.RefusesWithoutMajority);

    private Summary Sum()
    {
        var sum = new Summary { IsMade = true, IsAtomic = IsStrict || Watched.Count > 0 };
        for (var index = 0; index < Watched.Count; index++)
        {
            sum.Add(Watched[index].Key);
        }

        for (var index = 0; index < Commands.Count; index++)
        {
            var request = Commands[index];
            var command = CommandOf(Commands[index]);
            var writes = command.Writes(request);
            sum.IsWrite |= writes;
            sum.HasRead |= !writes;
            sum.IsAtomic |= command.IsAtomic(request) && (IsTransaction || command.MergesAlone?.Invoke(request) != true);
            for (var word = 0; word < request.Count; word++)
            {
                sum.Bytes += request[word].Length;
            }

            foreach (var word in command.KeysOf(request))
            {
                if (request.TryKeyInPlace(word, out var key))
                {
                    sum.Add(key);
                }
            }
        }

        return sum;
    }

    private struct Summary
    {
        public bool IsMade;
        public Key First;
        public Key[]? Keys; // null while there is only one
        public int KeyCount;
        public Slot? OnlySlot;
        public bool IsWrite;
        public bool HasRead;
        public bool IsAtomic;
        public long Bytes;

        public void Add(Key key)
        {
            var slot = Slot.Of(key);
            OnlySlot = KeyCount == 0 || OnlySlot == slot ? slot : null;
            if (KeyCount++ == 0)
            {
                First = key;
                return;
            }

            if (Keys is null || KeyCount > Keys.Length)
            {
                Array.Resize(ref Keys, 2 * KeyCount);
                Keys[0] = First;
            }

            Keys[KeyCount - 1] = key;
        }
    }
}

/// <summary>The log to which an <see cref="Operation"/> goes after a try that has not run.</summary>
internal enum Detour : byte
{
    /// <summary>The one that its sender guesses.</summary>
    None,

    /// <summary>The main log, since the home lacks the slot, or is out of reach.</summary>
    ToMain,

    /// <summary>The home, since the main log lacks the slot, or is out of reach.</summary>
    ToHome,

    /// <summary>The main log for good, since the operation has used more than one set log holds.</summary>
    NeedsMain,
}
