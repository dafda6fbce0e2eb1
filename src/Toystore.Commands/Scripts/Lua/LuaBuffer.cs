using System.Text;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>A builder of one string, whose memory a budget pays for.</summary>
internal sealed class LuaBuffer(Budget budget)
{
    private byte[] _bytes = [];

    /// <summary>The number of bytes so far.</summary>
    public int Length { get; private set; }

    public void Add(byte value) => Extend(1)[0] = value;

    public void Add(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Extend(bytes.Length));

    /// <summary>Adds a byte for each character of a Latin-1 text.</summary>
    public void Add(string text) => Encoding.Latin1.GetBytes(text, Extend(text.Length));

    /// <summary>Adds zeros, and returns them to be filled.</summary>
    public Span<byte> Extend(long count)
    {
        budget.Spend(2);
        if (count > _bytes.Length - Length)
        {
            var room = Math.Max(Length + Math.Min(count, int.MaxValue), Math.Max(32, 2L * _bytes.Length));
            budget.Allocate(Budget.ObjectBytes + room);
            Array.Resize(ref _bytes, (int)room);
        }

        Length += (int)count;
        return _bytes.AsSpan(Length - (int)count, (int)count);
    }

    /// <summary>Returns the bytes so far.</summary>
    public LuaString ToText()
    {
        budget.Allocate(Budget.ObjectBytes);
        return new LuaString(_bytes, 0, Length);
    }
}
