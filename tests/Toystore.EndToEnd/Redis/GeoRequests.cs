namespace Toystore.EndToEnd.Redis;

/// <summary>
/// Requests for places, which lie around a few spots: a town, both sides of the date line, the far north, and where equator and prime
/// meridian cross. Searches ask for an order, since Redis defines none otherwise.
/// </summary>
internal sealed class GeoRequests(Random random, string tag) : TemplateRequests(random, tag)
{
    private static readonly (double Longitude, double Latitude)[] Spots = [(13.4, 52.5), (179.99, -17), (-40, 78), (0, 0)];

    private string Key => Random.Next(15) == 0 ? OneOf("@text", "@none") : "@places";

    private string Member => $"p{Random.Next(80)}";

    private string Unit => Mostly(OneOf("m", "km", "KM", "mi", "ft"));

    private string Length => Mostly($"{Math.Pow(10, Random.NextDouble() * 2.7):f2}");

    private string Point
    {
        get
        {
            var (longitude, latitude) = Spots[Random.Next(Spots.Length)];
            var spread = Math.Pow(10, Random.Next(-3, 2));
            var east = spread * (Random.NextDouble() - 0.5);
            var north = spread * (Random.NextDouble() - 0.5);
            return Random.Next(50) == 0
                ? OneOf("181 0", "0 86", "x 0", "0 -inf")
                : $"{Math.IEEERemainder(longitude + east, 360):f8} {latitude + north:f8}";
        }
    }

    private string Count => OneOf($"COUNT {Number(0, 5)}", $"COUNT {Number(0, 5)}", "COUNT 1000 ANY");

    private string Details => $"{OneOf("ASC", "desc")} {Options("WITHDIST", "WITHHASH", "WITHCOORD", Count)}";

    private string Area =>
        Several(1, Random.Next(10) == 0 ? 2 : 1, () => Mostly(OneOf($"FROMMEMBER {Member}", $"FROMLONLAT {Point}")))
        + $" {Several(1, Random.Next(10) == 0 ? 2 : 1, () => OneOf($"BYRADIUS {Length} {Unit}", $"BYBOX {Length} {Length} {Unit}"))}";

    protected override string Template() =>
        Random.Next(14) switch
        {
            0 or 1 =>
                $"GEOADD {OneOf("@places", "@places", "@places", "@text")} {Options("NX", "XX", "CH")} {Several(1, 5, () => $"{Point} {Member}")}",
            2 => OneOf(
                "SET @text 1",
                $"ZSCORE @places {Member}",
                $"GEOADD @edge {OneOf("180", "-180")} {OneOf("85.05112878", "-85.05112878")} p1"
            ),
            3 => $"{OneOf("GEOPOS", "GEOHASH")} {OneOf(Key, Key, "@edge p1")} {Several(0, 3, () => Member)}",
            4 => $"GEODIST {Key} {Member} {Member} {Options(Unit)}",
            5 or 6 or 7 => $"GEOSEARCH {Key} {Area} {Details}",
            8 => $"GEOSEARCHSTORE @found {Key} {Area} {Options("STOREDIST", "DESC", Count, Maybe("WITHDIST"))}",
            9 => $"{OneOf("GEORADIUS", "GEORADIUS_RO")} {Key} {Point} {Length} {Unit} {Details}",
            10 => $"{OneOf("GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO")} {Key} {Member} {Length} {Unit} {Details}",
            11 =>
                $"{OneOf($"GEORADIUS {Key} {Point}", $"GEORADIUSBYMEMBER {Key} {Member}", $"GEORADIUS_RO {Key} {Point}")} {Length} {Unit} "
                    + $"{OneOf("STORE", "STOREDIST")} @found {Options(Count, Maybe("WITHHASH"), Maybe("STORE @found"))}",
            12 => OneOf(
                $"GEOSEARCH {Key} FROMLONLAT {Point} ASC WITHDIST ASC",
                $"GEOSEARCH {Key} BYBOX 1 1 m ASC",
                $"GEORADIUS {Key} {Point} 1 m ANY",
                $"GEOSEARCHSTORE @any {Key} {Area} COUNT 2 ANY"
            ),
            _ => "ZRANGE @found 0 -1 WITHSCORES",
        };
}
