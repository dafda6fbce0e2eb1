using Microsoft.EntityFrameworkCore;
using Toystore.EntityFrameworkCore;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers the relay of an outbox.</summary>
public static class ToystoreOutboxHosting
{
    /// <summary>
    /// Registers a hosted relay, which enqueues each job that is committed through <typeparamref name="TContext"/> once, however many
    /// instances of the application run. It begins when the application has started.
    /// </summary>
    public static IServiceCollection AddToystoreOutbox<TContext>(this IServiceCollection services)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(static service => service.ServiceType == typeof(OutboxSignal) && Equals(service.ServiceKey, typeof(TContext))))
        {
            return services;
        }

        return services
            .AddKeyedSingleton<OutboxSignal>(typeof(TContext))
            .ConfigureDbContext<TContext>(
                static (provider, options) => options.AddInterceptors(provider.GetRequiredKeyedService<OutboxSignal>(typeof(TContext))),
                ServiceLifetime.Singleton
            )
            .AddHostedService<OutboxRelay<TContext>>();
    }
}
