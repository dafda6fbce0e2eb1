using Toystore.Core;

namespace Toystore.Commands;

/// <summary>
/// The arguments of <c>HEXPIRE</c>, <c>HGETEX</c> and <c>HSETEX</c>: <c>FIELDS</c> with its list, and options on either side.
/// </summary>
internal sealed class FieldOptions
{
    /// <summary>The last moment at which a field of Redis can expire, in milliseconds since 1970.</summary>
    public const long MillisecondsMax = (1L << 46) - 1;

    private int _first;
    private int _count;
    private int _step;

    private FieldOptions() { }

    /// <summary>The indexes of the fields' names.</summary>
    public IEnumerable<int> Fields => Enumerable.Range(0, _count).Select(each => _first + (each * _step));

    /// <summary>The word of the condition, in upper case; null if there is none.</summary>
    public string? Condition { get; private set; }

    /// <summary>True if the request has an expiry, <c>PERSIST</c> or <c>KEEPTTL</c>.</summary>
    public bool NamesExpiry { get; private set; }

    /// <summary>The new expiry; null for none.</summary>
    public UnixTime? ExpiresAt { get; private set; }

    /// <summary>Reads an argument as a moment, which may have passed.</summary>
    /// <exception cref="CommandException">It is none.</exception>
    public static UnixTime MomentAt(Words request, int index, bool isSeconds, bool isFromNow, DateTimeOffset now)
    {
        var amount = request.Integer(index);
        return amount < 0 ? throw new CommandException("ERR invalid expire time, must be >= 0")
            : Expiry.TryMoment(amount, isSeconds, isFromNow, now, out var moment) && moment.ToUnixTimeMilliseconds() <= MillisecondsMax
                ? UnixTime.From(moment)
            : throw new CommandException(Errors.ExpireTime(request.Text(0)));
    }

    /// <summary>Reads what follows the time in a request for <c>HEXPIRE</c> or its kin.</summary>
    /// <exception cref="CommandException">An argument is wrong.</exception>
    public static FieldOptions OfExpire(Words request)
    {
        var options = new FieldOptions();
        var hasSeveral = false;
        for (var index = 3; index < request.Count; index++)
        {
            switch (request.Text(index).ToUpperInvariant())
            {
                case "FIELDS":
                    index = options.ReadFields(request, index, step: 1, "ERR Parameter `numFields` should be greater than 0");
                    break;
                case ("NX" or "XX" or "GT" or "LT") and var word:
                    hasSeveral |= (options.Condition ??= word) != word;
                    break;
                default:
                    throw Unknown(request, index);
            }
        }

        options.CheckFields();
        return hasSeveral ? throw new CommandException("ERR Multiple condition flags specified") : options;
    }

    /// <summary>Reads what follows the key in a request for <c>HGETEX</c> or <c>HSETEX</c>.</summary>
    /// <exception cref="CommandException">An argument is wrong.</exception>
    public static FieldOptions OfGetOrSet(Words request, DateTimeOffset now)
    {
        var options = new FieldOptions();
        var isSet = request.Is(0, "HSETEX"u8);
        var timeless = isSet ? "KEEPTTL" : "PERSIST";
        for (var index = 2; index < request.Count; index++)
        {
            var word = request.Text(index).ToUpperInvariant();
            if (word == "FIELDS")
            {
                index = options.ReadFields(request, index, step: isSet ? 2 : 1, "ERR invalid number of fields");
            }
            else if (word == timeless || Expiry.IsWord(request, index))
            {
                options.NamesExpiry = options.NamesExpiry
                    ? throw new CommandException($"ERR Only one of EX, PX, EXAT, PXAT or {timeless} arguments can be specified")
                    : true;
                options.ExpiresAt =
                    word == timeless ? null
                    : ++index == request.Count ? throw new CommandException("ERR missing expire time")
                    : MomentAt(request, index, isSeconds: word[0] == 'E', isFromNow: word.Length == 2, now);
            }
            else if (isSet && word is "FNX" or "FXX")
            {
                options.Condition = options.Condition is null
                    ? word
                    : throw new CommandException("ERR Only one of FXX or FNX arguments can be specified");
            }
            else
            {
                throw Unknown(request, index);
            }
        }

        options.CheckFields();
        return options;
    }

    /// <summary>True if what a request for <c>HSETEX</c> writes depends on the fields that are there.</summary>
    /// <exception cref="CommandException">An argument is wrong.</exception>
    public static bool DependsOnFields(Words request) =>
        OfGetOrSet(request, DateTimeOffset.UnixEpoch) is { Condition: not null } or { NamesExpiry: true, ExpiresAt: null };

    private static CommandException Unknown(Words request, int index) => new($"ERR unknown argument: {Errors.Shown(request.Text(index))}");

    // Returns the index of the list's last word.
    private int ReadFields(Words request, int index, int step, string badCount)
    {
        var count =
            _count > 0 ? throw new CommandException("ERR FIELDS keyword specified multiple times")
            : index + 2 >= request.Count ? throw new CommandException("ERR FIELDS requires at least numfields and one field argument")
            : request.AtLeast(index + 1, 1, new Reply.Error(badCount));
        if (count > (request.Count - index - 2) / step)
        {
            throw new CommandException("ERR wrong number of arguments");
        }

        _first = index + 2;
        _count = (int)count;
        _step = step;
        return _first + (_count * step) - 1;
    }

    private void CheckFields()
    {
        if (_count == 0)
        {
            throw new CommandException("ERR missing FIELDS argument");
        }
    }
}
