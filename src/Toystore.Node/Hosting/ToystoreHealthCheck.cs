using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Toystore.Node;

/// <summary>Adds a node to the health checks of the application that hosts it.</summary>
public static class ToystoreHealthCheck
{
    /// <summary>
    /// Adds a check that passes while the node can serve requests, and otherwise says why not. It asks neither the disk nor other nodes.
    /// Needs <see cref="ToystoreServiceCollectionExtensions.AddToystore"/>.
    /// </summary>
    /// <param name="checks">The builder that <c>AddHealthChecks</c> returns.</param>
    /// <param name="name">The name of the check; <c>toystore</c> by default.</param>
    /// <param name="failureStatus">The status to report when the node cannot serve requests; <see cref="HealthStatus.Unhealthy"/> by
    /// default.</param>
    /// <param name="tags">The tags by which the check can be chosen; none by default.</param>
    public static IHealthChecksBuilder AddToystore(
        this IHealthChecksBuilder checks,
        string name = "toystore",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentNullException.ThrowIfNull(checks);
        return checks.Add(new HealthCheckRegistration(name, static services => new Check(services), failureStatus, tags));
    }

    private sealed class Check(IServiceProvider services) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            var problem = services.GetService<ReplacedStore>() is { } replaced
                ? await replaced.ProblemAsync(cancellationToken)
                : services.GetRequiredService<INodeHealth>().Problem;
            return problem is null ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, problem);
        }
    }
}
