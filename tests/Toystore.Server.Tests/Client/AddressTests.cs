using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore.Client;

namespace Toystore.Tests.Client;

/// <summary>Connection strings as people type them for other products.</summary>
public sealed class AddressTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http://shop:secret@NODE", "shop:secret")]
    [InlineData("shop:secret@NODE", "shop:secret")]
    [InlineData("shop:a%2Cb%40c@NODE", "shop:a,b@c")]
    [InlineData("timeout=1m, http://shop:a/b+c#d@e==@NODE", "shop:a/b+c#d@e==")]
    [InlineData("shop:c2VjcmV0=@NODE", "shop:c2VjcmV0=")]
    [InlineData("shop@NODE,password=secret", "shop:secret")]
    [InlineData("NODE,user=shop,password=a:b@c", "shop:a:b@c")]
    [InlineData("http://:token@NODE", "token")]
    public async Task A_login_in_an_address_is_used_and_never_shown(string text, string login)
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(404, "not-found");
        var options = ToystoreHttpOptions.Parse($"{text.Replace("NODE", node.HostAndPort, StringComparison.Ordinal)},ringInterval=");
        using var client = new ToystoreHttpClient(options);
        await client.GetAsync("k", cancellationToken: Cancel);
        var expected = login == "token" ? "Bearer token" : $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}";
        Assert.Equal(expected, node.Asked.First(static request => request.Target == "/v1/keys/k").Headers["Authorization"]);
        Assert.Equal($"{node.Address}", $"{options}");
    }

    [Theory]
    [InlineData("a:1,timeout=5s", 5000)]
    [InlineData("a:1,timeout=250ms", 250)]
    [InlineData("a:1,timeout=1.5m", 90_000)]
    [InlineData("a:1,timeout=00:00:03", 3000)]
    public void A_time_is_written_as_on_the_command_line(string text, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), ToystoreHttpOptions.Parse(text).Timeout);

    [Theory]
    [InlineData("a:1,b:2,ssl=true", "https://a:1/, https://b:2/")]
    [InlineData("SSL=True,http://a:80", "https://a/")]
    [InlineData("a:1,ssl=false", "http://a:1/")]
    [InlineData("https://a:1,b:2,c", "https://a:1/, https://b:2/, https://c/")]
    [InlineData("http://shop:secret@a:1,HTTPS://b:2,ssl=false", "https://a:1/, https://b:2/")]
    public void Ssl_or_one_https_address_turns_on_TLS_for_all(string text, string nodes) =>
        Assert.Equal(nodes, $"{ToystoreHttpOptions.Parse(text)}");

    [Fact]
    public async Task A_plain_address_in_code_is_sent_no_token_if_another_has_TLS()
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(404, "not-found");
        var options = ToystoreHttpOptions.ForCommandLine([new Uri($"https://{BrokenNode.Nobody().Authority}"), node.Address]);
        using var client = new ToystoreHttpClient(options with { Token = "hunter2" });
        Assert.IsType<ReadOutcome.Unavailable>(await client.GetAsync("k", cancellationToken: Cancel));
        Assert.Empty(node.Asked);
    }

    [Fact]
    public void A_password_in_quotes_may_look_like_options() =>
        Assert.Equal("a;ssl=true", ToystoreHttpOptions.Parse("a:1,user=shop,password=\"a;ssl=true\"").Secret);

    [Theory]
    [InlineData("a:1,ssl=yes", "ssl must be true or false")]
    [InlineData("a:1,ssl=false,ca=ca.pem", "ssl=false contradicts ca")]
    [InlineData("a:1,timeout=5", "like 5s")]
    [InlineData("shop:hunter2@a:port", "like user:password@10.0.0.1:8101")]
    [InlineData("shop:hunter2,rest@a:1", "write a comma as %2C")]
    [InlineData("a:1,ssl=true;password=hunter2", "Separate them with commas")]
    [InlineData("a:1,timeout=3s;password=hunter2", "Separate them with commas")]
    [InlineData("a:1,ca=ca.pem password=hunter2", "Separate them with commas")]
    [InlineData("a:1,user=shop; Password = hunter2", "Separate them with commas")]
    [InlineData("a:1,user=shop,password=hunter2;ssl=true", "Separate them with commas")]
    [InlineData("a:1;password=hunter2", "Separate them with commas")]
    [InlineData("a:1,ssl=true;pwd=hunter2", "ssl must be true or false")]
    [InlineData("a:1,timeout=3s;pwd=hunter2", "like 5s")]
    [InlineData("a:1,password:hunter2", "must be an address")]
    [InlineData("a:1,password hunter2==", "Write an option like")]
    [InlineData("a:1,hunter2=", "Write an option like")]
    [InlineData("a:1,Nodes:1=shop:hunter2@b:port", "Write an option like")]
    public void A_mistake_is_explained_without_the_password(string text, string advice)
    {
        var problem = Assert.ThrowsAny<OptionsValidationException>(() => ToystoreHttpOptions.Parse(text)).Message;
        Assert.Contains(advice, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://a:1/toystore", "a path")]
    [InlineData("a:1,b:2/3", "a path")]
    [InlineData("a:1?password=hunter2", "a path or a query")]
    [InlineData("ann:hunter2@a:1,user=bob,password=x", "a login")]
    public async Task A_part_of_an_address_that_would_be_ignored_stops_the_start(string text, string part)
    {
        Action<HostApplicationBuilder>[] registrations =
        [
            static builder => builder.AddToystoreClient("toystore"),
            static builder => builder.AddKeyedToystoreClient("toystore"),
            static builder => builder.Services.AddToystoreClient(),
            builder => builder.Services.AddToystoreClient(ToystoreHttpOptions.Parse(text)),
        ];
        foreach (var register in registrations)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:toystore", text)]);
            register(builder);
            using var host = builder.Build();
            var problem = (await Assert.ThrowsAsync<ArgumentException>(() => host.StartAsync(Cancel))).Message;
            Assert.Contains($" has {part}", problem, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_error_for_a_host_without_a_port_names_the_usual_one()
    {
        var seams = new ClientSeams { LookUp = static (_, _) => Task.FromResult<System.Net.IPAddress[]>([]) };
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse("store") with { IsInteractive = true, Seams = seams });
        var detail = Assert.IsType<ReadOutcome.Unavailable>(await client.GetAsync("k", cancellationToken: Cancel)).Detail;
        Assert.EndsWith("Without a port, store means port 80; a node listens at 8101 by default.", detail, StringComparison.Ordinal);
    }
}
