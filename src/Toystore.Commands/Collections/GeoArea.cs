using static Toystore.Commands.GeoPoint;

namespace Toystore.Commands;

/// <summary>
/// A circle or a box around a point. A search covers the area's bounds in longitude and latitude with a few squares of the grid
/// (<see cref="GeoPoint"/>), and tests only the members in their ranges of scores.
/// </summary>
internal abstract record GeoArea
{
    private const int SquaresMax = 32; // more squares fit the area better, and each costs two searches for a rank

    private GeoArea() { }

    /// <summary>Returns the members of a sorted set that lie in the area around a center, as they are asked for.</summary>
    public IEnumerable<Element> Search(ElementOrder order, GeoPoint center)
    {
        foreach (var (low, high) in Cover(center))
        {
            var end = MemberRange.CountBelow(order, high);
            for (var rank = MemberRange.CountBelow(order, low); rank < end; rank++)
            {
                var member = order[rank];
                if (Contains(center, Of(member)))
                {
                    yield return member;
                }
            }
        }
    }

    /// <summary>Returns ranges of scores, each without its high end, that do not overlap and hold all points of the area.</summary>
    public IEnumerable<(long Low, long High)> Cover(GeoPoint center)
    {
        // One more cell on each side makes up for rounding. Columns beyond the date line continue at the other end of the grid.
        var (across, up) = Reach(center.Latitude * Degree);
        var southWest = new GeoPoint(center.Longitude - (across / Degree), center.Latitude - (up / Degree));
        var northEast = new GeoPoint(center.Longitude + (across / Degree), center.Latitude + (up / Degree));
        var west = southWest.Column - 1;
        var east = northEast.Column + 1;
        var south = Math.Max(0, southWest.Row - 1);
        var north = Math.Min(GridSize - 1, northEast.Row + 1);
        var level = 0;
        while (((east >> level) - (west >> level) + 1) * ((north >> level) - (south >> level) + 1) > SquaresMax)
        {
            level++;
        }

        var ranges = new SortedSet<(long Low, long High)>();
        for (var column = west >> level; column <= east >> level; column++)
        {
            for (var row = south >> level; row <= north >> level; row++)
            {
                var low = Interleave((column << level) & (GridSize - 1), row << level);
                ranges.Add((low, low + (1L << (2 * level))));
            }
        }

        // Points exactly on the east or the north edge have scores above those of the grid.
        if (west < 0 || east >= GridSize || north == GridSize - 1)
        {
            ranges.Add((Interleave(0, GridSize), Interleave(0, 2L * GridSize)));
        }

        return ranges;
    }

    /// <summary>True if the area around a center contains a point.</summary>
    public abstract bool Contains(GeoPoint center, GeoPoint point);

    /// <summary>Returns the largest differences in longitude and latitude from a center at this latitude, in radians up to pi.</summary>
    protected abstract (double Across, double Up) Reach(double latitude);

    /// <summary>The points up to a distance from the center.</summary>
    public sealed record Circle(double RadiusMeters) : GeoArea
    {
        /// <inheritdoc/>
        public override bool Contains(GeoPoint center, GeoPoint point) => center.MetersTo(point) <= RadiusMeters;

        /// <inheritdoc/>
        protected override (double Across, double Up) Reach(double latitude)
        {
            var angle = Math.Min(Math.PI, RadiusMeters / EarthRadiusMeters);
            var holdsPole = Math.Abs(latitude) + angle >= Math.PI / 2;
            return (holdsPole ? Math.PI : Math.Asin(Math.Min(1, Math.Sin(angle) / Math.Cos(latitude))), angle);
        }
    }

    /// <summary>The points within half a height of the center's latitude, and at their own within half a width of its meridian.</summary>
    public sealed record Box(double WidthMeters, double HeightMeters) : GeoArea
    {
        /// <inheritdoc/>
        public override bool Contains(GeoPoint center, GeoPoint point)
        {
            var corner = center with { Latitude = point.Latitude };
            return corner.MetersTo(center) <= HeightMeters / 2 && corner.MetersTo(point) <= WidthMeters / 2;
        }

        /// <inheritdoc/>
        protected override (double Across, double Up) Reach(double latitude)
        {
            // The box spans the most longitudes at the side that is nearer to a pole.
            var across = Math.Min(Math.PI, WidthMeters / 2 / EarthRadiusMeters);
            var up = Math.Min(Math.PI, HeightMeters / 2 / EarthRadiusMeters);
            var nearest = Math.Min(Math.PI / 2, Math.Abs(latitude) + up);
            return (2 * Math.Asin(Math.Min(1, Math.Sin(across / 2) / Math.Cos(nearest))), up);
        }
    }
}
