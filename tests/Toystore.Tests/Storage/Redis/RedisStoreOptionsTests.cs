using Toystore.Storage.Redis;

namespace Toystore.Tests.Storage.Redis;

public sealed class RedisStoreOptionsTests
{
    [Theory]
    [InlineData("127.0.0.1:1,ssl=true;password=hunter2")]
    [InlineData("redis://:hunter2@127.0.0.1:1")]
    [InlineData("ada:hunter2@127.0.0.1:1")]
    public void A_server_that_is_written_wrongly_is_refused_without_its_password(string server)
    {
        var problem = Assert.Throws<ArgumentException>(new RedisStoreOptions { Server = server, Prefix = "n1:" }.ToConnection);
        Assert.DoesNotContain("hunter2", $"{problem}", StringComparison.Ordinal);
    }
}
