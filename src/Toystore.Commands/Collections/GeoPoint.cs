using System.Globalization;

namespace Toystore.Commands;

/// <summary>
/// A point on the earth, in degrees. Its score in a sorted set is the cell that it lies in, of a grid with 2^26 columns and as many rows:
/// the bits of column and row in turn. So the cells of an aligned square of the grid are one range of scores.
/// </summary>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    /// <summary>The number of columns of the grid, and of its rows. Points exactly on its east or north edge lie in one more.</summary>
    public const int GridSize = 1 << 26;

    /// <summary>The radius of the sphere that Redis takes the earth for.</summary>
    public const double EarthRadiusMeters = 6372797.560856;

    /// <summary>The size of a degree, in radians.</summary>
    public const double Degree = Math.PI / 180;

    private const double LongitudeMax = 180;
    private const double LatitudeMax = 85.05112878; // where the square map of Web Mercator ends
    private const string GeohashDigits = "0123456789bcdefghjkmnpqrstuvwxyz";

    /// <summary>The column of the grid; outside of it for a longitude beyond 180 degrees.</summary>
    public long Column => IndexOf(Longitude, LongitudeMax);

    /// <summary>The row of the grid; outside of it for a latitude beyond the map.</summary>
    public long Row => IndexOf(Latitude, LatitudeMax);

    /// <summary>The score of a member at this point.</summary>
    public double Score => Interleave(Column, Row);

    /// <summary>The standard geohash, whose rows reach the poles. Ten digits are known; the eleventh is 0, as in Redis.</summary>
    public string Geohash => string.Create(11, Interleave(Column, IndexOf(Latitude, 90)), static (text, bits) =>
        {
            for (var at = 0; at < text.Length; at++)
            {
                text[at] = GeohashDigits[at < 10 ? (int)(bits >> (47 - (5 * at))) & 31 : 0];
            }
        });

    /// <summary>Reads a longitude at an index, and the latitude that follows it.</summary>
    /// <exception cref="CommandException">One is no number, or the point is not on the map.</exception>
    public static GeoPoint Read(Words request, int index)
    {
        var longitude = request.Double(index);
        var latitude = request.Double(index + 1);
        return Math.Abs(longitude) <= LongitudeMax && Math.Abs(latitude) <= LatitudeMax
            ? new GeoPoint(longitude, latitude)
            : throw new CommandException($"ERR invalid longitude,latitude pair {Shown(longitude)},{Shown(latitude)}");

        static string Shown(double degrees) =>
            double.IsFinite(degrees) ? degrees.ToString("f6", CultureInfo.InvariantCulture) : Doubles.Text(degrees);
    }

    /// <summary>Returns the middle of the cell that a member's score names.</summary>
    public static GeoPoint Of(Element member)
    {
        var bits = (long)member.Score;
        var column = 0L;
        var row = 0L;
        for (var place = 0; place < 32; place++)
        {
            row |= ((bits >> (2 * place)) & 1) << place;
            column |= ((bits >> ((2 * place) + 1)) & 1) << place;
        }

        return new GeoPoint(MiddleOf(column, LongitudeMax), MiddleOf(row, LatitudeMax));
    }

    /// <summary>Returns the score of a cell.</summary>
    public static long Interleave(long column, long row)
    {
        var bits = 0L;
        for (var place = 0; (column | row) >> place > 0; place++)
        {
            bits |= ((((column >> place) & 1) << 1) | ((row >> place) & 1)) << (2 * place);
        }

        return bits;
    }

    /// <summary>Returns the distance to another point along a great circle, by the haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        var from = Latitude * Degree;
        var to = other.Latitude * Degree;
        var north = Math.Sin((to - from) / 2);
        var east = Math.Sin(((other.Longitude * Degree) - (Longitude * Degree)) / 2);
        return east == 0
            ? EarthRadiusMeters * Math.Abs(to - from)
            : 2 * EarthRadiusMeters * Math.Asin(Math.Min(1, Math.Sqrt((north * north) + (Math.Cos(from) * Math.Cos(to) * east * east))));
    }

    private static long IndexOf(double degrees, double most) => (long)Math.Floor((degrees + most) / (2 * most) * GridSize);

    private static double MiddleOf(long index, double most)
    {
        return Math.Min(most, (EdgeOf(index) + EdgeOf(index + 1)) / 2);

        double EdgeOf(double at) => (at / GridSize * (2 * most)) - most;
    }
}
