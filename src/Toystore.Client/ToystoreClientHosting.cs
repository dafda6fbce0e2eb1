using System.ComponentModel;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Client;
using Toystore.Settings;

#pragma warning disable IDE0130 // where applications find what can be added without knowing of a namespace
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers a client of the cluster that the application's configuration names.</summary>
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

    /// <summary>
    /// Registers a cluster like <see cref="ToystoreClientExtensions.AddToystoreClient"/>. Without this overload
    /// <c>AddToystoreClient(new() { ... })</c> would be ambiguous, because <c>new()</c> fits the function that the other overload takes as
    /// well. Where both namespaces are imported, the compiler prefers the method without an optional parameter, which is not this one.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="options">The cluster's nodes, and how to call them.</param>
    /// <param name="unused">Not used.</param>
    [OverloadResolutionPriority(1)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddToystoreClient(
        this IServiceCollection services,
        ToystoreHttpOptions options,
        bool unused = false
    ) => ToystoreClientExtensions.AddToystoreClient(services, options);
}
