using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Toystore.Node;

/// <summary>The health check of a hosted node, or of the store that a test has put in its place.</summary>
internal sealed class NodeHealthCheck(IServiceProvider services) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problem = services.GetService<ReplacedStore>() is { } replaced
            ? await replaced.ProblemAsync(cancellationToken)
            : services.GetRequiredService<INodeHealth>().Problem;
        return problem is null ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, problem);
    }
}
