using System.Collections;

namespace Toystore.Commands;

/// <summary>
/// <c>LCS</c>: the longest common subsequence of two strings, by dynamic programming. The time grows with the product of their lengths;
/// of each pair of prefixes only one bit is kept, which says the way back.
/// </summary>
internal static class SubsequenceCommand
{
    private const long PairsMax = 1 << 27; // as in Redis with its default limits: two strings of 11 KB

    public static IEnumerable<StoreCommand> All =>
        [StoreCommand.Reads("lcs", -3, Compare) with { Cost = CommandCosts.BytePairs, KeyLast = 2 }];

    private static Reply Compare(Keyspace keys, Words request)
    {
        if (keys.TypeOf(request.Key(1)) > KeyType.String || keys.TypeOf(request.Key(2)) > KeyType.String)
        {
            return new Reply.Error("ERR The specified keys must contain string values");
        }

        var query = Read(request);
        var first = keys.Bytes(request.Key(1));
        var matches = MatchesOf(first.Span, keys.Bytes(request.Key(2)).Span);
        var length = Reply.Of(matches.Sum(static match => match.Length));
        if (!query.WantsIndexes)
        {
            return query.WantsLength
                ? length
                : new Reply.Bulk(
                    Enumerable.Reverse(matches).SelectMany(match => first.Slice(match.InFirst, match.Length).ToArray()).ToArray()
                );
        }

        var shown = matches.Where(match => match.Length >= query.MatchLengthMin).Select(match => Shown(match, query.WithMatchLength));
        return new Reply.Map([Reply.Of("matches"), Reply.Of(shown), Reply.Of("len"), length]);
    }

    private static Query Read(Words request)
    {
        var query = default(Query);
        for (var index = 3; index < request.Count; index++)
        {
            query = request.Text(index).ToUpperInvariant() switch
            {
                "LEN" => query with { WantsLength = true },
                "IDX" => query with { WantsIndexes = true },
                "WITHMATCHLEN" => query with { WithMatchLength = true },
                "MINMATCHLEN" when index + 1 < request.Count => query with { MatchLengthMin = request.Integer(++index) },
                _ => throw new CommandException(Errors.Syntax),
            };
        }

        return query is { WantsLength: true, WantsIndexes: true }
            ? throw new CommandException("ERR If you want both the length and indexes, please just use IDX.")
            : query;
    }

    // Returns the unbroken stretches of the subsequence, from the last to the first.
    private static List<Match> MatchesOf(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var shortensFirst = WaysBack(first, second);
        var matches = new List<Match>();
        var column = second.Length;
        for (var row = first.Length; row > 0 && column > 0; )
        {
            var length = 0;
            while (row > 0 && column > 0 && first[row - 1] == second[column - 1])
            {
                row--;
                column--;
                length++;
            }

            if (length > 0)
            {
                matches.Add(new Match(row, column, length));
            }
            else
            {
                (row, column) = shortensFirst[((row - 1) * second.Length) + column - 1] ? (row - 1, column) : (row, column - 1);
            }
        }

        return matches;
    }

    // Says for each pair of prefixes whether more is left in common without the last byte of the first than without that of the second.
    private static BitArray WaysBack(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        if ((first.Length + 1L) * (second.Length + 1L) > PairsMax)
        {
            throw new CommandException("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
        }

        var shortensFirst = new BitArray(first.Length * second.Length);
        var lengths = new int[second.Length];
        for (var row = 0; row < first.Length; row++)
        {
            var left = 0;
            var diagonal = 0;
            for (var column = 0; column < second.Length; column++)
            {
                var above = lengths[column];
                shortensFirst[(row * second.Length) + column] = above > left;
                lengths[column] = left = first[row] == second[column] ? diagonal + 1 : Math.Max(above, left);
                diagonal = above;
            }
        }

        return shortensFirst;
    }

    private static Reply Shown(Match match, bool withLength)
    {
        Reply[] ranges = [RangeFrom(match.InFirst), RangeFrom(match.InSecond)];
        return Reply.Of(withLength ? ranges.Append(Reply.Of(match.Length)) : ranges);

        Reply RangeFrom(int start) => Reply.Of([Reply.Of(start), Reply.Of(start + match.Length - 1)]);
    }

    private readonly record struct Query(bool WantsLength, bool WantsIndexes, bool WithMatchLength, long MatchLengthMin);

    private readonly record struct Match(int InFirst, int InSecond, int Length);
}
