using Toystore.Node.Copies;

namespace Toystore.Tests.Node.Copies;

public sealed class LargeRecordsTests
{
    private readonly LargeRecords _records = new();

    [Fact]
    public void The_latest_length_is_cached_unless_the_record_is_small()
    {
        _records.Note("small", 100);
        _records.Note("large", 16 << 20);
        _records.Note("larger", 20 << 20);
        Assert.Equal(
            (0, 16 << 20, 20 << 20, 0),
            (_records.BytesOf("small"), _records.BytesOf("large"), _records.BytesOf("larger"), _records.BytesOf("unknown"))
        );
        _records.Note("large", 100);
        Assert.Equal((0, 20 << 20), (_records.BytesOf("large"), _records.BytesOf("larger")));
    }
}
