namespace Toystore.Core.Placement;

/// <summary>
/// The number of copies that each member should hold: by weight, but at most one of each slot, and within what its zone may hold. What a
/// member cannot take is shared by the others by weight, as water poured into vessels stands at one level in all that are not full. The
/// level is a fixed-point number (32 bits after the point) that is found by bisection. Without floating point, it is the same on every
/// platform.
/// <example>
/// Weights 4, 1, 1, 1 and 3 copies of 16384 slots: a share of 4/7 of 49152 would be 28087, but there are only 16384 slots; the other 32768
/// copies are shared by three: 10923, 10923, 10922.
/// </example>
/// </summary>
internal static class FairQuotas
{
    private const int PointBits = 32;

    /// <summary>
    /// Returns the shares of all members, which add up to <paramref name="copies"/> x 16384. A share that is not whole is rounded up for
    /// members that hold more already (<paramref name="current"/>), so that rounding moves nothing. <paramref name="slots"/>: the number
    /// of slots, or a multiple of up to 16 to count in parts of a slot.
    /// </summary>
    public static int[] Of(int[] weights, ZoneMap zones, int copies, int[] current, int slots = Slot.Count)
    {
        var byZone = Enumerable
            .Range(0, weights.Length)
            .GroupBy(zones.Of)
            .OrderBy(zone => zone.Key)
            .Select(zone => zone.ToArray())
            .ToArray();
        var level = Level((long)copies * slots, slots, at => byZone.Sum(zone => Limit(zone, at)));
        var zoneTotals = Round(
            [.. byZone.Select(zone => Limit(zone, level))],
            copies * slots,
            [.. byZone.Select(zone => zone.Sum(m => current[m]))]
        );

        var shares = new int[weights.Length];
        foreach (var zone in byZone)
        {
            var total = zoneTotals[zones.Of(zone[0])];
            var zoneLevel = Level(total, slots, at => zone.Sum(m => Poured(m, at)));
            var rounded = Round([.. zone.Select(m => Poured(m, zoneLevel))], total, [.. zone.Select(m => current[m])]);
            for (var i = 0; i < zone.Length; i++)
            {
                shares[zone[i]] = rounded[i];
            }
        }

        return shares;

        long Poured(int member, long at) => Math.Min((long)slots << PointBits, at * weights[member]);

        long Limit(int[] zone, long at)
        {
            var z = zones.Of(zone[0]);
            return Math.Clamp(
                zone.Sum(m => Poured(m, at)),
                (long)zones.Fewest[z] * slots << PointBits,
                (long)zones.Most[z] * slots << PointBits
            );
        }
    }

    /// <summary>
    /// Returns the number of slots that each member should lead, in proportion to its copies. <paramref name="current"/>: the present
    /// numbers.
    /// </summary>
    public static int[] OfDuty(int[] shares, int copies, int[] current) =>
        Round([.. shares.Select(share => ((long)share << PointBits) / copies)], Slot.Count, current);

    /// <summary>Finds the highest level at which no more than <paramref name="total"/> is poured.</summary>
    private static long Level(long total, int slots, Func<long, long> poured)
    {
        long low = 0,
            high = (long)slots << PointBits;
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            (low, high) = poured(middle) <= total << PointBits ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>
    /// Rounds fixed-point shares to whole numbers with this sum. Members that already hold more are rounded up first, then those with the
    /// largest remainder, then those that come first.
    /// </summary>
    private static int[] Round(long[] exact, int total, int[] current)
    {
        var shares = Array.ConvertAll(exact, static share => (int)(share >> PointBits));
        var left = total - shares.Sum();
        var upwards = Enumerable
            .Range(0, exact.Length)
            .Where(i => Remainder(i) != 0)
            .OrderByDescending(i => current[i] > shares[i])
            .ThenByDescending(Remainder)
            .ThenBy(i => i)
            .ToArray();
        Invariant.Require(left >= 0 && left <= upwards.Length, "only shares that are not whole are rounded up");
        foreach (var i in upwards.AsSpan(0, left))
        {
            shares[i]++;
        }

        return shares;

        long Remainder(int i) => exact[i] & ((1L << PointBits) - 1);
    }
}
