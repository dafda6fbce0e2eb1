using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Caching;
using Toystore.Caching.Hybrid;
using Toystore.Settings;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>
/// Registers caches that store their entries in a cluster. All of them use the application's <see cref="IToystore"/>: a node of its own
/// (<c>AddToystore</c>) or a cluster elsewhere (<c>AddToystoreClient</c>).
/// </summary>
public static class ToystoreCachingHosting
{
    /// <summary>
    /// Registers the cluster as <see cref="IDistributedCache"/> and <see cref="IBufferDistributedCache"/>, for session state and everything
    /// else that uses one.
    /// </summary>
    /// <remarks>
    /// Together with <c>AddToystore()</c> or <c>AddToystoreClient()</c>, which read the application's configuration, the options also come
    /// from the section <c>Toystore:Cache</c>; <paramref name="configure"/> overrides them.
    /// </remarks>
    public static IServiceCollection AddToystoreDistributedCache(
        this IServiceCollection services,
        Action<ToystoreCacheOptions>? configure = null
    )
    {
        AddOptions(services, configure);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(static provider => new ToystoreDistributedCache(
            provider.GetRequiredService<IToystore>(),
            provider.GetRequiredService<IOptions<ToystoreCacheOptions>>(),
            ClockOf(provider)
        )
        {
            Logger = provider.GetService<ILogger<ToystoreDistributedCache>>(),
        });
        services.AddSingleton<IDistributedCache>(static provider => provider.GetRequiredService<ToystoreDistributedCache>());
        services.TryAddSingleton<IBufferDistributedCache>(static provider => provider.GetRequiredService<ToystoreDistributedCache>());
        return services;
    }

    /// <summary>
    /// Registers .NET's <see cref="HybridCache"/> with the cluster as its second level, and adds what it lacks otherwise: entries that one
    /// instance sets or removes, by key or by tag, are dropped by the others as well, within
    /// <see cref="ToystoreCacheOptions.InvalidationInterval"/>. Includes <see cref="AddToystoreDistributedCache"/>.
    /// </summary>
    public static IHybridCacheBuilder AddToystoreHybridCache(
        this IServiceCollection services,
        Action<ToystoreCacheOptions>? configure = null,
        Action<HybridCacheOptions>? configureHybrid = null
    )
    {
        services.AddToystoreDistributedCache(configure);
        var builder = services.AddHybridCache(configureHybrid ?? (static _ => { }));
        services.PostConfigure<HybridCacheOptions>(static options =>
            options.DefaultEntryOptions = ToystoreHybridCache.Bound(options.DefaultEntryOptions)
        );
        if (services.Any(static service => service.ServiceType == typeof(ToystoreHybridCache)))
        {
            return builder; // a second wrapper would receive the invalidations of the first
        }

        WholeObjects.AddTo(services);
        var plain = services.Last(static service => service.ServiceType == typeof(HybridCache) && !service.IsKeyedService);
        services.Replace(ServiceDescriptor.Singleton<HybridCache>(static provider => provider.GetRequiredService<ToystoreHybridCache>()));
        services.AddSingleton(provider =>
        {
            var options = provider.GetRequiredService<IOptions<ToystoreCacheOptions>>().Value;
            var time = ClockOf(provider);

            // The cache begins to read as it is created, which is no part of the request that first needs it.
            var inner = (HybridCache)
                Untraced.Run(() =>
                    plain.ImplementationFactory?.Invoke(provider) ?? ActivatorUtilities.CreateInstance(provider, plain.ImplementationType!)
                );
            var logger = provider.GetService<ILoggerFactory>()?.CreateLogger<ToystoreDistributedCache>()
                ?? NullLogger<ToystoreDistributedCache>.Instance;
            return new ToystoreHybridCache(
                inner,
                new InvalidationLog(provider.GetRequiredService<IToystore>(), options.Prefix, time),
                options.InvalidationInterval,
                time,
                logger
            );
        });
        return builder;
    }

    /// <summary>
    /// Stores the keys that protect cookies and tokens in the cluster, under <paramref name="key"/>, so that every instance of the
    /// application can read cookies and tokens that another one has issued. Call <c>SetApplicationName</c> too: without it, ASP.NET Core
    /// keeps apart the instances that run from different folders.
    /// </summary>
    public static IDataProtectionBuilder PersistKeysToToystore(this IDataProtectionBuilder builder, string key = "data-protection-keys")
    {
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider => new ConfigureOptions<KeyManagementOptions>(
            options =>
                options.XmlRepository = new ToystoreXmlRepository(
                    provider.GetRequiredService<IToystore>(),
                    key,
                    provider.GetRequiredService<TimeProvider>()
                )
        ));
        return builder;
    }

    /// <summary>Registers the options that all caches share.</summary>
    internal static void AddOptions(IServiceCollection services, Action<ToystoreCacheOptions>? configure) =>
        services
            .ConfigureFrom<ToystoreCacheOptions>(ConfiguredOptions.Cache)
            .AddOptions<ToystoreCacheOptions>()
            .Configure(configure ?? (static _ => { }))
            .Validate(
                static options => options.InvalidationInterval > TimeSpan.Zero,
                "InvalidationInterval must be longer than zero; 500 ms is usual."
            )
            .Validate(
                static options =>
                    options.Timeout is not { } timeout || (timeout >= TimeSpan.FromMilliseconds(1) && timeout <= TimeSpan.FromSeconds(60)),
                "Timeout must be 1 ms to 60 s, or null for the cluster's default."
            )
            .ValidateOnStart();

    // An embedded node corrects a wrong system clock, and expires entries by the corrected time.
    private static TimeProvider ClockOf(IServiceProvider provider)
    {
        var registered = provider.GetRequiredService<TimeProvider>();
        return registered == TimeProvider.System ? IHasClock.Of(provider.GetRequiredService<IToystore>()) : registered;
    }
}
