using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving;

/// <summary>
/// A key, or a page of one, on its way from a source to a sink (docs/redis/moving.md). Every source yields these and every sink takes them,
/// so none knows another. The parts of one key follow each other, and no other key comes between them.
/// </summary>
/// <param name="Name">The bytes of the key, without the prefix that it has in the cluster. Redis allows any number of them, also 0.</param>
internal abstract record KeyPart(ReadOnlyMemory<byte> Name)
{
    /// <summary>The database of the key at the sink.</summary>
    public int Database { get; init; }

    /// <summary>True if no part of the key came before this one.</summary>
    public abstract bool IsFirst { get; }

    /// <summary>The length of the content, in bytes.</summary>
    public abstract long Bytes { get; }

    /// <summary>A whole key that holds a string.</summary>
    /// <param name="Name">The bytes of the key.</param>
    /// <param name="All">At least one value; several if they were written concurrently, with the last write last.</param>
    public sealed record Values(ReadOnlyMemory<byte> Name, IReadOnlyList<Value> All) : KeyPart(Name)
    {
        /// <summary>
        /// True if the key's last write is a concurrent delete, or has expired. Only readers of siblings then see the values, and Redis
        /// clients see no key.
        /// </summary>
        public bool AreHidden { get; init; }

        public override bool IsFirst => true;

        public override long Bytes => All.Sum(static value => (long)value.Bytes.Length);
    }

    /// <summary>A page of a collection. The items of a list have no names, and the entries of a stream have their IDs and fields.</summary>
    /// <param name="Name">The bytes of the key.</param>
    /// <param name="Type">The type of the collection.</param>
    /// <param name="ExpiresAt">The expiry of the collection; null for never.</param>
    /// <param name="Offset">The number of elements on the pages before.</param>
    /// <param name="Elements">The elements. Only the last page may have none.</param>
    public sealed record Page(
        ReadOnlyMemory<byte> Name,
        CollectionType Type,
        DateTimeOffset? ExpiresAt,
        long Offset,
        IReadOnlyList<CollectionElement> Elements
    ) : KeyPart(Name)
    {
        /// <summary>True if the collection ends with this page.</summary>
        public bool IsLast { get; init; }

        /// <summary>The figures and groups of a stream, on its last page; otherwise null.</summary>
        public StreamState? Stream { get; init; }

        public override bool IsFirst => Offset == 0;

        public override long Bytes => Elements.Sum(Pager.BytesOf);
    }

    /// <summary>The end of a collection that could not be read to its last page.</summary>
    /// <param name="Name">The bytes of the key.</param>
    /// <param name="Reason">A sentence that says why.</param>
    public sealed record Broken(ReadOnlyMemory<byte> Name, string Reason) : KeyPart(Name)
    {
        public override bool IsFirst => false;

        public override long Bytes => 0;
    }
}
