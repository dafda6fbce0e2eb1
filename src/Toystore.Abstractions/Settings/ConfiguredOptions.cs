using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Toystore.Settings;

/// <summary>
/// Reads options from the section <c>Toystore</c> of an application's configuration: <c>appsettings.json</c>, environment variables
/// (<c>Toystore__NodeId</c>), arguments and any other source. Registered as a service only by <c>AddToystore()</c> and
/// <c>AddToystoreClient()</c>, so that a section of the same name means nothing to an application that fills in its options itself.
/// </summary>
internal sealed class ConfiguredOptions(IConfiguration? configuration)
{
    /// <summary>The name of the configuration section.</summary>
    public const string Section = "Toystore";

    /// <summary>The section with the options of the caches.</summary>
    public const string Cache = $"{Section}:Cache";

    /// <summary>The section with the options for access to the endpoints that an application hosts.</summary>
    public const string Access = $"{Section}:Access";

    /// <summary>Sections with readers of their own, which other readers of <see cref="Section"/> ignore.</summary>
    private static readonly string[] Sections = [Cache, Access];

    /// <summary>The value of a key; null if it has none.</summary>
    public string? this[string path] => configuration?[path];

    /// <summary>Sets options from the parts of a text, such as a connection string. <paramref name="origin"/> names it in errors.</summary>
    /// <exception cref="SettingsException">A name is unknown, or a value does not fit; the message lists all problems.</exception>
    public static void Bind<[DynamicallyAccessedMembers(SettingReader.Members)] T>(
        T options,
        Dictionary<string, string?> parts,
        string origin
    )
        where T : class
    {
        var section = new ConfigurationBuilder()
            .AddInMemoryCollection(parts.Select(part => KeyValuePair.Create($"{Section}:{part.Key}", part.Value)))
            .Build()
            .GetSection(Section);
        var reader = new SettingReader(path => $"{origin}: {path[(Section.Length + 1)..]}", []);
        reader.Read(typeof(T), section);
        reader.Bind(options, Section, origin);
    }

    /// <summary>Sets the options that a section names. Others stay as they are.</summary>
    /// <exception cref="SettingsException">A key is unknown, or a value does not fit; the message lists all problems.</exception>
    public void Bind<[DynamicallyAccessedMembers(SettingReader.Members)] T>(T options, string section)
        where T : class
    {
        if (configuration is not null)
        {
            var reader = new SettingReader(NameOf, Sections);
            reader.Read(typeof(T), configuration.GetSection(section));
            reader.Bind(options, section, section);
        }
    }

    /// <summary>
    /// Returns a key as the user wrote it: like <c>Toystore:NodeId</c>, or like <c>Toystore__NodeId</c> if the value comes from an
    /// environment variable.
    /// </summary>
    public string NameOf(string path)
    {
        var provider = (configuration as IConfigurationRoot)?.Providers.LastOrDefault(provider =>
            provider.TryGet(path, out _) || provider.GetChildKeys([], path).Any()
        );
        return provider?.GetType().Name == "EnvironmentVariablesConfigurationProvider"
            ? path.Replace(":", "__", StringComparison.Ordinal)
            : path;
    }
}

/// <summary>Registers services that read their options from the application's configuration.</summary>
internal static class ConfiguredOptionsExtensions
{
    /// <summary>Makes the application read the section <c>Toystore</c>.</summary>
    public static IServiceCollection AddConfiguredOptions(this IServiceCollection services)
    {
        if (!services.Any(static service => service.ServiceType == typeof(ConfiguredOptions)))
        {
            services.AddSingleton(static provider => new ConfiguredOptions(provider.GetService<IConfiguration>()));
        }

        return services;
    }

    /// <summary>
    /// Fills in options from a section before any code does, whatever the order of registration. Does so only if the application reads the
    /// section <c>Toystore</c> at all.
    /// </summary>
    public static IServiceCollection ConfigureFrom<[DynamicallyAccessedMembers(SettingReader.Members)] TOptions>(
        this IServiceCollection services,
        string section
    )
        where TOptions : class
    {
        if (!services.Any(static service => service.ServiceType == typeof(FromSection<TOptions>)))
        {
            services.AddSingleton(provider => new FromSection<TOptions>(provider.GetService<ConfiguredOptions>(), section));
            services.Insert(
                0,
                ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(static provider =>
                    provider.GetRequiredService<FromSection<TOptions>>()
                )
            );
        }

        return services;
    }

    private sealed class FromSection<[DynamicallyAccessedMembers(SettingReader.Members)] TOptions>(
        ConfiguredOptions? configured,
        string section
    ) : IConfigureOptions<TOptions>
        where TOptions : class
    {
        public void Configure(TOptions options) => configured?.Bind(options, section);
    }
}
