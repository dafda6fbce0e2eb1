using Toystore.Cli.Serve;
using Toystore.Node;

namespace Toystore.Tests.Cli.Serve;

internal static class SettingsToOptions
{
    /// <summary>The options that a node gets with these settings.</summary>
    public static ToystoreOptions Options(this ServeSettings settings)
    {
        var options = new ToystoreOptions();
        NodeHost.Fill(options, settings);
        return options;
    }
}
