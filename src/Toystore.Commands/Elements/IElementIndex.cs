namespace Toystore.Commands;

/// <summary>The elements of a collection, arranged so that they can be found. They must not change while they are enumerated.</summary>
internal interface IElementIndex : IReadOnlyCollection<Element>
{
    /// <summary>An estimate of the memory that the index takes beside the elements, in bytes.</summary>
    long Memory { get; }

    /// <summary>Returns the element with a name; null if there is none.</summary>
    Element? Find(ReadOnlySpan<byte> name);

    /// <summary>Removes one element and adds another. Either may be null.</summary>
    void Replace(Element? before, Element? after);
}
