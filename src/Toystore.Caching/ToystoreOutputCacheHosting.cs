using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Caching;
using Toystore.Caching.Output;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers the output cache.</summary>
public static class ToystoreOutputCacheHosting
{
    /// <summary>
    /// Registers ASP.NET Core's output caching with the cluster as its <see cref="IOutputCacheStore"/>, so that all instances share
    /// responses and evictions. Call <c>AddOutputCache</c> as well to define policies.
    /// </summary>
    /// <remarks>The options start as those of the other caches. <paramref name="configure"/> changes them for this cache only.</remarks>
    public static IServiceCollection AddToystoreOutputCache(
        this IServiceCollection services,
        Action<ToystoreCacheOptions>? configure = null
    )
    {
        ToystoreCachingHosting.AddOptions(services, configure: null);
        return services.AddHttpContextAccessor().AddOutputCache().Replace(ServiceDescriptor.Singleton<IOutputCacheStore>(Create));

        ToystoreOutputCacheStore Create(IServiceProvider provider)
        {
            var options = provider.GetRequiredService<IOptionsFactory<ToystoreCacheOptions>>().Create(Options.Options.DefaultName);
            configure?.Invoke(options);
            return new(provider.GetRequiredService<IToystore>(), options, provider.GetRequiredService<IHttpContextAccessor>());
        }
    }
}
