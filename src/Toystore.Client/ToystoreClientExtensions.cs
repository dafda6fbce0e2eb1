using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Toystore.Client;

/// <summary>Registers a client of a cluster elsewhere, for applications that do not host a node.</summary>
public static class ToystoreClientExtensions
{
    /// <summary>Registers a cluster as <see cref="IToystore"/> and <see cref="IClusterView"/>, accessed over HTTP.</summary>
    /// <example>
    /// <code>
    /// builder.Services.AddToystoreClient(new ToystoreHttpOptions { Nodes = [new Uri("http://10.0.0.1:8101"), new
    /// Uri("http://10.0.0.2:8101")] });
    /// </code>
    /// </example>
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
