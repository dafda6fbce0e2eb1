using System.Globalization;
using Toystore.Core;

namespace Toystore.Simulation.Histories;

/// <summary>
/// A counter that clients share. Each increment and each SET has an amount of its own, a power of 3, so that a count says which of them are
/// in it, and which are in it twice. The amount with the power 7 is called <c>a7</c>.
/// </summary>
internal sealed class SharedCounter(Key key)
{
    // Twice the sum of so many powers fits into a long.
    private const int Places = 38;

    private readonly List<CountOp> _amounts = [];
    private readonly List<CountOp> _requests = [];

    public Key Key => key;

    /// <summary>All requests, in the order in which they began.</summary>
    public IReadOnlyList<CountOp> Requests => _requests;

    /// <summary>The requests that have amounts, by their places.</summary>
    public IReadOnlyList<CountOp> Amounts => _amounts;

    /// <summary>The versions, in the order in which they were first stored.</summary>
    public List<CounterVersion> Versions { get; } = [];

    /// <summary>True if no amount is left.</summary>
    public bool IsFull => _amounts.Count == Places;

    /// <summary>The size of the next amount.</summary>
    public long NextAmount => _amounts.Count == 0 ? 1 : 3 * Math.Abs(_amounts[^1].Amount);

    /// <summary>Returns the bit that stands for the amount of a request.</summary>
    public static ulong BitOf(CountOp request) => 1UL << request.Place!.Value;

    /// <summary>Returns the number in a value; null for no value.</summary>
    public static long? NumberIn(Value? value) => value is { } there ? long.Parse(there.Bytes.Span, CultureInfo.InvariantCulture) : null;

    /// <summary>Returns the names of amounts, for a person.</summary>
    public static string Names(ulong amounts) =>
        $"[{string.Join(" ", Enumerable.Range(0, Places).Where(place => ((amounts >> place) & 1) != 0).Select(static place => $"a{place}"))}]";

    /// <summary>Notes a request.</summary>
    public void Add(CountOp request)
    {
        _requests.Add(request);
        if (request.Place is not null)
        {
            _amounts.Add(request);
        }
    }

    /// <summary>
    /// True if the writer of a version has surely replaced another one. The disk that first had the version may have merged it with a third
    /// one, which may have replaced that instead.
    /// </summary>
    public bool HasReplaced(CounterVersion writer, CounterVersion other) =>
        writer.Stored.Follows(other.Stored)
        && !Versions.Exists(third =>
            third != writer && writer.Stored.Held.StateOf(third.Stored.Dot) == DotState.Live && third.Stored.Follows(other.Stored)
        );

    /// <summary>True if the value of a version wins over that of another one, and may have been made without that one in view.</summary>
    public bool Outdoes(CounterVersion winner, CounterVersion other) =>
        winner.MakesValue && winner != other && winner.At >= other.At && !HasReplaced(winner, other);

    /// <summary>Returns the requests whose amounts these are.</summary>
    public IEnumerable<CountOp> AmountsIn(ulong amounts) => _amounts.Where(request => (amounts & BitOf(request)) != 0);

    /// <summary>
    /// Returns the amounts that are in a count once, those that are in it twice, and what no amounts explain. An amount that was subtracted
    /// without having been added shows as twice.
    /// </summary>
    public (ulong Once, ulong Twice, long Left) Split(long count)
    {
        var once = 0UL;
        var twice = 0UL;
        foreach (var request in _amounts)
        {
            var sign = Math.Sign(request.Amount);
            var times = ((sign * count % 3) + 3) % 3;
            once |= times == 1 ? BitOf(request) : 0;
            twice |= times == 2 ? BitOf(request) : 0;
            count = (count - (sign * times)) / 3;
        }

        return (once, twice, count);
    }
}
