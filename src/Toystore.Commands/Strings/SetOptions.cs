namespace Toystore.Commands;

/// <summary>The options of <c>SET</c>, and those of <c>MSETEX</c>, which has no <c>GET</c> and no comparison.</summary>
internal readonly record struct SetOptions
{
    /// <summary>The condition of <c>NX</c> or <c>XX</c>; null without them.</summary>
    public Precondition? Condition { get; private init; }

    /// <summary>The comparison with the present value; null if there is none.</summary>
    public ValueCondition? Comparison { get; private init; }

    /// <summary>True with <c>GET</c>.</summary>
    public bool Gets { get; private init; }

    /// <summary>True with <c>KEEPTTL</c>.</summary>
    public bool KeepsExpiry { get; private init; }

    /// <summary>The new expiry; null for none.</summary>
    public DateTimeOffset? ExpiresAt { get; private init; }

    /// <summary>True if the write depends on what the key holds.</summary>
    public bool DependsOnValue => Condition is not null || Comparison is not null || Gets || KeepsExpiry;

    /// <summary>Reads the options from an index on. Returns the error; null if they are valid.</summary>
    public static Reply? Read(Words request, int first, DateTimeOffset now, out SetOptions options)
    {
        options = default;
        var isSet = request.Is(0, "SET"u8);
        var expiryAt = 0;
        var comparisonAt = 0;
        for (var index = first; index < request.Count; index++)
        {
            if (request.Is(index, "NX"u8) && comparisonAt == 0 && options.Condition is null or Precondition.Absent)
            {
                options = options with { Condition = new Precondition.Absent() };
            }
            else if (request.Is(index, "XX"u8) && comparisonAt == 0 && options.Condition is null or Precondition.Present)
            {
                options = options with { Condition = new Precondition.Present() };
            }
            else if (isSet && request.Is(index, "GET"u8))
            {
                options = options with { Gets = true };
            }
            else if (request.Is(index, "KEEPTTL"u8) && expiryAt == 0)
            {
                options = options with { KeepsExpiry = true };
            }
            else if (!options.KeepsExpiry && index + 1 < request.Count && Expiry.IsWord(request, index) && Repeats(index, expiryAt))
            {
                expiryAt = index++;
            }
            else if (
                isSet
                && options.Condition is null
                && ValueCondition.At(request, index) is { } comparison
                && Repeats(index, comparisonAt)
            )
            {
                options = options with { Comparison = comparison };
                comparisonAt = index++;
            }
            else
            {
                return Errors.Syntax;
            }
        }

        // The number of an expiry is read only when all words are valid.
        var problem = default(Reply);
        if (expiryAt != 0)
        {
            options = options with { ExpiresAt = Expiry.Moment(request, expiryAt, now, isSet ? "set" : "msetex", out problem) };
        }

        return problem;

        bool Repeats(int index, int earlier) => earlier == 0 || request.Is(index, request.Word(earlier));
    }
}
