using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Toystore.Caching;
using Toystore.Client;

namespace Toystore.Tests.Client;

/// <summary>The options of a client and of its caches, as an application's configuration has them.</summary>
public sealed class ConfiguredClientTests
{
    [Fact]
    public void A_connection_string_names_nodes_and_a_token()
    {
        var options = Read([
            ("ConnectionStrings:toystore", "10.0.0.1:8101, https://10.0.0.2:8101,token=secret=,timeout=00:00:03"),
            ("Toystore:Nodes:0", "10.0.0.9:8101"),
            ("Toystore:Timeout", "00:00:09"),
            ("Toystore:Grace", "00:00:02"),
        ]);
        Assert.Equal(["https://10.0.0.1:8101/", "https://10.0.0.2:8101/"], options.Nodes.Select(node => node.AbsoluteUri));
        Assert.Equal(("secret=", TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(2)), (options.Token, options.Timeout, options.Grace));
    }

    [Fact]
    public void The_section_also_names_nodes_and_code_overrides_it()
    {
        var options = Read([("Toystore:Nodes:0", "10.0.0.9:8101"), ("Toystore:Token", "secret"), ("Toystore:RingInterval", "")], options =>
            options with
            {
                Token = "other",
            }
        );
        Assert.Equal(
            ("http://10.0.0.9:8101/", "other", null),
            (Assert.Single(options.Nodes).AbsoluteUri, options.Token, options.RingInterval)
        );
    }

    [Theory]
    [InlineData("", "ConnectionStrings:toystore must name the nodes of the cluster, like 10.0.0.1:8101,10.0.0.2:8101; it is empty.")]
    [InlineData("10.0.0.1:8101,tokn=secret", "ConnectionStrings:toystore: tokn is not a setting. Did you mean Token?")]
    [InlineData("10.0.0.1:x", "ConnectionStrings:toystore: Nodes:0 must be an address like 10.0.0.1:8101 or https://10.0.0.1:8101.")]
    [InlineData("10.0.0.1:8101,token=a b", "ConnectionStrings:toystore: A token must have only visible ASCII characters")]
    public void An_invalid_connection_string_is_explained(string text, string problem) =>
        Assert.StartsWith(
            problem,
            Assert.ThrowsAny<OptionsValidationException>(() => Read([("ConnectionStrings:toystore", text)])).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Caches_have_a_section_below_that_of_the_cluster()
    {
        KeyValuePair<string, string?>[] settings =
        [
            new("ConnectionStrings:toystore", "10.0.0.1:8101"),
            new("Toystore:Cache:Prefix", "prices:"),
            new("Toystore:Cache:InvalidationInterval", "00:00:02"),
        ];
        var services = Services(settings)
            .AddToystoreClient()
            .AddToystoreDistributedCache(options => options.Timeout = TimeSpan.FromSeconds(1))
            .AddToystoreHybridCache(options => options.Prefix = "other:")
            .Services;
        using var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<ToystoreCacheOptions>>().Value;
        Assert.Equal(
            ("other:", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(1)),
            (options.Prefix, options.InvalidationInterval, options.Timeout)
        );
        Assert.Single(provider.GetRequiredService<IOptions<ToystoreHttpOptions>>().Value.Nodes);
    }

    [Fact]
    public void Caches_of_an_application_that_reads_no_configuration_read_none()
    {
        using var provider = Services([new("Toystore:Cache:Nonsense", "prices:")])
            .AddSingleton<IToystore>(new InMemoryToystore())
            .AddToystoreDistributedCache()
            .BuildServiceProvider();
        Assert.Equal("cache:", provider.GetRequiredService<IOptions<ToystoreCacheOptions>>().Value.Prefix);
    }

    private static ToystoreHttpOptions Read(
        (string Key, string Value)[] settings,
        Func<ToystoreHttpOptions, ToystoreHttpOptions>? configure = null
    )
    {
        using var provider = Services([.. settings.Select(setting => KeyValuePair.Create(setting.Key, (string?)setting.Value))])
            .AddToystoreClient(configure)
            .BuildServiceProvider();
        _ = provider.GetRequiredService<IToystore>();
        return provider.GetRequiredService<IOptions<ToystoreHttpOptions>>().Value;
    }

    private static IServiceCollection Services(KeyValuePair<string, string?>[] settings) =>
        new ServiceCollection().AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
}
