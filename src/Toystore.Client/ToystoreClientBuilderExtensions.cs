using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Toystore;
using Toystore.Client;
using Toystore.Settings;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.Hosting;

#pragma warning restore IDE0130

/// <summary>Registers a client the way Aspire's clients are: by a connection name, with a health check and telemetry.</summary>
public static class ToystoreClientBuilderExtensions
{
    /// <summary>
    /// Registers the cluster of a connection string as <see cref="IToystore"/> and <see cref="IClusterView"/>. Adds the health check
    /// <c>toystore</c>, and traces and metrics to the application's OpenTelemetry, if it has that.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="connectionName">The name of the connection string, or of the cluster in an Aspire app host.</param>
    /// <param name="configureSettings">Turns off the health check or telemetry.</param>
    /// <param name="configureOptions">Changes the options that come from the configuration.</param>
    public static void AddToystoreClient(
        this IHostApplicationBuilder builder,
        string connectionName,
        Action<ToystoreClientSettings>? configureSettings = null,
        Func<ToystoreHttpOptions, ToystoreHttpOptions>? configureOptions = null
    ) => Add(builder, connectionName, key: null, configureSettings, configureOptions);

    /// <summary>
    /// Registers a cluster like <see cref="AddToystoreClient"/>, as services with a key. The health check is <c>toystore_NAME</c>.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the connection string, and the key of the services.</param>
    /// <param name="configureSettings">Turns off the health check or telemetry.</param>
    /// <param name="configureOptions">Changes the options that come from the configuration.</param>
    public static void AddKeyedToystoreClient(
        this IHostApplicationBuilder builder,
        string name,
        Action<ToystoreClientSettings>? configureSettings = null,
        Func<ToystoreHttpOptions, ToystoreHttpOptions>? configureOptions = null
    ) => Add(builder, name, key: name, configureSettings, configureOptions);

    private static void Add(
        IHostApplicationBuilder builder,
        string connection,
        string? key,
        Action<ToystoreClientSettings>? configureSettings,
        Func<ToystoreHttpOptions, ToystoreHttpOptions>? configureOptions
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connection);
        var services = builder.Services;
        var settings = new ToystoreClientSettings();
        configureSettings?.Invoke(settings);
        if (services.Any(service => service.ServiceType == typeof(ToystoreHttpClient) && Equals(service.ServiceKey, key)))
        {
            throw new InvalidOperationException(
                $"A Toystore client is already registered{(key is null ? "" : $" as {key}")}. Give each further one a name of its own, with AddKeyedToystoreClient."
            );
        }

        services.AddConfiguredOptions();
        services.AddKeyedSingleton(key, (provider, _) =>
            new ToystoreHttpClient(
                new ConfiguredClient(provider.GetRequiredService<ConfiguredOptions>(), connection, configureOptions).Create(key ?? ""),
                provider
            )
        );
        services.TryAddKeyedSingleton<IClusterView>(key, (provider, _) => ClientOf(provider));
        services.TryAddKeyedSingleton(key, (provider, _) =>
            ToystoreJsonOptions.ApplyTo(new MeasuredStore(ClientOf(provider), settings), provider)
        );
        services.CreateStoreOnStart(key);
        if (!settings.DisableHealthChecks)
        {
            services.AddHealthChecks().Add(new HealthCheckRegistration(key is null ? "toystore" : $"toystore_{key}", CheckOf, null, null));
        }

        services.ConfigureOpenTelemetryTracerProvider(static traces =>
            traces.AddSource(ToystoreClientSettings.TelemetryName, ToystoreQueues.TelemetryName)
        );
        services.ConfigureOpenTelemetryMeterProvider(static metrics =>
            metrics.AddMeter(ToystoreClientSettings.TelemetryName, ToystoreQueues.TelemetryName)
        );

        Check CheckOf(IServiceProvider provider) =>
            provider.GetKeyedService<ReplacedStore>(key) is { } replaced
                ? new(replaced.ProblemAsync)
                : new(async token => await ClientOf(provider).ProblemAsync(token));

        ToystoreHttpClient ClientOf(IServiceProvider provider) => provider.GetRequiredKeyedService<ToystoreHttpClient>(key);
    }

    private sealed class Check(Func<CancellationToken, ValueTask<string?>> findProblem) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            await findProblem(cancellationToken) is { } problem
                ? new HealthCheckResult(context.Registration.FailureStatus, problem)
                : HealthCheckResult.Healthy();
    }
}
