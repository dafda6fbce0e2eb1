using System.Diagnostics.Metrics;

namespace Toystore.Node.Clients;

/// <content>The load of the node, as connections and operators see it.</content>
internal sealed partial class CommandRouter
{
    /// <summary>The limit on the pipelines of this node's clients.</summary>
    public PipelineLimit Pipelines { get; } = new(() => router.UnderwayFor(isLocal: false), limits.RequestsMax);

    /// <summary>The limit on pipelines of local keys, which requests that wait for distant voters do not use up.</summary>
    public PipelineLimit LocalPipelines { get; } = new(() => router.UnderwayFor(isLocal: true), limits.RequestsMax);

    /// <summary>Publishes the metric of waits; docs/operations/monitoring.md explains it.</summary>
    public void PublishWaits(Meter meter) =>
        meter.CreateObservableCounter(
            "toystore.request.throttled",
            () => Pipelines.Pauses + LocalPipelines.Pauses,
            "{wait}",
            "Times that a pipeline waited because the node had enough work."
        );
}
