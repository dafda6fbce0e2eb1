using Toystore.Commands;

namespace Toystore.Tests.Commands;

public sealed class GeoAreaTests
{
    private const double LatitudeMax = 85.05112878;

    [Fact]
    public void A_search_finds_what_testing_every_member_finds_also_at_the_poles_and_the_date_line()
    {
        var random = new Random(1);
        var places = new Collection(KeyType.SortedSet);
        for (var number = 0; number < 1000; number++)
        {
            places.Put(BitConverter.GetBytes(number), Element.ValueOf(PointByChance(random).Score));
        }

        var points = places.ByScore.Range(0, places.Count).ConvertAll(member => (Member: member, Point: GeoPoint.Of(member)));
        for (var search = 0; search < 1000; search++)
        {
            var center = PointByChance(random);
            var width = MetersByChance(random);
            var height = MetersByChance(random);
            GeoArea area = search % 2 == 0 ? new GeoArea.Circle(width) : new GeoArea.Box(width, height);

            Assert.Equal(
                points.Where(each => area.Contains(center, each.Point)).Select(each => each.Member),
                area.Search(places.ByScore, center)
            );
        }
    }

    [Theory]
    [InlineData(13.4, 52.5)]
    [InlineData(0, 0)]
    [InlineData(-179.9999, -17)]
    public void A_search_of_a_kilometer_reads_less_than_a_ten_millionth_of_the_grid(double longitude, double latitude)
    {
        const long Cells = (long)GeoPoint.GridSize * GeoPoint.GridSize;

        var ranges = new GeoArea.Circle(1000).Cover(new GeoPoint(longitude, latitude)).Where(range => range.Low < Cells);

        Assert.InRange(ranges.Sum(range => range.High - range.Low), 1, Cells / 10_000_000);
    }

    private static GeoPoint PointByChance(Random random) => new(NearEnds(random) * 180, NearEnds(random) * LatitudeMax);

    // Returns a number from -1 to 1, often one that is at an end or close to it.
    private static double NearEnds(Random random) =>
        (random.Next(2) == 0 ? -1 : 1) * (random.Next(10) == 0 ? 1 : 1 - Math.Pow(random.NextDouble(), 3));

    private static double MetersByChance(Random random) =>
        random.Next(50) == 0 ? double.PositiveInfinity : Math.Pow(10, 8 * random.NextDouble());
}
