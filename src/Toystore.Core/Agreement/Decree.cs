using System.Buffers.Binary;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Agreement;

/// <summary>
/// The decision of one instance of the register: a value, and the acceptors that decide on the next decree. Each decree names the one that
/// it follows, so that decrees form a chain, and the list of seeds with which the chain began. The register does not interpret the value,
/// which is an encoded topology. Immutable; two decrees are equal if they encode to the same bytes (to 2^-64).
/// </summary>
internal sealed class Decree : IEquatable<Decree>
{
    /// <summary>The largest number of acceptors of a decree.</summary>
    public const int AcceptorsMax = 5;

    /// <summary>The longest value, in bytes.</summary>
    public const int ValueBytesMax = TopologyCodec.BytesMax;

    private readonly AcceptorName[] _acceptors;

    internal Decree(Epoch epoch, ulong origin, ulong previous, AcceptorName[] acceptors, ReadOnlyMemory<byte> value)
    {
        Epoch = epoch;
        Origin = origin;
        Previous = previous;
        _acceptors = acceptors;
        Value = value;
        Span<byte> bytes = stackalloc byte[(5 + (2 * AcceptorsMax)) * sizeof(ulong)];
        var length = 0;
        foreach (var number in (ReadOnlySpan<ulong>)[epoch.Lineage, epoch.Number, origin, previous])
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[length..], number);
            length += sizeof(ulong);
        }

        foreach (var (node, disk) in acceptors)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[length..], node.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[(length + sizeof(ulong))..], disk.Value);
            length += 2 * sizeof(ulong);
        }

        BinaryPrimitives.WriteUInt64LittleEndian(bytes[length..], Fnv1a.Hash(value.Span));
        Fingerprint = Fnv1a.Hash(bytes[..(length + sizeof(ulong))]);
    }

    /// <summary>The lineage of this decree, and its number in that lineage.</summary>
    public Epoch Epoch { get; }

    /// <summary>The fingerprint of the seeds that founded the cluster.</summary>
    public ulong Origin { get; }

    /// <summary>The fingerprint of the previous decree; of the seeds if this is the first one.</summary>
    public ulong Previous { get; }

    /// <summary>The nodes that decide on the next decree, by majority: 1 to <see cref="AcceptorsMax"/>, ascending by node.</summary>
    public ReadOnlySpan<AcceptorName> Acceptors => _acceptors;

    /// <summary>The value that was decided: at most <see cref="ValueBytesMax"/> bytes.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>A hash of the whole decree, 64 bits of FNV-1a: detects mistakes, not attacks.</summary>
    public ulong Fingerprint { get; }

    /// <summary>The next decision, which the acceptors named here make.</summary>
    public Instance Instance => new(Epoch, Fingerprint);

    /// <summary>Creates the first decree of a new lineage.</summary>
    /// <exception cref="ArgumentException">The lineage is 0, an acceptor is invalid or named twice, there are too many or none, or the
    /// value is too long.</exception>
    public static Decree First(SeedList seeds, ulong lineage, IEnumerable<AcceptorName> acceptors, ReadOnlyMemory<byte> value) =>
        Checked(new Epoch(lineage, 1), seeds.Fingerprint, seeds.Fingerprint, acceptors, value);

    /// <summary>Creates a decree that may follow this one.</summary>
    /// <exception cref="ArgumentException">As for <see cref="First"/>.</exception>
    public Decree Next(IEnumerable<AcceptorName> acceptors, ReadOnlyMemory<byte> value) =>
        Checked(new Epoch(Epoch.Lineage, Epoch.Number + 1), Origin, Fingerprint, acceptors, value);

    /// <summary>
    /// Creates the decree that an operator forces after this one when a majority of its acceptors is lost for good. It has the next number
    /// but a new lineage, which nodes that do not know it refuse. This must be the newest decree that any remaining node has.
    /// </summary>
    /// <exception cref="ArgumentException">As for <see cref="First"/>, or the lineage is this one's.</exception>
    public Decree Forced(ulong lineage, IEnumerable<AcceptorName> acceptors, ReadOnlyMemory<byte> value) =>
        lineage == Epoch.Lineage
            ? throw new ArgumentException("A forced decree begins a new lineage.", nameof(lineage))
            : Checked(new Epoch(lineage, Epoch.Number + 1), Origin, Fingerprint, acceptors, value);

    /// <summary>True if this acceptor, with this very disk, decides on the next decree.</summary>
    public bool Names(AcceptorName name) => Array.IndexOf(_acceptors, name) >= 0;

    /// <summary>True if this decree has the lineage of <paramref name="other"/> and a higher number.</summary>
    public bool IsLaterThan(Decree other) => Epoch.Lineage == other.Epoch.Lineage && Epoch.Number > other.Epoch.Number;

    /// <inheritdoc/>
    public bool Equals(Decree? other) => other is not null && Epoch == other.Epoch && Fingerprint == other.Fingerprint;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Decree);

    /// <inheritdoc/>
    public override int GetHashCode() => Fingerprint.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() => $"decree {Epoch} by [{string.Join(' ', _acceptors)}]";

    internal static bool AreAcceptors(ReadOnlySpan<AcceptorName> acceptors)
    {
        for (var i = 0; i < acceptors.Length; i++)
        {
            if (
                acceptors[i].Node == default
                || acceptors[i].Disk == default
                || (i > 0 && acceptors[i].Node.CompareTo(acceptors[i - 1].Node) <= 0)
            )
            {
                return false;
            }
        }

        return acceptors.Length is > 0 and <= AcceptorsMax;
    }

    private static Decree Checked(
        Epoch epoch,
        ulong origin,
        ulong previous,
        IEnumerable<AcceptorName> acceptors,
        ReadOnlyMemory<byte> value
    )
    {
        var sorted = acceptors.OrderBy(name => name.Node).ToArray();
        return epoch.Lineage != 0 && AreAcceptors(sorted) && value.Length <= ValueBytesMax
            ? new Decree(epoch, origin, previous, sorted, value)
            : throw new ArgumentException(
                $"A decree has a lineage, 1 to {AcceptorsMax} acceptors with their disks, each node once, and {ValueBytesMax} bytes at most."
            );
    }
}
