using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving;

/// <summary>Cuts the elements of one collection into pages of at most 1000 elements and 1 MiB, or of one larger element.</summary>
internal sealed class Pager(ReadOnlyMemory<byte> name, CollectionType type, DateTimeOffset? expiresAt)
{
    /// <summary>The largest number of elements on a page.</summary>
    public const int ElementsMax = 1000;

    private List<CollectionElement> _elements = [];
    private long _offset;
    private long _bytes;

    /// <summary>Returns the length of an element's name, value and fields.</summary>
    public static long BytesOf(CollectionElement element) =>
        (long)element.Name.Length + element.Value.Length + (element.Fields.Count == 0 ? 0 : element.Fields.Sum(BytesOf));

    /// <summary>Adds elements as the result is enumerated, and returns the pages that have become full.</summary>
    public IEnumerable<KeyPart.Page> Add(IEnumerable<CollectionElement> elements)
    {
        foreach (var element in elements)
        {
            var bytes = BytesOf(element);
            if (_elements.Count == ElementsMax || (_elements.Count > 0 && _bytes + bytes > ElementRules.PageBytes))
            {
                yield return new KeyPart.Page(name, type, expiresAt, _offset, _elements);
                _offset += _elements.Count;
                _elements = [];
                _bytes = 0;
            }

            _elements.Add(element);
            _bytes += bytes;
        }
    }

    /// <summary>Returns the last page.</summary>
    public KeyPart.Page End(StreamState? stream = null) =>
        new(name, type, expiresAt, _offset, _elements) { IsLast = true, Stream = stream };
}
