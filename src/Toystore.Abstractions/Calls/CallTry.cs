using System.Globalization;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>
/// One try of a numbered write, which runs at most once however many tries it has (docs/protocols/calls.md, "Numbered writes").
/// </summary>
/// <param name="lane">The random id of one of the client's lanes, which has one write under way at a time.</param>
/// <param name="number">The client's time when it first sent the write, in ticks. It rises with each write of the lane.</param>
/// <param name="isRepeat">True if another try may have run, or may still run.</param>
internal sealed class CallTry(ulong lane, long number, bool isRepeat)
{
    /// <summary>The header with the lane and the number of a request, and with the <see cref="Mark"/> of its answer.</summary>
    public const string Header = "Toystore-Call";

    /// <summary>The query parameter of a repeat. A server that knows no numbers would ignore a header, but refuses this.</summary>
    public const string RepeatParameter = "repeat";

    /// <summary>The mark of a reply that is the same for all tries.</summary>
    public const string Settled = "settled";

    /// <summary>The mark of a refusal of a write that the node would merge or split if it had no number.</summary>
    public const string Unnumbered = "unnumbered";

    /// <summary>The problem of a repeat of a write that does not go through the log.</summary>
    public const string NotRepeatable = "This write does not go through the log, so it cannot be repeated; nothing was done.";

    private const string TimePrefix = "time=";

    /// <summary>The random id of the lane.</summary>
    public ulong Lane => lane;

    /// <summary>The number of the write.</summary>
    public long Number => number;

    /// <summary>True if another try may have run, or may still run.</summary>
    public bool IsRepeat => isRepeat;

    /// <summary>The value of <see cref="Header"/> for a request.</summary>
    public string HeaderText => string.Create(CultureInfo.InvariantCulture, $"{lane}.{number}");

    /// <summary>The meaning of a failure for the other tries, which the node that has got this one fills in; null for none.</summary>
    public string? Mark { get; set; }

    /// <summary>Returns the mark of a refusal of a number that is too far from the leader's time.</summary>
    public static string MarkOfTime(long ticks) => string.Create(CultureInfo.InvariantCulture, $"{TimePrefix}{ticks}");

    /// <summary>Returns the time in a <see cref="MarkOfTime"/> at the end of a text; null if there is none.</summary>
    public static long? TimeIn(string? text)
    {
        var at = text?.LastIndexOf(TimePrefix, StringComparison.Ordinal) ?? -1;
        return at >= 0 ? NumberIn(text.AsSpan(at + TimePrefix.Length)) : null;
    }

    /// <summary>Reads <see cref="HeaderText"/>; null if it is malformed.</summary>
    public static CallTry? Parse(string text, bool isRepeat) =>
        text.Split('.') is [var first, var second]
        && ulong.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var lane)
        && NumberIn(second) is { } number
            ? new CallTry(lane, number, isRepeat)
            : null;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static CallTry Read(ref ByteReader from) => new(from.U64(), (long)from.U64(), from.Bool());

    /// <summary>Writes the try, without its mark.</summary>
    public void Write(ByteWriter to)
    {
        to.U64(lane);
        to.U64((ulong)number);
        to.Bool(isRepeat);
    }

    private static long? NumberIn(ReadOnlySpan<char> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
