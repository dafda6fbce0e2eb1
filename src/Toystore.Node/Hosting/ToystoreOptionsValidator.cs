using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Toystore.Settings;

namespace Toystore.Node;

/// <summary>
/// Refuses options with which no node can start, and names each by its key in the application's configuration, if it is set there.
/// </summary>
internal sealed partial class ToystoreOptionsValidator(IServiceProvider services) : IValidateOptions<ToystoreOptions>
{
    /// <inheritdoc/>
    /// <exception cref="OptionsValidationException">The options are wrong.</exception>
    public ValidateOptionsResult Validate(string? name, ToystoreOptions options) =>
        OptionsReader.Problems(options) is [_, ..] problems
            ? throw new SettingsException(
                typeof(ToystoreOptions),
                services.GetService<ConfiguredOptions>() is { } configured ? WithConfigKeys(problems, configured) : WithHint(problems)
            )
            : ValidateOptionsResult.Success;

    // Names each option by its configuration key, if the configuration alone causes the same problem. Options that were set in code keep
    // their names in code.
    private List<string> WithConfigKeys(IReadOnlyList<string> problems, ConfiguredOptions configured)
    {
        var options = new ToystoreOptions();
        configured.Bind(options, ConfiguredOptions.Section);
        new LoneNode(services).PostConfigure(null, options);
        var ofConfiguration = OptionsReader.Problems(options);
        return
        [
            .. problems.Select(problem =>
                ofConfiguration.Contains(problem) ? Option().Replace(problem, option => configured.KeyOf(option.Value)) : problem
            ),
        ];
    }

    private IReadOnlyList<string> WithHint(IReadOnlyList<string> problems) =>
        services.GetService<IConfiguration>()?.GetSection(ConfiguredOptions.Section).Exists() == true
            ?
            [
                .. problems,
                $"The section {ConfiguredOptions.Section} of the configuration is not read by AddToystore(options => ...), but by AddToystore().",
            ]
            : problems;

    [GeneratedRegex(@"^\w+(\[\d+\]|\.\w+)*")]
    private static partial Regex Option();
}
