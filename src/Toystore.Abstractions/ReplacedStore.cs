using Microsoft.Extensions.DependencyInjection;
using Toystore.Core;

namespace Toystore;

/// <summary>The store that a test has put in the place of an application's node or client. Their health checks ask it instead.</summary>
internal sealed class ReplacedStore(IToystore store)
{
    private static readonly Key Probed = "toystore:health";

    /// <summary>Runs a registration of a node or its ports, and notes the services that it adds, so that they can be removed.</summary>
    public static IServiceCollection Replaceable(IServiceCollection services, Action register)
    {
        var before = services.ToList();
        register();
        return services.AddSingleton(new NodeServices([.. services.Except(before)]));
    }

    /// <summary>Removes the services that <see cref="Replaceable"/> has noted.</summary>
    public static void RemoveNode(IServiceCollection services)
    {
        var noted = services.Select(static service => service.ImplementationInstance).OfType<NodeServices>();
        foreach (var service in noted.SelectMany(static node => node.All).ToList())
        {
            services.Remove(service);
        }
    }

    /// <summary>Returns why the store cannot be read; null if it can.</summary>
    public async ValueTask<string?> ProblemAsync(CancellationToken cancellationToken) =>
        await store.GetAsync(Probed, null, cancellationToken) switch
        {
            ReadOutcome.Found or ReadOutcome.NotFound => null,
            var failure => ToystoreException.Of(Probed, failure).Message,
        };

    private sealed record NodeServices(List<ServiceDescriptor> All);
}
