using System.Collections.Immutable;
using System.Globalization;

namespace Toystore.Simulation.Linearizability;

/// <summary>The contents of a key in the model. <paramref name="Type"/> is the reply to <c>TYPE</c>.</summary>
internal sealed record KeyState(string Type)
{
    /// <summary>The value of a string.</summary>
    public string? Value { get; init; }

    /// <summary>The items of a list, or the values of the entries of a stream.</summary>
    public ImmutableList<string> Items { get; init; } = [];

    /// <summary>The fields of a hash, the members of a sorted set with their scores, or those of a set with empty values.</summary>
    public ImmutableSortedDictionary<string, string> Members { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The number of entries that the consumer group of a stream has delivered; null if it has no group.</summary>
    public int? Delivered { get; init; }

    public ExpiryWindow? Expiry { get; init; }

    public bool IsEmpty => Value is null && Items.IsEmpty && Members.IsEmpty && Delivered is null;

    /// <summary>Describes the key completely: the search treats states with the same text as equal.</summary>
    public override string ToString()
    {
        var members = Members.Select(static member => member.Value.Length == 0 ? member.Key : $"{member.Key}={member.Value}");
        var group = Delivered is null ? "" : $" delivered {Delivered}";
        return $"{Type}({Value}{string.Join(' ', Items.Concat(members))}){group}{Expiry}";
    }
}

/// <summary>The times between which a key expires. A client does not know at which moment of its call the time to live began.</summary>
internal sealed record ExpiryWindow(TimeSpan Earliest, TimeSpan? Latest)
{
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(1);

    public static ExpiryWindow Of(Call call, TimeSpan timeToLive) =>
        new(call.Sent + timeToLive - Rounding, call.DoneBy + timeToLive + Rounding);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $" expiring in {Earliest.TotalMilliseconds}..{Latest?.TotalMilliseconds}");
}
