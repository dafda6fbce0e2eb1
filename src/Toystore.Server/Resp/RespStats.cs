using System.Collections.Concurrent;
using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>The counts of <c>INFO</c> that are kept where clients connect. Safe to call from any thread.</summary>
internal sealed class RespStats
{
    private const int CodesMax = 128; // as in Redis; a script can make up any number of them
    private const int CodeCharsMax = 32;

    private readonly ConcurrentDictionary<string, long> _errorsByCode = new(StringComparer.Ordinal);
    private readonly long[] _counts = new long[Enum.GetValues<RespCount>().Length];

    /// <summary>The numbers of errors by their first word.</summary>
    public IEnumerable<KeyValuePair<string, long>> Errors =>
        _errorsByCode.ToArray().OrderBy(static each => each.Key, StringComparer.Ordinal);

    /// <summary>One of the counts.</summary>
    public long this[RespCount count] => Volatile.Read(ref _counts[(int)count]);

    /// <summary>Adds to a count.</summary>
    public void Add(RespCount count, long amount = 1)
    {
        if (amount != 0)
        {
            Interlocked.Add(ref _counts[(int)count], amount);
        }
    }

    /// <summary>Counts a reply if it is an error.</summary>
    public void Observe(Reply reply)
    {
        if (reply is not Reply.Error(var text))
        {
            return;
        }

        Add(RespCount.Errors);
        var code = text.Split(' ', 2)[0] is { Length: > 0 and <= CodeCharsMax } word && word.All(char.IsAsciiLetterOrDigit) ? word : "ERR";
        if (_errorsByCode.ContainsKey(code) || _errorsByCode.Count < CodesMax)
        {
            _errorsByCode.AddOrUpdate(code, 1, static (_, before) => before + 1);
        }
    }

    /// <summary>Sets all counts to zero, for <c>CONFIG RESETSTAT</c>.</summary>
    public void Clear()
    {
        Array.Clear(_counts);
        _errorsByCode.Clear();
    }
}

/// <summary>The things that <see cref="RespStats"/> counts.</summary>
internal enum RespCount
{
    /// <summary>Keys that plain reads have found.</summary>
    Hits,

    /// <summary>Keys that plain reads have not found.</summary>
    Misses,

    /// <summary>Bytes of requests.</summary>
    BytesIn,

    /// <summary>Bytes of replies and messages.</summary>
    BytesOut,

    /// <summary>Connections that were refused, because the process could open no more files.</summary>
    RejectedConnections,

    /// <summary>Replies that were errors.</summary>
    Errors,
}
