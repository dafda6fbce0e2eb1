using System.Globalization;
using System.IO.Hashing;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Commands;

/// <summary>
/// A cursor of <c>SCAN</c>, <c>HSCAN</c>, <c>SSCAN</c> or <c>ZSCAN</c>. Every key and element has a position of 63 bits that follows from
/// its name, so no node has to remember a scan. A cursor is the first 32 bits of the next position, because clients keep it in a double,
/// and Lua prints only 14 digits of one. All names that share a cursor are on one page. 0 is the beginning and the end.
/// </summary>
/// <param name="Number">The number that the client sees.</param>
internal readonly record struct ScanCursor(ulong Number)
{
    private const int PositionBits = 63;
    private const int CursorBits = 32;
    private const int DroppedBits = PositionBits - CursorBits;
    private const int KeyHashBits = PositionBits - 14; // the position of a key begins with its slot

    /// <summary>True for a number that no node gives out, and that nothing follows.</summary>
    public bool IsBeyondEnd => Number >> CursorBits != 0;

    /// <summary>The first position of the cursor's page; above all positions if it <see cref="IsBeyondEnd"/>.</summary>
    public ulong Position => IsBeyondEnd ? ulong.MaxValue : Number << DroppedBits;

    /// <summary>The <see cref="Position"/> among keys: a slot, and a hash in that slot.</summary>
    public (Slot Slot, KeyHash Hash) KeyPosition =>
        (new Slot((ushort)(Position >> KeyHashBits)), new KeyHash(Position << (64 - KeyHashBits)));

    /// <summary>Parses a cursor.</summary>
    /// <exception cref="CommandException">The text is no unsigned number.</exception>
    public static ScanCursor Parse(ReadOnlySpan<byte> text) =>
        ulong.TryParse(text, out var number) ? new ScanCursor(number) : throw new CommandException("ERR invalid cursor");

    /// <summary>Returns the position of a key. Positions follow the order in which stores list their keys.</summary>
    public static ulong PositionOf(Key key) => PositionOf(Slot.Of(key), new KeyHash(XxHash3.HashToUInt64(key.Span)));

    /// <summary>Returns the first position that shares its cursor with this one.</summary>
    public static ulong PageStartOf(ulong position) => At(position).Position;

    /// <summary>Returns the cursor of a position.</summary>
    public static ScanCursor At(ulong position) => new(position >> DroppedBits);

    /// <summary>Returns the cursor of a key.</summary>
    public static ScanCursor Of(Key key) => At(PositionOf(key));

    /// <summary>Returns the cursor of an element.</summary>
    public static ScanCursor Of(Element element) => At(element.Cursor);

    /// <summary>Returns the cursor of a key.</summary>
    public static ScanCursor Of(Slot slot, KeyHash hash) => At(PositionOf(slot, hash));

    /// <summary>Returns the reply of a scan that goes on at this cursor.</summary>
    public Reply ReplyWith(Reply page) => new Reply.Array([Reply.Of(Number.ToString(CultureInfo.InvariantCulture)), page]);

    private static ulong PositionOf(Slot slot, KeyHash hash) => ((ulong)slot.Index << KeyHashBits) | (hash.Value >> (64 - KeyHashBits));
}
