using Toystore.Core.Bytes;

namespace Toystore.Commands;

/// <summary>
/// Matches a client's <see cref="GlobPattern"/> against one page of names, with a bound on the work. A long pattern that nearly
/// matches a long name costs the product of their lengths, which can be hours. The work is counted, so every machine gives the same answer.
/// </summary>
internal sealed class NameMatcher
{
    private const long StepsInAnyCase = 50_000_000; // about a tenth of a second
    private const int StepsOfByte = 8; // usual patterns take one or two

    private long _stepsLeft = StepsInAnyCase;

    /// <summary>True if the pattern matches all of a name.</summary>
    /// <exception cref="CommandException">The work is used up.</exception>
    public bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name)
    {
        _stepsLeft += StepsOfByte * (name.Length + 1L);
        return GlobPattern.Matches(pattern, name, ref _stepsLeft)
            ?? throw new CommandException(
                "ERR The pattern takes too long to match. Use a shorter one, and filter the result in the client."
            );
    }
}
