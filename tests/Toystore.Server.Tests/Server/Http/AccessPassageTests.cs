using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Server.Access;
using Toystore.Server.Http;

namespace Toystore.Tests.Server.Http;

public sealed class AccessPassageTests
{
    private const string Token = "0123456789abcdef";

    [Theory]
    [InlineData("localhost:8101", 200)]
    [InlineData("LOCALHOST", 200)]
    [InlineData("toys.localhost:8101", 200)]
    [InlineData("127.0.0.1:8101", 200)]
    [InlineData("[::1]:8101", 200)]
    [InlineData("", 200)]
    [InlineData("elsewhere.example:8101", 421)]
    [InlineData("notlocalhost", 421)]
    [InlineData("127.0.0.1.elsewhere.example", 421)]
    public async Task Without_authentication_a_host_name_that_allows_DNS_rebinding_is_refused(string host, int status)
    {
        var passage = new AccessPassage(new EndpointAccess([], null, TimeProvider.System) { ChecksHost = true }, "http");
        for (var again = 0; again < 2; again++)
        {
            Assert.Equal(status, await AskAsync(passage, "/v1/keys/k", ("Host", host)));
        }
    }

    [Theory]
    [InlineData("Bearer " + Token, 200)]
    [InlineData("bearer " + Token, 200)]
    [InlineData("Basic YW55Ym9keTowMTIzNDU2Nzg5YWJjZGVm", 200)] // anybody:0123456789abcdef
    [InlineData("Basic OjAxMjM0NTY3ODlhYmNkZWY=", 200)] // no name
    [InlineData("Basic MDEyMzQ1Njc4OWFiY2RlZg==", 401)] // no colon
    [InlineData("Basic !", 401)]
    [InlineData("Bearer", 401)]
    [InlineData("Bearer ", 401)]
    [InlineData("Bearer 0123456789abcde", 401)]
    [InlineData("Bearer 0123456789abcdeF", 401)]
    [InlineData("Bearer \u00e9123456789abcdef", 401)]
    [InlineData(Token, 401)]
    [InlineData("", 401)]
    public async Task Only_the_right_token_is_admitted(string authorization, int status)
    {
        var passage = new AccessPassage(new EndpointAccess(["one-that-was-before", Token], null, TimeProvider.System), "http");
        Assert.Equal(status, await AskAsync(passage, "/v1/keys/k", ("Authorization", authorization)));
        Assert.Equal(401, await AskAsync(passage, "/v1/keys/k", ("Authorization", new string('x', 5000))));
    }

    [Fact]
    public async Task A_refusal_lists_every_way_to_send_a_token()
    {
        var context = Request("/v1/keys/k");
        await AccessPassage.RefuseAsync(context, Problem.Stranger);
        var ways = context.Response.Headers.WWWAuthenticate.Select(way => AuthenticationHeaderValue.Parse(way!).Scheme);
        Assert.Equal((401, "Basic, Bearer"), (context.Response.StatusCode, string.Join(", ", ways.Order())));
    }

    [Theory]
    [InlineData(null, "toys:8101", false)]
    [InlineData("http://toys:8101", "toys:8101", false)]
    [InlineData("https://toys", "toys", false)]
    [InlineData("http://toys:8102", "toys:8101", true)]
    [InlineData("http://elsewhere", "toys", true)]
    [InlineData("null", "toys", true)]
    [InlineData("null", "null", true)]
    public void A_page_of_another_site_is_known_by_its_origin(string? origin, string host, bool isForeign)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Host = host;
        request.Headers.Origin = origin;
        Assert.Equal(isForeign, ForeignPage.Sent(request));
    }

    private static async Task<int> AskAsync(AccessPassage passage, string path, params (string Name, string Value)[] headers)
    {
        var context = Request(path, headers);
        return (await passage.IdentifyAsync(context)).Problem?.Status ?? 200;
    }

    private static DefaultHttpContext Request(string path, params (string Name, string Value)[] headers)
    {
        var context = new DefaultHttpContext();
        context.Request.Path = path;
        context.Features.Get<IHttpRequestFeature>()!.RawTarget = path;
        foreach (var (name, value) in headers)
        {
            context.Request.Headers[name] = value;
        }

        return context;
    }
}
