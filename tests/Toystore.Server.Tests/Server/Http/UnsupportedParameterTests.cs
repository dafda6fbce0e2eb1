using System.Globalization;
using System.Text;

namespace Toystore.Tests.Server.Http;

/// <summary>The parameters of <c>/v1/keys/{key}</c> on the other routes, which honour or refuse them.</summary>
public sealed class UnsupportedParameterTests
{
    private const string Hash = """{"type":"hash","elements":[{"name":"a","value":"b"}]}""";
    private const string Increment = """{"command":"INCR","key":"k"}""";

    private static readonly (string Name, string Value)[] WriteHeaders =
    [
        ("If-Match", "*"),
        ("If-None-Match", "*"),
        ("Idempotency-Key", "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10"),
        ("Toystore-Request-Id", "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10"),
        ("Toystore-Context", "AQ"),
        ("Toystore-W", "3"),
        ("Toystore-Durability", "fsync"),
        ("Toystore-Policy", "siblings"),
        ("Toystore-Sloppy", "false"),
    ];

    [Theory]
    [InlineData("POST", "/v1/collections/k", Hash)]
    [InlineData("PUT", "/v1/collections/k", Hash)]
    [InlineData("DELETE", "/v1/collections/k?name=a", "")]
    [InlineData("POST", "/v1/commands", Increment)]
    [InlineData("POST", "/v1/transactions", $$"""{"commands":[{{Increment}}]}""")]
    [InlineData("POST", "/v1/channels/news", "hello")]
    [InlineData("POST", "/", "key=k&value=v")]
    public async Task A_write_is_refused_with_a_header_that_it_cannot_honour(string method, string target, string body)
    {
        await using var door = await Door.OpenAsync();
        foreach (var header in WriteHeaders)
        {
            var reply = await door.Send(method, target, Body(body), header);
            Assert.Equal((header.Name, 400, 0), (header.Name, reply.Status, door.Store.Calls));
            Assert.Contains(header.Name, reply.Text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("POST", "/v1/commands", "Toystore-TTL", "EXPIRE")]
    [InlineData("POST", "/v1/commands", "Toystore-R", "quorums")]
    [InlineData("POST", "/v1/transactions", "Toystore-Expires-At", "EXPIRE")]
    [InlineData("POST", "/v1/transactions", "If-Match", "expect")]
    [InlineData("POST", "/", "Toystore-TTL", "/v1/keys/")]
    [InlineData("POST", "/", "Toystore-Database", "/v1/keys/")]
    [InlineData("POST", "/?ttl=2", "Accept", "/v1/keys/")]
    [InlineData("GET", "/k", "Toystore-R", "/v1/keys/")]
    [InlineData("GET", "/k?database=2", "Accept", "/v1/keys/")]
    [InlineData("GET", "/v1/collections/k", "Toystore-R", "quorums")]
    [InlineData("GET", "/v1/collections/k", "Toystore-Sloppy", "quorums")]
    public async Task A_refusal_names_the_way(string method, string target, string header, string way)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send(method, target, method == "GET" ? null : Body("key=k&value=v"), (header, "2"));
        Assert.Equal((400, 0), (reply.Status, door.Store.Calls));
        Assert.Contains(way, reply.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/collections/k")]
    [InlineData("/k?_=17")]
    public async Task A_read_ignores_the_headers_of_writes(string target)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Get(target, ("Toystore-W", "3"), ("If-None-Match", "\"a\""), ("Toystore-Timeout", "500"));
        Assert.Equal(404, reply.Status);
    }

    [Theory]
    [InlineData("POST", "", "Toystore-Expires-At", "2100-01-01T00:00:00Z")]
    [InlineData("PUT", "?expires-at=2100-01-01T00:00:00Z", "Accept", "*/*")]
    [InlineData("POST", "", "Toystore-TTL", "600")]
    public async Task A_collection_gets_the_expiry_of_a_parameter(string method, string query, string header, string value)
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(200, (await door.Send(method, "/v1/collections/k" + query, Body(Hash), (header, value))).Status);
        var expiry = (await door.Get("/v1/collections/k")).Json.GetProperty("expiresAt").GetString();
        Assert.NotNull(expiry);
        Assert.Equal(header != "Toystore-TTL", DateTimeOffset.Parse(expiry, CultureInfo.InvariantCulture).Year == 2100);
    }

    [Fact]
    public async Task A_collection_takes_only_one_expiry()
    {
        await using var door = await Door.OpenAsync();
        const string Expiring = """{"type":"set","expiresAt":"2100-01-01T00:00:00Z","elements":[{"name":"a"}]}""";
        var reply = await door.Put("/v1/collections/k", Expiring, ("Toystore-TTL", "600"));
        Assert.Equal((400, 404), (reply.Status, (await door.Get("/v1/collections/k")).Status));
    }

    [Theory]
    [InlineData("/v1/keys", "1", 200)]
    [InlineData("/v1/keys", "none", 400)]
    [InlineData("/v1/keys?r=1", "1", 400)]
    public async Task A_listing_reads_its_quorum_from_the_header_too(string target, string r, int status)
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(status, (await door.Get(target, ("Toystore-R", r))).Status);
    }

    private static StringContent Body(string text) => new(text, Encoding.UTF8, "application/x-www-form-urlencoded");
}
