using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Toystore;

/// <content>The effect of each update on a value.</content>
public abstract partial record Update
{
    /// <summary>Applies the update to the present value, or to none. A pure function: <paramref name="now"/> is its only clock.</summary>
    public Made ApplyTo(Value? current, DateTimeOffset now) =>
        this switch
        {
            Add add => Sum(current, add.Amount),
            AddFraction add => Sum(current, add.Amount),
            Append append => Join(current, current?.Bytes.Length ?? 0, append.Bytes),
            Overwrite { Bytes.Length: 0 } => Unchanged(current),
            Overwrite overwrite => Join(current, overwrite.Offset, overwrite.Bytes),
            Swap swap => Swapped(current, swap),
            Expire expire => Expired(current, expire, now),
            _ => throw new InvalidOperationException($"No update is called {GetType()}."),
        };

    private static Made Unchanged(Value? current, Value? told = null) =>
        new(current, new UpdateResult(false, told, current?.Bytes.Length ?? 0));

    private static Made Changed(Value value, Value? told = null) => new(value, new UpdateResult(true, told, value.Bytes.Length));

    private static Made Sum(Value? current, long amount)
    {
        var number = 0L;
        if (current is { } value && !TryRead(value.Bytes.Span, out number))
        {
            return new Made(null, null, NotDoneReason.NotANumber);
        }

        if (amount > 0 ? number > long.MaxValue - amount : number < long.MinValue - amount)
        {
            return new Made(null, null, NotDoneReason.OutOfRange);
        }

        Span<byte> text = stackalloc byte[20];
        _ = Utf8Formatter.TryFormat(number + amount, text, out var length);
        return Numbered(current, text[..length].ToArray());
    }

    private static Made Sum(Value? current, decimal amount)
    {
        var number = 0M;
        if (
            current is { } value
            && !decimal.TryParse(
                value.Bytes.Span,
                NumberStyles.Float & ~NumberStyles.AllowLeadingWhite & ~NumberStyles.AllowTrailingWhite,
                CultureInfo.InvariantCulture,
                out number
            )
        )
        {
            return new Made(null, null, NotDoneReason.NotANumber);
        }

        try
        {
            var text = (number + amount).ToString("0.############################", CultureInfo.InvariantCulture);
            return Numbered(current, Encoding.ASCII.GetBytes(text));
        }
        catch (OverflowException)
        {
            return new Made(null, null, NotDoneReason.OutOfRange);
        }
    }

    private static Made Numbered(Value? current, byte[] text)
    {
        var sum = (current ?? default) with { Bytes = text };
        return Changed(sum, sum);
    }

    // Accepts only the form in which sums are written: no plus sign, no leading zeros.
    private static bool TryRead(ReadOnlySpan<byte> text, out long number) =>
        Utf8Parser.TryParse(text, out number, out var used)
        && used == text.Length
        && text is not [(byte)'+', ..] and not [(byte)'0', _, ..] and not [(byte)'-', (byte)'0', ..];

    private static Made Join(Value? current, int offset, ReadOnlyMemory<byte> bytes)
    {
        var old = current?.Bytes ?? default;
        var joined = new byte[Math.Max(old.Length, offset + bytes.Length)];
        old.CopyTo(joined);
        bytes.CopyTo(joined.AsMemory(offset));
        return Changed((current ?? default) with { Bytes = joined });
    }

    private static Made Swapped(Value? current, Swap swap)
    {
        if (swap.By is not { } by)
        {
            return current is null ? Unchanged(null) : new Made(null, new UpdateResult(true, current, 0));
        }

        return Changed(swap.KeepsExpiry ? by with { ExpiresAt = current?.ExpiresAt } : by, current);
    }

    private static Made Expired(Value? current, Expire expire, DateTimeOffset now)
    {
        var told = expire.OmitsValue ? null : current;
        if (current is not { } value || (expire.At is null && value.ExpiresAt is null) || !Applies(expire, value.ExpiresAt))
        {
            return Unchanged(current, told);
        }

        return expire.At <= now ? new Made(null, new UpdateResult(true, told, 0)) : Changed(value with { ExpiresAt = expire.At }, told);
    }

    private static bool Applies(Expire expire, DateTimeOffset? now) =>
        expire.Rule switch
        {
            ExpireRule.IfNever => now is null,
            ExpireRule.IfEver => now is not null,
            ExpireRule.IfLater => now is { } until && (expire.At is null || expire.At > until),
            ExpireRule.IfSooner => expire.At is { } at && (now is null || at < now),
            ExpireRule.IfEverAndSooner => now is { } until && expire.At < until,
            _ => true,
        };

    /// <summary>The outcome of applying an update to a value.</summary>
    /// <param name="Value">The new value; null for none.</param>
    /// <param name="Result">The result for the caller; null if the update cannot be applied.</param>
    /// <param name="Problem">The reason why the update cannot be applied, if there is no result.</param>
    public readonly record struct Made(Value? Value, UpdateResult? Result, NotDoneReason Problem = default);
}
