using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Toystore.Node;

namespace Toystore.Cli.Serve;

/// <summary>
/// Sends a node's metrics, and the traces of its requests, to a collector. All of OpenTelemetry's environment variables apply
/// (OTEL_EXPORTER_OTLP_HEADERS, OTEL_TRACES_SAMPLER and so on), but the address in the settings replaces OTEL_EXPORTER_OTLP_ENDPOINT.
/// </summary>
internal sealed class OtlpExport : IDisposable
{
    /// <summary>
    /// The port on which collectors listen for gRPC. The protocol for any other port is HTTP, unless OTEL_EXPORTER_OTLP_PROTOCOL says
    /// otherwise.
    /// </summary>
    private const int GrpcPort = 4317;

    private readonly MeterProvider _meters;
    private readonly TracerProvider _spans;

    private OtlpExport(ServeSettings settings, Uri collector)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("OTEL_EXPORTER_OTLP_PROTOCOL", collector.Port == GrpcPort ? "grpc" : "http/protobuf")])
            .AddEnvironmentVariables()
            .AddInMemoryCollection([new("OTEL_EXPORTER_OTLP_ENDPOINT", collector.ToString())])
            .Build();
        _meters = Sdk.CreateMeterProviderBuilder()
            .ConfigureServices(services => services.AddSingleton<IConfiguration>(configuration))
            .AddNode(settings)
            .AddOtlpExporter()
            .Build();
        var spans = Sdk.CreateTracerProviderBuilder()
            .ConfigureServices(services => services.AddSingleton<IConfiguration>(configuration))
            .ConfigureResource(resource => resource.NameNode(settings))
            .AddSource(ToystoreNode.ActivitySourceName)
            .AddOtlpExporter();
        _spans = (GapSampler.For(configuration) is { } sampler ? spans.SetSampler(sampler) : spans).Build();
    }

    /// <summary>Starts to export; returns null if the settings name no collector.</summary>
    public static OtlpExport? Begin(ServeSettings settings) => settings.Otlp is { } collector ? new OtlpExport(settings, collector) : null;

    /// <summary>Sends the remaining metrics and traces, and stops.</summary>
    public void Dispose()
    {
        _spans.Dispose();
        _meters.Dispose();
    }
}

/// <summary>The setup that all readers of a node's meters share.</summary>
internal static class NodeTelemetry
{
    /// <summary>Adds the meters of the node and its process, and the node's identity.</summary>
    public static MeterProviderBuilder AddNode(this MeterProviderBuilder meters, ServeSettings settings) =>
        meters.ConfigureResource(resource => resource.NameNode(settings)).AddMeter(ToystoreNode.MeterName, "System.Runtime");

    /// <summary>Sets the node's identity. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence.</summary>
    public static void NameNode(this ResourceBuilder resource, ServeSettings settings) =>
        resource
            .Clear()
            .AddTelemetrySdk()
            .AddService(
                "toystore",
                settings.Cluster.ToString(),
                typeof(NodeTelemetry).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion,
                serviceInstanceId: settings.Id.ToString()
            )
            .AddEnvironmentVariableDetector();
}
