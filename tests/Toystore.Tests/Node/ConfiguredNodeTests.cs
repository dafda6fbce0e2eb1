using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore.Node;

namespace Toystore.Tests.Node;

/// <summary>The options of a node, as an application's configuration has them.</summary>
public sealed class ConfiguredNodeTests
{
    private const string Whole = """
        {
          "Toystore": {
            "ClusterId": "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10",
            "NodeId": "n2",
            "dataDirectory": "data/n2",
            "Members": [ { "Id": "n1", "Peer": "10.0.0.1:9101" }, { "Id": "n2", "Peer": "10.0.0.2:9101", "Redis": "10.0.0.2:6379", "Weight": 3 } ],
            "Policies": [ { "Prefix": "last:", "Policy": "lww" } ],
            "Timeout": "00:00:05",
            "RemoveAfter": null,
            "ScrubPause": "2.00:00:00",
            "ValueBytesMax": "32 MiB",
            "HintBytesMax": 2147483648,
            "Durability": "os",
            "Joins": false,
            "Membership": { "Helpers": 2, "SuspicionFactor": 4.5, "ProbeInterval": "00:00:02" },
            "Cache": { "Prefix": "prices:" }
          }
        }
        """;

    [Fact]
    public void A_section_sets_texts_lists_lengths_of_time_and_sizes()
    {
        var options = Read(Whole);
        Assert.Equal(
            ("n2", "data/n2", "10.0.0.2:6379", 3),
            (options.NodeId, options.DataDirectory, options.Members[1].Redis, options.Members[1].Weight)
        );
        Assert.Equal((2, "lww"), (options.Members.Count, Assert.Single(options.Policies).Policy));
        Assert.Equal((TimeSpan.FromSeconds(5), null, TimeSpan.FromDays(2)), (options.Timeout, options.RemoveAfter, options.ScrubPause));
        Assert.Equal((32L << 20, 2L << 30, WriteDurability.Os), (options.ValueBytesMax, options.HintBytesMax, options.Durability));
        Assert.Equal(
            (2, 4.5, TimeSpan.FromSeconds(2)),
            (options.Membership.Helpers, options.Membership.SuspicionFactor, options.Membership.ProbeInterval)
        );
        Assert.Equal((3, null, null), (options.N, options.R, options.W));
    }

    [Fact]
    public void Code_overrides_the_configuration_in_whatever_order_they_come()
    {
        var options = Read(Whole, services =>
            services
                .Configure<ToystoreOptions>(options => options.Timeout = TimeSpan.FromSeconds(1))
                .AddToystore()
                .AddToystore(options => options.NodeId = "n1")
        );
        Assert.Equal((TimeSpan.FromSeconds(1), "n1", 2), (options.Timeout, options.NodeId, options.Members.Count));
    }

    [Fact]
    public void Options_that_code_fills_in_know_nothing_of_a_section_with_their_name()
    {
        var options = Read(Whole.Replace("NodeId", "Nonsense", StringComparison.Ordinal), services => services.AddToystore(Fill));
        Assert.Equal(("n1", 1, TimeSpan.FromSeconds(2)), (options.NodeId, options.Members.Count, options.Timeout));
    }

