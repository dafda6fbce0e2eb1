using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The words of a request: the name of a command, and its arguments.</summary>
internal abstract class Words
{
    /// <summary>The number of complete words, including the command's name.</summary>
    public int Count { get; protected set; }

    /// <summary>The database of the keys that the words name (<see cref="Databases"/>).</summary>
    public int Database { get; set; }

    /// <summary>True if room for a large reply is reserved.</summary>
    public bool HasReplyRoom { get; set; }

    /// <summary>The command that the words ask for; null if there is none.</summary>
    public virtual StoreCommand? Command => StoreCommands.Find(Word(0));

    /// <summary>The word at an index: 0 for the command's name, 1 and more for the arguments.</summary>
    public abstract ReadOnlyMemory<byte> this[int index] { get; }

    /// <summary>Returns the words of a request from texts, numbers, keys and bytes, which must not change.</summary>
    public static Words Of(params IEnumerable<object> words) => new WordList([.. words.Select(BytesOf)]);

    /// <summary>Returns the words of another request in the same database, as <see cref="Of"/> does.</summary>
    public Words Derive(params IEnumerable<object> words) => new WordList([.. words.Select(BytesOf)]) { Database = Database };

    /// <summary>Returns the bytes of the word at an index.</summary>
    public virtual ReadOnlySpan<byte> Word(int index) => this[index].Span;

    /// <summary>Returns a word in memory that stays valid after the request is gone.</summary>
    public virtual ReadOnlyMemory<byte> Take(int index) => this[index];

    /// <summary>Returns the same words in memory that stays valid after the request is gone.</summary>
    public virtual WordList Kept()
    {
        if (this is WordList kept)
        {
            return kept;
        }

        var words = new ReadOnlyMemory<byte>[Count];
        for (var index = 0; index < words.Length; index++)
        {
            words[index] = Take(index);
        }

        return new WordList(words) { Database = Database };
    }

    private static ReadOnlyMemory<byte> BytesOf(object word) =>
        word switch
        {
            ReadOnlyMemory<byte> bytes => bytes,
            byte[] bytes => bytes,
            Key key => key.Memory,
            string text => Encoding.UTF8.GetBytes(text),
            double number => Encoding.ASCII.GetBytes(Doubles.Shortest(number)),
            IFormattable number => Encoding.ASCII.GetBytes(number.ToString(null, CultureInfo.InvariantCulture)),
            _ => throw new ArgumentException($"No word is made of a {word.GetType()}.", nameof(word)),
        };
}

/// <summary>Words whose memory never changes, so that replies may refer to it.</summary>
internal sealed class WordList : Words
{
    private readonly ReadOnlyMemory<byte>[] _words;

    public WordList(ReadOnlyMemory<byte>[] words)
    {
        _words = words;
        Count = words.Length;
    }

    /// <summary>The words, in their order.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> All => _words;

    /// <inheritdoc/>
    public override StoreCommand? Command => field ??= base.Command;

    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> this[int index] => _words[index];
}
