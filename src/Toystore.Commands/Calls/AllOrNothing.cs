using System.Text;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// The transactions of <see cref="IToystore.RunAsync"/>, which write nothing if a command fails or a condition does not hold. They travel
/// and run like those of <c>MULTI</c>, with three commands that only nodes may send:
/// <code>
/// exists order:1
/// toy.expect 0 number 0                  ends the transaction with the reply 0, unless the previous reply is this one
/// toy.set order:1 {} application/json    SET, with a content type as its last word
/// toy.commit                             marks the transaction as all or nothing
/// </code>
/// A generated script would roll back too, but it would need the right to run scripts, and could neither call one nor store a content type.
/// </summary>
internal static class AllOrNothing
{
    // The limits of the .NET client and of HTTP (docs/dotnet/transactions.md). A larger change would also need a thread of its own.
    private const int RecordsMax = 5000;
    private const int BytesMax = 32 << 20;

    private static readonly Reply TooLarge = Errors.Of(
        ErrorCause.TooLarge,
        $"A transaction or script may change {RecordsMax} keys and elements, with {BytesMax >> 20} MiB in all; nothing was done. Split it."
    );

    private static readonly ReadOnlyMemory<byte> Set = "set"u8.ToArray();
    private static readonly StoreCommand Expect = Marker("toy.expect", 4);
    private static readonly StoreCommand Commit = Marker("toy.commit", 1);
    private static readonly StoreCommand TypedSet = ForNodes(Atomic("toy.set", -4, SetWithType).Grows().Announces("set"));
    private static readonly WordList CommitWords = Words.Of(Commit.Name).Kept();

    public static IEnumerable<StoreCommand> All => [Expect, Commit, TypedSet];

    /// <summary>True if requests are those of an all-or-nothing transaction.</summary>
    public static bool IsMarked(IReadOnlyList<Words> requests) => requests is [.., var last] && ReferenceEquals(last.Command, Commit);

    /// <summary>Returns the requests of the transaction that runs commands. <paramref name="words"/> has the words of each.</summary>
    public static List<WordList> RequestsOf(IReadOnlyList<ToystoreCommand> commands, IReadOnlyList<WordList> words)
    {
        var requests = new List<WordList>(words.Count + 1);
        foreach (var (index, request) in words.Index())
        {
            requests.Add(
                commands[index].ContentType is { } type ? request.Derive([TypedSet.Name, .. request.All.Skip(1), type]).Kept() : request
            );
            if (commands[index].Expected is { } expected)
            {
                var (kind, value) = PartsOf(expected);
                requests.Add(Words.Of(Expect.Name, index, kind, value).Kept());
            }
        }

        requests.Add(CommitWords);
        return requests;
    }

    /// <summary>Returns the outcome for the reply to <see cref="RequestsOf"/>.</summary>
    public static CommandOutcome OutcomeOf(IReadOnlyList<WordList> requests, Reply reply) =>
        reply switch
        {
            Reply.Integer(var index) => new CommandOutcome.ConditionFailed((int)index),
            Reply.Array(var replies) => new CommandOutcome.Many([
                .. replies.Where((_, index) => !IsMarker(requests[index])).Select(CommandOutcomes.Of),
            ]),
            _ => CommandOutcomes.Of(reply),
        };

    /// <summary>Returns the reply with which a transaction is rolled back after the request at an index; null if it goes on.</summary>
    public static Reply? RollbackAfter(IReadOnlyList<Words> requests, Reply[] replies, int index, IReadOnlyList<Change> journal, int first)
    {
        if (!IsMarked(requests))
        {
            return null;
        }

        var request = requests[index];
        if (replies[index] is Reply.Error error)
        {
            return error.Cause is null or ErrorCause.WrongType ? Explained(error, request) : error;
        }

        if (index == requests.Count - 1)
        {
            return SizeOf(journal, first) is { Records: <= RecordsMax, Bytes: <= BytesMax } ? null : TooLarge;
        }

        if (index == 0 || !ReferenceEquals(request.Command, Expect) || !request.TryInteger(1, out var number))
        {
            return null;
        }

        var (kind, value) = PartsOf(CommandOutcomes.Of(replies[index - 1]));
        return Ascii.Equals(request.Word(2), kind) && request.Word(3).SequenceEqual(value.Span) ? null : Reply.Of(number);
    }

