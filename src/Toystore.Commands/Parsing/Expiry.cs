namespace Toystore.Commands;

/// <summary>
/// Times of expiry in arguments. The words EX, PX, EXAT and PXAT give them in seconds or milliseconds, from now or since 1970.
/// </summary>
internal static class Expiry
{
    private static readonly long MillisecondsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Converts an amount of time to a moment; false if that is out of range. A moment in the past is valid.</summary>
    public static bool TryMoment(long amount, bool isSeconds, bool isFromNow, DateTimeOffset now, out DateTimeOffset moment)
    {
        moment = default;
        var from = isFromNow ? now.ToUnixTimeMilliseconds() : 0;
        if (isSeconds && Math.Abs((decimal)amount) > long.MaxValue / 1000)
        {
            return false;
        }

        var milliseconds = isSeconds ? amount * 1000 : amount;
        if (milliseconds > long.MaxValue - from)
        {
            return false;
        }

        moment = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(milliseconds + from, 0, MillisecondsMax));
        return true;
    }

    /// <summary>True if an argument is EX, PX, EXAT or PXAT.</summary>
    public static bool IsWord(Words request, int index) =>
        request.Is(index, "EX"u8) || request.Is(index, "PX"u8) || request.Is(index, "EXAT"u8) || request.Is(index, "PXAT"u8);

    /// <summary>
    /// Reads the moment that such a word gives with the number after it. If no value can expire then, returns null and the problem.
    /// </summary>
    public static DateTimeOffset? Moment(Words request, int word, DateTimeOffset now, string command, out Reply? problem)
    {
        var isSeconds = request.Is(word, "EX"u8) || request.Is(word, "EXAT"u8);
        var isFromNow = request.Is(word, "EX"u8) || request.Is(word, "PX"u8);
        return Moment(request, word + 1, isSeconds, isFromNow, now, command, out problem);
    }

    /// <summary>Reads the moment of a <c>SETEX</c> or <c>PSETEX</c>. If no value can expire then, returns null and the problem.</summary>
    public static DateTimeOffset? MomentOfSetEx(Words request, DateTimeOffset now, out Reply? problem)
    {
        var isSeconds = request.Is(0, "SETEX"u8);
        return Moment(request, 2, isSeconds, isFromNow: true, now, isSeconds ? "setex" : "psetex", out problem);
    }

    private static DateTimeOffset? Moment(
        Words request,
        int number,
        bool isSeconds,
        bool isFromNow,
        DateTimeOffset now,
        string command,
        out Reply? problem
    )
    {
        problem = null;
        if (!request.TryInteger(number, out var amount))
        {
            problem = Errors.NotAnInteger;
            return null;
        }

        if (amount <= 0 || !TryMoment(amount, isSeconds, isFromNow, now, out var moment))
        {
            problem = Errors.ExpireTime(command);
            return null;
        }

        return moment;
    }
}