    [Theory]
    [InlineData("""{ "NodID": "n1" }""", "Toystore:NodID is not a setting. Did you mean Toystore:NodeId?")]
    [InlineData(
        """{ "Members": [ { "Id": "n1", "Pear": "x" } ] }""",
        "Toystore:Members:0:Pear is not a setting. Did you mean Toystore:Members:0:Peer?"
    )]
    [InlineData("""{ "Cashe": { "Prefix": "x" } }""", "Toystore:Cashe is not a setting. Did you mean Toystore:Cache?")]
    [InlineData(
        """{ "Colour": "red" }""",
        "Toystore:Colour is not a setting. The settings are Access, AccessAge, Audit, Backup, BlockCacheBytes, Cache, ClockSkewMax, "
    )]
    [InlineData(
        """{ "RemoveAfter": "24:00:00" }""",
        "Toystore:RemoveAfter must be a duration like 5s or 00:00:05 for five seconds, or 1d for a day; it is \"24:00:00\"."
    )]
    [InlineData(
        """{ "Timeout": "5" }""",
        "Toystore:Timeout must be a duration like 5s or 00:00:05 for five seconds, or 1d for a day; it is \"5\"."
    )]
    [InlineData("""{ "N": "three" }""", "Toystore:N must be a whole number, or a size like 16 MiB; it is \"three\".")]
    [InlineData("""{ "N": "4 GiB" }""", "Toystore:N must be ")]
    [InlineData("""{ "Joins": "yes" }""", "Toystore:Joins must be true or false; it is \"yes\".")]
    [InlineData("""{ "Network": "2" }""", "Toystore:Network must be Local or Lan or Wan; it is \"2\".")]
    [InlineData("""{ "Members": "n1" }""", "Toystore:Members is a list: its first item is Toystore:Members:0.")]
    [InlineData("""{ "Members": [ "n1" ] }""", "Toystore:Members:0 has several values: Toystore:Members:0:Id, ")]
    [InlineData("""{ "NodeId": { "Name": "n1" } }""", "Toystore:NodeId is a single value, and has no settings below it.")]
    [InlineData("""{ "NodeId": "first" }""", "Toystore:NodeId must be n and a hexadecimal number from 1, like n1; it is \"first\".")]
    [InlineData(
        """{ "Members": [ { "Id": "n1", "Peer": "nowhere" } ] }""",
        "Toystore:Members:0:Peer must be host:port; it is \"nowhere\"."
    )]
    [InlineData("""{ "Members": [ { "Id": "n1", "Weight": 0 } ] }""", "Toystore:Members:0:Weight must be 1 to 1000; it is 0.")]
    [InlineData(
        """{ "Policies": [ { "Prefix": "a", "Policy": "newest" } ] }""",
        "Toystore:Policies:0:Policy: The policy of prefix \"a\" must be "
    )]
    [InlineData("""{ "Membership": { "GossipTargets": 99 } }""", "Toystore:Membership:GossipTargets is 99; it must be 1 to 16.")]
    [InlineData("""{ "N": 20, "Store": "Memory" }""", "Toystore:N is 20; it must be 1 to 16.")]
    [InlineData("""{ "ClusterKeys": [ "secret" ] }""", "Toystore:ClusterKeys:0 must be Base64 of 16, 24 or 32 bytes.")]
    [InlineData("""{ "PeerTls": "always" }""", "Toystore:PeerTls must be Accept or Prefer or Require")]
    [InlineData("""{ "PeerTls": "require" }""", "Toystore:PeerCertificate (--peer-certificate) must name ")]
    [InlineData("""{ "PeerCertificate": "n1.pem" }""", "Toystore:PeerAuthority (--peer-ca) must name ")]
    [InlineData("""{ "Store": "RocksDb" }""", "Toystore:DataDirectory must name the directory for this node's data; it is empty.")]
    public void An_invalid_setting_is_named_by_its_key_without_a_stack(string section, string problem)
    {
        var refused = Assert.ThrowsAny<OptionsValidationException>(() => Read($$"""{ "Toystore": {{section}} }"""));
        Assert.Contains(refused.Failures, found => found.StartsWith(problem, StringComparison.Ordinal));
        Assert.Contains(problem, refused.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_data_directory_that_cannot_be_created_is_named_by_its_key()
    {
        var belowAFile = Path.Combine(typeof(ConfiguredNodeTests).Assembly.Location, "data");
        An_invalid_setting_is_named_by_its_key_without_a_stack(
            $$"""{ "DataDirectory": {{System.Text.Json.JsonSerializer.Serialize(belowAFile)}} }""",
            $"Toystore:DataDirectory is {belowAFile}: "
        );
    }

    [Fact]
    public void An_error_names_the_environment_variable_that_caused_it()
    {
        const string Variable = "Toystore__NodeIdd";
        Environment.SetEnvironmentVariable(Variable, "n1");
        try
        {
            var refused = Assert.ThrowsAny<OptionsValidationException>(() => Read("{}", variables: true));
            Assert.Contains(
                "Toystore__NodeIdd is not a setting. Did you mean Toystore__NodeId?",
                refused.Message,
                StringComparison.Ordinal
            );
        }
        finally
        {
            Environment.SetEnvironmentVariable(Variable, null);
        }
    }

    [Fact]
    public void An_invalid_option_set_in_code_is_named_by_its_property()
    {
        var refused = Assert.ThrowsAny<OptionsValidationException>(() => Read(Whole, services => services
                    .AddToystore()
                    .Configure<ToystoreOptions>(options =>
                    {
                        options.NodeId = "first";
                        options.Members[0].Peer = "nowhere";
                    })));
        Assert.Equal(
            [
                "NodeId must be n and a hexadecimal number from 1, like n1; it is \"first\".",
                "Members[0].Peer must be host:port; it is \"nowhere\".",
            ],
            refused.Failures
        );
    }

    [Fact]
    public void The_error_says_which_overload_reads_the_configuration()
    {
        var refused = Assert.ThrowsAny<OptionsValidationException>(() =>
            Read(Whole, services => services.AddToystore(options => options.NodeId = "n1"))
        );
        Assert.Contains(
            "The section Toystore of the configuration is not read by AddToystore(options => ...), but by AddToystore().",
            refused.Failures
        );
    }

    [Fact]
    [Integration]
    public void A_node_alone_needs_no_settings_while_its_application_is_developed()
    {
        var directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
        try
        {
            var options = Read("{}", directory: directory);
            Assert.Equal(("n1", "n1", "127.0.0.1:9101"), (options.NodeId, options.Members.Single().Id, options.Members[0].Peer));
            Assert.Equal(
                (Path.Combine(directory, ".toystore"), Read("{}", directory: directory).ClusterId),
                (options.DataDirectory, options.ClusterId)
            );
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static void Fill(ToystoreOptions options)
    {
        options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
        options.NodeId = "n1";
        options.Store = StoreKind.Memory;
        options.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
    }

    private static ToystoreOptions Read(
        string json,
        Action<IServiceCollection>? add = null,
        bool variables = false,
        string? directory = null
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings
            {
                EnvironmentName = directory is null ? "Production" : "Development",
                ContentRootPath = directory,
            }
        );
        builder.Configuration.AddJsonStream(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(json)));
        if (variables)
        {
            builder.Configuration.AddEnvironmentVariables();
        }

        (add ?? (static services => services.AddToystore()))(builder.Services);
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<ToystoreOptions>>().Value;
    }
}
