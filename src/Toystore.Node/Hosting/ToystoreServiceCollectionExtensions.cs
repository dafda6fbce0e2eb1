using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Toystore.Node;

/// <summary>Hosts a Toystore node in a .NET application.</summary>
public static class ToystoreServiceCollectionExtensions
{
    /// <summary>
    /// Runs a node as part of this host, and offers it as <see cref="IToystore"/>, <see cref="IClusterView"/>,
    /// <see cref="IClusterInspection"/>, <see cref="IClusterKeys"/>, <see cref="IClusterTopology"/>, <see cref="IClusterChanges"/>,
    /// <see cref="IClusterAccess"/> and <see cref="INodeHealth"/>. The options are checked when the host starts.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddToystore(options =>
    /// {
    ///     options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
    ///     options.NodeId = "n1";
    ///     options.DataDirectory = "data/n1";
    ///     options.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
    /// });
    /// </code>
    /// </example>
    public static IServiceCollection AddToystore(this IServiceCollection services, Action<ToystoreOptions> configure)
    {
        services.AddOptions<ToystoreOptions>().Configure(configure);
        return services.AddNode();
    }

    /// <summary>Registers the node and everything that it offers, with whatever options there are.</summary>
    internal static IServiceCollection AddNode(this IServiceCollection services)
    {
        services.AddOptions<ToystoreOptions>().ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ToystoreOptions>, ToystoreOptionsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ToystoreNode>();
        services.AddHostedService(provider => new Lifetime(provider.GetRequiredService<ToystoreNode>(), provider));
        services.TryAddSingleton<IToystore>(provider =>
            ToystoreJsonOptions.ApplyTo(
                new HostedStore(
                    provider.GetRequiredService<ToystoreNode>(),
                    provider.GetRequiredService<IOptions<ToystoreOptions>>(),
                    provider.GetRequiredService<TimeProvider>()
                ),
                provider
            )
        );
        services.TryAddSingleton<IClusterView>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterInspection>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterKeys>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterTopology>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterChanges>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterAccess>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<INodeDrain>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<INodeHealth>(provider => provider.GetRequiredService<ToystoreNode>());
        return services;
    }

    // The node starts before any other service, and stops after all of them, in whatever order they were registered. Some hosts, such as
    // WebHostBuilder's, call only StartAsync and StopAsync: there the node starts and stops in its turn.
    private sealed class Lifetime(ToystoreNode node, IServiceProvider services) : IHostedLifecycleService
    {
        private bool _hasPhases;

        public Task StartingAsync(CancellationToken cancellationToken)
        {
            _hasPhases = true;
            return BeginAsync(cancellationToken);
        }

        public Task StartAsync(CancellationToken cancellationToken) => _hasPhases ? Task.CompletedTask : BeginAsync(cancellationToken);

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _hasPhases ? Task.CompletedTask : node.StopAsync(cancellationToken);

        public Task StoppedAsync(CancellationToken cancellationToken) => node.StopAsync(cancellationToken);

        private async Task BeginAsync(CancellationToken cancellationToken)
        {
            try
            {
                await node.StartAsync(cancellationToken);
            }
            catch (Exception problem) when (StartProblem.Of(problem, services) is { } named)
            {
                throw named;
            }
        }
    }
}
