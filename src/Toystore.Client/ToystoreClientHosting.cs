using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Client;
using Toystore.Settings;

#pragma warning disable IDE0130 // where applications find what can be added without knowing of a namespace
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers a client of a cluster elsewhere, for applications that do not host a node.</summary>
public static class ToystoreClientHosting
{
    /// <summary>
    /// Registers a cluster elsewhere as <see cref="IToystore"/> and <see cref="IClusterView"/>. The connection string <c>toystore</c> names
    /// its nodes, and a token if the cluster requires one: <c>10.0.0.1:8101,10.0.0.2:8101,password=...</c>. The connection string can set
    /// every other option as well, and so can the section <c>Toystore</c> of the configuration, each under its name in
    /// <see cref="ToystoreHttpOptions"/>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options that come from the configuration: <c>options => options with { Timeout = ... }</c>. Null
    /// to change nothing.</param>
    public static IServiceCollection AddToystoreClient(
        this IServiceCollection services,
        Func<ToystoreHttpOptions, ToystoreHttpOptions>? configure = null
    )
    {
        services.AddConfiguredOptions();
        services.AddOptions();
        services.TryAddSingleton<IOptionsFactory<ToystoreHttpOptions>>(provider => new ConfiguredClient(
            provider.GetRequiredService<ConfiguredOptions>(),
            "toystore",
            configure
        ));
        services.TryAddSingleton(static provider => new ToystoreHttpClient(
            provider.GetRequiredService<IOptions<ToystoreHttpOptions>>().Value,
            provider
        ));
        return services.AddClient();
    }

    /// <summary>Registers a cluster as <see cref="IToystore"/> and <see cref="IClusterView"/>, accessed over HTTP.</summary>
    /// <example>
    /// <code>
    /// builder.Services.AddToystoreClient(new ToystoreHttpOptions { Nodes = [new Uri("http://10.0.0.1:8101"), new
    /// Uri("http://10.0.0.2:8101")] });
    /// </code>
    /// </example>
    [OverloadResolutionPriority(1)] // `new()` fits the function that the other overload takes, too
    public static IServiceCollection AddToystoreClient(this IServiceCollection services, ToystoreHttpOptions options)
    {
        services.TryAddSingleton(provider => new ToystoreHttpClient(options, provider)); // made by the container, so that it is disposed with it
        return services.AddClient();
    }

    /// <summary>Registers the client under the interfaces that applications use.</summary>
    internal static IServiceCollection AddClient(this IServiceCollection services)
    {
        services.TryAddSingleton(static provider =>
            ToystoreJsonOptions.ApplyTo(provider.GetRequiredService<ToystoreHttpClient>(), provider)
        );
        services.TryAddSingleton<IClusterView>(static provider => provider.GetRequiredService<ToystoreHttpClient>());
        return services.CreateStoreOnStart(key: null);
    }

    /// <summary>Makes the host create a store as it starts, so that wrong settings stop the start. That sends no request.</summary>
    internal static IServiceCollection CreateStoreOnStart(this IServiceCollection services, string? key)
    {
        services
            .AddOptions<ToystoreClientSettings>($"start:{key}")
            .Configure<IServiceProvider>((_, provider) => provider.GetRequiredKeyedService<IToystore>(key))
            .ValidateOnStart();
        return services;
    }
}
