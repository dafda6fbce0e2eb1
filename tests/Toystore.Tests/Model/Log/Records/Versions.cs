using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>
/// The meaning of containers in this model. A value is the number of the put that wrote it. The value of a head is the reading until
/// which elements are awaited, and fields show while any head is live.
/// </summary>
internal static class Versions
{
    public static readonly Name[] All = [Name.Text, Name.Head, Name.X, Name.Y];

    private static readonly Name[] OfHash = [Name.Head, Name.X, Name.Y];
    private static readonly NodeId LogNode = new(0);

    /// <summary>Returns all records of the key that a record belongs to. The first is the key's own.</summary>
    public static Name[] OfKey(Name name) => name == Name.Text ? [Name.Text] : OfHash;

    public static ActorId ActorOfTerm(int term) => new(LogNode, (ulong)term);

    public static bool IsOfLog(Dot dot) => dot.Actor.Node == LogNode;

    /// <summary>Returns a version with this value, or a tombstone for null.</summary>
    public static Sibling Of(Dot dot, ulong? value) =>
        value is { } number ? new Sibling(dot, BitConverter.GetBytes(number)) : new Sibling(dot, default, kind: ValueKind.Tombstone);

    public static ulong? ValueOf(Sibling version) => version.Kind == ValueKind.Tombstone ? null : BitConverter.ToUInt64(version.Value.Span);

    public static IEnumerable<ulong> ValuesOf(Container record) => record.Siblings.ToArray().Select(ValueOf).OfType<ulong>();

    public static bool HasValue(Container record) => ValuesOf(record).Any();

    /// <summary>Returns the values of a string's or a field's record, as a set of bits.</summary>
    public static UInt128 SetOf(Container record) => ValuesOf(record).Aggregate(UInt128.Zero, static (set, put) => set | Bit(put));

    public static UInt128 Bit(ulong put) => UInt128.One << (int)put;

    /// <summary>Returns the values that a key shows, siblings included.</summary>
    public static UInt128 Shown(Name name, Func<Name, Container> read)
    {
        if (name == Name.Text)
        {
            return SetOf(read(Name.Text));
        }

        return HasValue(read(Name.Head)) ? SetOf(read(Name.X)) | SetOf(read(Name.Y)) : 0;
    }

    public static ulong Highest(Container record) => Math.Max(record.Context.Floor.Value, record.Context.Highest.Time.Value);

    public static Container Replace(Container record, Sibling version) => record.Put(version, record.Context);

    public static string Describe(UInt128 set) =>
        $"[{string.Join(' ', Enumerable.Range(0, 128).Where(put => (set & Bit((ulong)put)) != 0))}]";
}
