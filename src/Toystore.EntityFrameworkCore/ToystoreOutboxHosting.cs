using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Toystore.EntityFrameworkCore;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers the relay of an outbox.</summary>
public static class ToystoreOutboxHosting
{
    /// <summary>
    /// Registers a hosted relay, which enqueues each job that is committed through <typeparamref name="TContext"/> once, however many
    /// instances of the application run. It begins when the application has started, and reads the database that a context has outside a
    /// request.
    /// </summary>
    public static IServiceCollection AddToystoreOutbox<TContext>(this IServiceCollection services)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(static service => service.ServiceType == typeof(Outbox) && Equals(service.ServiceKey, typeof(TContext))))
        {
            return services;
        }

        services.TryAddSingleton(static provider => new RelayServices(provider));
        return services
            .AddKeyedSingleton<OutboxSource>(typeof(TContext), new OutboxSource(typeof(TContext), Names: null, Resolve<TContext>))
            .AddKeyedSingleton<Outbox>(typeof(TContext), NewOutbox)
            .AddSingleton(static provider => provider.GetRequiredKeyedService<Outbox>(typeof(TContext)))
            .ConfigureDbContext<TContext>(static options => options.AddInterceptors(OutboxInterceptor.WithRelay), ServiceLifetime.Singleton)
            .AddHostedService<OutboxRelay<TContext>>();
    }

    /// <summary>Registers a hosted relay for several databases or schemas, such as one for each tenant.</summary>
    /// <param name="services">The services.</param>
    /// <param name="databases">
    /// Returns the names of the databases, given the services of a new scope. It is called once a minute, and when a job is added in a
    /// database that the relay does not know. The names appear in logs and metrics, so they should not be connection strings.
    /// </param>
    /// <param name="open">
    /// Returns a context for the database of a name, given the services of a new scope. The relay disposes it, unless it is one of those.
    /// </param>
    public static IServiceCollection AddToystoreOutbox<TContext>(
        this IServiceCollection services,
        Func<IServiceProvider, IEnumerable<string>> databases,
        Func<IServiceProvider, string, TContext> open
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(databases);
        ArgumentNullException.ThrowIfNull(open);
        return services
            .AddToystoreOutbox<TContext>()
            .AddKeyedSingleton<OutboxSource>(typeof(TContext), new OutboxSource(typeof(TContext), databases, open));
    }

    private static Outbox NewOutbox(IServiceProvider provider, object? context) =>
        new(provider, provider.GetRequiredKeyedService<OutboxSource>(context), provider.GetRequiredService<RelayServices>());

    private static TContext Resolve<TContext>(IServiceProvider scope, string name)
        where TContext : DbContext =>
        scope.GetService<TContext>()
        ?? scope.GetService<IDbContextFactory<TContext>>()?.CreateDbContext()
        ?? scope.GetRequiredService<TContext>();
}
