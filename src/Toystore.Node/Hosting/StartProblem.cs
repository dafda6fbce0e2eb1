using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Toystore.Settings;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>Names the settings that keep a node from starting, as the application's configuration has them.</summary>
internal static class StartProblem
{
    /// <summary>
    /// Returns the configuration key of an option, from its name in code: <c>Toystore:Members:0:Peer</c> from <c>Members[0].Peer</c>.
    /// Returns the text itself if it is no option, or if the application reads no options from its configuration.
    /// </summary>
    public static string KeyOf(this ConfiguredOptions? configured, string option)
    {
        var path = option.Replace("]", "", StringComparison.Ordinal).Replace('[', ':').Replace('.', ':');
        return typeof(ToystoreOptions).GetProperty(path.Split(':')[0]) is null || configured is null
            ? option
            : configured.NameOf($"{ConfiguredOptions.Section}:{path}");
    }

    /// <summary>Returns the error for an address at which this node cannot listen.</summary>
    public static SettingsException Listening(this ConfiguredOptions? configured, string option, string? address, Exception problem) =>
        new(
            typeof(ToystoreOptions),
            [
                $"{configured.KeyOf(option)} is {address}, where the node cannot listen: {problem.Message.TrimEnd('.')}. Use an address of this machine with a free port.",
            ]
        );

    /// <summary>Returns the error for a data directory that this node cannot use.</summary>
    public static SettingsException Data(this ConfiguredOptions? configured, string directory, Exception problem) =>
        new(typeof(ToystoreOptions), [$"{configured.KeyOf(nameof(ToystoreOptions.DataDirectory))} is {directory}: {problem.Message}"]);

    /// <summary>Returns the name in code of an option in this node's member entry.</summary>
    public static string OfSelf(this ToystoreOptions options, string name) =>
        $"{nameof(options.Members)}[{options.Members.Index().FirstOrDefault(member => member.Item.Id == options.NodeId).Index}].{name}";

    /// <summary>
    /// Returns the error that names the setting behind a problem at the start; null if no setting is behind it, or the application has
    /// none.
    /// </summary>
    public static SettingsException? Of(Exception problem, IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<ToystoreOptions>>().Value;
        return services.GetService<ConfiguredOptions>() is not { } configured || options.OpenStore is not null
            ? null
            : problem switch
            {
                StoreException or UnauthorizedAccessException => configured.Data(options.DataDirectory, problem),
                SocketException or IOException when options.ListenPeer is { Length: > 0 } listen => configured.Listening(
                    nameof(options.ListenPeer),
                    listen,
                    problem
                ),
                SocketException or IOException => configured.Listening(
                    options.OfSelf(nameof(MemberOptions.Peer)),
                    options.Members.First(member => member.Id == options.NodeId).Peer,
                    problem
                ),
                _ => null,
            };
    }
}
