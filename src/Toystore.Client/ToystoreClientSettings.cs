namespace Toystore.Client;

/// <summary>The extras that <c>builder.AddToystoreClient(name)</c> registers. All are on by default.</summary>
public sealed class ToystoreClientSettings
{
    /// <summary>The name of the client's activity source and meter.</summary>
    public const string TelemetryName = "Toystore.Client";

    /// <summary>True to add no health check. The check passes while a node is ready and accepts the credentials.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>True to make no span for each call. Spans name the operation, and never a key or a value.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>True not to measure <c>db.client.operation.duration</c>.</summary>
    public bool DisableMetrics { get; set; }
}
