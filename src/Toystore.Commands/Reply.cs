using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>A reply, in the types of RESP3. RESP2 has fewer types: for those that it lacks, the nearest one is sent.</summary>
internal abstract record Reply
{
    public static readonly Reply Ok = new Simple("OK");
    public static readonly Reply Zero = new Integer(0);
    public static readonly Reply One = new Integer(1);

    private Reply() { }

    public static Reply Of(bool isTrue) => isTrue ? One : Zero;

    public static Reply Of(long number) => new Integer(number);

    /// <summary>Returns a string of these bytes, which must not change; a null if there are none.</summary>
    public static Reply OrNull(ReadOnlyMemory<byte>? bytes) => bytes is { } there ? new Bulk(there) : Null.Instance;

    public static Reply Of(string text) => new Bulk(Encoding.UTF8.GetBytes(text));

    public static Reply Of(IEnumerable<Reply> items) => new Array([.. items]);

    /// <summary>A simple string: a word or a line of ASCII.</summary>
    public sealed record Simple(string Text) : Reply;

    /// <summary>An error: a word in capitals for programs, and a sentence for people.</summary>
    public sealed record Error(string Text) : Reply
    {
        /// <summary>The cause (<see cref="Errors.Of(ErrorCause, string)"/>); null for a command's or a script's own error.</summary>
        public ErrorCause? Cause { get; init; }

        /// <summary>The size limit that was exceeded, for an error without a <see cref="Cause"/> (<see cref="SizeErrors"/>).</summary>
        public SizeExcess? Excess { get; init; }

        /// <summary>The number by which the node that has sent an operation recognizes the error.</summary>
        public RefusalCode Code { get; init; }

        /// <summary>The sentence, without the word before it.</summary>
        public string Detail => Text[(Text.IndexOf(' ', StringComparison.Ordinal) + 1)..];
    }

    public sealed record Integer(long Value) : Reply;

    public sealed record Bulk(ReadOnlyMemory<byte> Bytes) : Reply;

    /// <summary>A null in place of a string.</summary>
    public sealed record Null : Reply
    {
        public static readonly Null Instance = new();
    }

    /// <summary>A null in place of an array.</summary>
    public sealed record NullArray : Reply
    {
        public static readonly NullArray Instance = new();
    }

    public sealed record Array(IReadOnlyList<Reply> Items) : Reply
    {
        public static readonly Array Empty = new([]);
    }

    /// <summary>An array that is too large to be held in memory: its first items, and a source of the others.</summary>
    public sealed record Long(int Count, IReadOnlyList<Reply> First, OrderedReads Others) : Reply;

    /// <summary>A marker for a request that runs only when its reply is next on its connection.</summary>
    public sealed record Later : Reply
    {
        public static readonly Later Instance = new();
    }

    /// <summary>A map, as keys and values in turn.</summary>
    public sealed record Map(IReadOnlyList<Reply> KeysAndValues) : Reply;

    /// <summary>A number with a fraction; a string in RESP2.</summary>
    public sealed record Double(double Value) : Reply;

    /// <summary>An array without order or duplicates.</summary>
    public sealed record Set(IReadOnlyList<Reply> Items) : Reply;

    /// <summary>
    /// An array of pairs, given as first and second in turn. RESP3 has an array for each pair, RESP2 has them side by side.
    /// </summary>
    public sealed record Pairs(IReadOnlyList<Reply> Items) : Reply;

    /// <summary>A truth value; 1 or 0 in RESP2.</summary>
    public sealed record Boolean(bool Value) : Reply;

    /// <summary>A reply whose shape depends on the version of the protocol in a way of its own.</summary>
    public sealed record Either(Reply InVersion2, Reply InVersion3) : Reply;

    /// <summary>A marker, for the node that has sent a command, that this has not run: it needs keys of other slots.</summary>
    public sealed record Needs(IReadOnlyList<Key> Keys) : Reply;

    /// <summary>A marker, for the node that has sent a command, that this has not run and has to be sent again.</summary>
    public abstract record Skipped : Reply;

    /// <summary>The command was skipped through no fault of its own.</summary>
    /// <param name="Obstacle">The cause, for the client if the time runs out; null for other commands. Only the sender knows it.</param>
    public sealed record SendAgain(string? Obstacle) : Skipped
    {
        public static readonly SendAgain Instance = new(Obstacle: null);
    }

    /// <summary>The command would hold up those of other slots, so its next batch must not have any.</summary>
    public sealed record SendAlone : Skipped
    {
        public static readonly SendAlone Instance = new();
    }

    /// <summary>The log lacks the command's slot, which is at the other of the two logs that may hold it.</summary>
    public sealed record SendElsewhere : Skipped
    {
        public static readonly SendElsewhere Instance = new();
    }

    /// <summary>The command needs more than the slots of one set log, so only the main log can run it.</summary>
    public sealed record SendToMain : Skipped
    {
        public static readonly SendToMain Instance = new();
    }

    /// <summary>A marker, for the node that has sent a read, that one owner has answered it without a quorum.</summary>
    public sealed record Stale(Reply Answer) : Reply;

    /// <summary>A verbatim string: text for people.</summary>
    public sealed record Verbatim(string Text) : Reply;

    /// <summary>No reply at all, because the client asked for none.</summary>
    public sealed record Silence : Reply
    {
        public static readonly Silence Instance = new();
    }
}
