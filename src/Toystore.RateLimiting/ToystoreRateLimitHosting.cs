using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.RateLimiting;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers rate limits for <c>UseRateLimiter</c>. They use the application's <see cref="IToystore"/>.</summary>
public static class ToystoreRateLimitHosting
{
    private const string KeyPrefix = "ratelimit:";

    /// <summary>Adds a policy for <c>RequireRateLimiting</c>. A request over the limit gets 429 with <c>Retry-After</c>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the limit. All applications with the same name and prefix share it.</param>
    /// <param name="limit">The limit of each partition.</param>
    /// <param name="partitionBy">Returns a request's partition, such as its user. Requests without one share a partition.</param>
    /// <param name="keyPrefix">The prefix of the keys.</param>
    /// <exception cref="ArgumentException">The name is empty, or another limit has it.</exception>
    public static IServiceCollection AddToystoreRateLimiter(
        this IServiceCollection services,
        string name,
        RateLimit limit,
        Func<HttpContext, string?>? partitionBy = null,
        string keyPrefix = KeyPrefix
    ) => Add(services, name, limit, partitionBy, keyPrefix, isGlobal: false);

    /// <summary>Adds a limit for all requests. Global limits are checked in the order of registration, before the endpoint's.</summary>
    /// <inheritdoc cref="AddToystoreRateLimiter(IServiceCollection, string, RateLimit, Func{HttpContext, string}, string)"/>
    public static IServiceCollection AddToystoreGlobalRateLimiter(
        this IServiceCollection services,
        string name,
        RateLimit limit,
        Func<HttpContext, string?>? partitionBy = null,
        string keyPrefix = KeyPrefix
    ) => Add(services, name, limit, partitionBy, keyPrefix, isGlobal: true);

    /// <summary>
    /// Configures the middleware as <c>AddRateLimiter</c> does, and prepares it for policies that create their own
    /// <see cref="ToystoreRateLimiter"/>.
    /// </summary>
    public static IServiceCollection AddToystoreRateLimiter(this IServiceCollection services, Action<RateLimiterOptions> configure)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<RateLimiterOptions>, MiddlewareSetup>());
        return services.AddRateLimiter(configure);
    }

    private static IServiceCollection Add(
        IServiceCollection services,
        string name,
        RateLimit limit,
        Func<HttpContext, string?>? partitionBy,
        string keyPrefix,
        bool isGlobal
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(limit);
        ArgumentNullException.ThrowIfNull(keyPrefix);
        if (services.Any(service => service.ImplementationInstance is RequestLimit other && other.Name == name))
        {
            throw new ArgumentException(
                $"A rate limit named \"{name}\" is already registered. Give each limit its own name.",
                nameof(name)
            );
        }

        return services
            .AddSingleton(new RequestLimit(name, limit, partitionBy, keyPrefix, isGlobal))
            .AddToystoreRateLimiter(static _ => { });
    }
}