    /// <summary>Returns the number and length of the keys and elements that a journal changes, starting at an index.</summary>
    public static (long Records, long Bytes) SizeOf(IReadOnlyList<Change> journal, int first)
    {
        var isReplaced = new Dictionary<OpenKey, bool>();
        var records = 0L;
        var bytes = 0L;
        foreach (var (key, before) in journal.Skip(first).OfType<Change.OfKey>())
        {
            isReplaced.TryAdd(key, key.Content.Collection != before.Collection);
        }

        foreach (var (key, _, before, after) in journal.Skip(first).OfType<Change.OfElement>())
        {
            isReplaced.TryAdd(key, false);
            if (!isReplaced[key])
            {
                Count(key, after?.Length ?? before?.NameSpan.Length ?? 0);
            }
        }

        foreach (var key in isReplaced.Keys)
        {
            Count(key, key.Content.String?.Bytes.Length ?? 0);

            // A new, copied or renamed collection is written in full.
            if (isReplaced[key] && key.Content.Collection is { } collection)
            {
                foreach (var element in collection.All)
                {
                    Count(key, element.Length);
                }
            }
        }

        return (records, bytes);

        void Count(OpenKey key, long length)
        {
            records++;
            bytes += key.Key.Length + length;
        }
    }

    private static StoreCommand ForNodes(StoreCommand command) => command with { Users = CommandUsers.Nodes };

    // Being atomic keeps the transaction from running as a pipeline in a partition.
    private static StoreCommand Marker(string name, int arity) =>
        ForNodes(Reads(name, arity, static (_, _) => Reply.Ok)).WithoutKeys() with
        {
            IsAtomic = static _ => true,
        };

    private static bool IsMarker(Words request) => ReferenceEquals(request.Command, Expect) || ReferenceEquals(request.Command, Commit);

    private static (string Kind, ReadOnlyMemory<byte> Value) PartsOf(CommandOutcome reply) =>
        reply switch
        {
            CommandOutcome.Nothing => ("null", default),
            CommandOutcome.Number(var number) => ("number", KeyCommand.BytesOf(number)),
            CommandOutcome.Text(var bytes) => ("text", bytes),
            _ => ("other", default),
        };

    // Any other first word is moved behind ERR, so that a script's error cannot pass for one of the cluster, such as UNKNOWN.
    private static Reply.Error Explained(Reply.Error error, Words request)
    {
        var command = request.Command!;
        var keys = command.KeysOf(request);
        var name = ReferenceEquals(command, TypedSet) ? "SET" : command.Name.ToUpperInvariant();
        var place = !command.IsScript && keys.MoveNext() ? $" (in {name} {Errors.Shown(request.Text(keys.Current))})" : "";
        var start = error.Text.Split(' ', 2) is ["ERR" or "WRONGTYPE", _] ? "" : "ERR ";
        return error with { Text = start + error.Text + place, Excess = error.Excess is { } excess ? excess with { Place = place } : null };
    }

    private static Reply SetWithType(Keyspace keys, Words request)
    {
        var set = new WordList([Set, .. request.Kept().All.Take(1..^1)]) { Database = request.Database };
        var changes = keys.Journal.Count;
        var reply = set.Command!.Run(keys, set);
        if (keys.Journal.Count > changes && keys[request.Key(1)] is { Content.String: { } value } written)
        {
            written.Content = new KeyContent(value with { ContentType = request.Text(request.Count - 1) });
        }

        return reply;
    }
}
