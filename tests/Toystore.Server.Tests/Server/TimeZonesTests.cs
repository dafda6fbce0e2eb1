using Toystore.Server;

namespace Toystore.Tests.Server;

public sealed class TimeZonesTests
{
    [Theory]
    [InlineData("Europe/Berlin", 2)]
    [InlineData("W. Europe Standard Time", 2)]
    [InlineData("UTC", 0)]
    [InlineData("Europe/Nowhere", null)]
    public void A_zone_is_found_by_the_name_of_either_system_without_ICU(string name, int? hoursInSummer) =>
        Assert.Equal(hoursInSummer, TimeZones.Find(name)?.GetUtcOffset(new DateTimeOffset(2027, 7, 1, 0, 0, 0, TimeSpan.Zero)).Hours);
}
