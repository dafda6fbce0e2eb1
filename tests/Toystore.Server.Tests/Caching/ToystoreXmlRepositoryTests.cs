using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Toystore.Node;

namespace Toystore.Tests.Caching;

public sealed class ToystoreXmlRepositoryTests
{
    [Fact]
    public void A_cookie_from_before_the_application_had_a_name_is_read_under_the_name_of_its_old_folder_with_the_last_separator()
    {
        var store = new InMemoryToystore();
        var old = AppContext.BaseDirectory;
        var next = Path.GetTempPath();
        var cookie = Use(Path.TrimEndingDirectorySeparator(old), name: null, static cookies => cookies.Protect("ann"));
        Assert.Equal("ann", Use(next, old, cookies => cookies.Unprotect(cookie)));
        Assert.Throws<CryptographicException>(() => Use(next, name: null, cookies => cookies.Unprotect(cookie)));
        Assert.Throws<CryptographicException>(() => Use(old, "shop", cookies => cookies.Unprotect(cookie)));

        string Use(string folder, string? name, Func<IDataProtector, string> use)
        {
            var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = folder });
            builder.Logging.ClearProviders();
            var protection = builder.Services.AddSingleton<IToystore>(store).AddDataProtection().PersistKeysToToystore();
            if (name is not null)
            {
                protection.SetApplicationName(name);
            }

            using var app = builder.Build();
            return use(app.Services.GetDataProtector("cookies"));
        }
    }

    [Fact]
    public async Task Data_protection_that_is_registered_before_the_node_finds_its_keys_at_the_first_start()
    {
        var log = new FakeLogCollector();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.AddProvider(new FakeLoggerProvider(log));
        builder.Services.AddDataProtection().PersistKeysToToystore();
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = "4d0c2b8e-6a0d-4f53-9b1e-0c9d5f7e1a12";
            options.NodeId = "n1";
            options.Store = StoreKind.Memory;
            options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        });
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        Assert.IsType<ReadOutcome.Found>(
            await host
                .Services.GetRequiredService<IToystore>()
                .GetAsync("data-protection-keys", cancellationToken: TestContext.Current.CancellationToken)
        );
        await host.StopAsync(TestContext.Current.CancellationToken);
        Assert.DoesNotContain(log.GetSnapshot(), record => record.Level >= LogLevel.Error);
    }
}
