using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore.Settings;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// Fills in the options that a single node need not be given, as <c>toystore serve</c> does: the node is <c>n1</c> of a cluster whose id is
/// drawn at random and kept beside the data. During development, the data are kept in the application's folder. Elsewhere the directory has
/// to be named, since a container, for example, forgets its folder.
/// </summary>
internal sealed class LoneNode(IServiceProvider services) : IPostConfigureOptions<ToystoreOptions>
{
    /// <summary>The directory of the data during development; hidden, so that no build takes its files for sources.</summary>
    public const string DevelopmentDirectory = ".toystore";

    /// <summary>The peer address in the topology. The node listens there only if others could join it (<see cref="NoNetwork"/>).</summary>
    public const string DefaultPeer = "127.0.0.1:9101";

    private readonly Guid _randomClusterId = new(RandomNumberGenerator.GetBytes(16));

    /// <inheritdoc/>
    public void PostConfigure(string? name, ToystoreOptions options)
    {
        if (options.Members.Count > 1 || options.Joins)
        {
            return;
        }

        if (options.Members.Count == 0)
        {
            options.Members.Add(new MemberOptions());
        }

        var self = options.Members[0];
        options.NodeId = Or(options.NodeId, Or(self.Id, "n1"));
        self.Id = Or(self.Id, options.NodeId);
        options.IsStandalone = self.Peer.Length == 0 && string.IsNullOrEmpty(self.Http) && options.ClusterId.Length == 0;
        self.Peer = Or(self.Peer, DefaultPeer);
        if (
            options.Store == StoreKind.RocksDb
            && options.OpenStore is null
            && services.GetService<IHostEnvironment>() is { } environment
            && environment.IsDevelopment()
        )
        {
            options.DataDirectory = Or(options.DataDirectory, Path.Combine(environment.ContentRootPath, DevelopmentDirectory));
        }

        if (options.ClusterId.Length == 0 && options.OpenStore is null)
        {
            var hasDirectory = options.Store == StoreKind.RocksDb && options.DataDirectory.Length > 0;
            var clusterId = hasDirectory ? ReadOrCreateClusterId(options.DataDirectory) : _randomClusterId;
            options.ClusterId = $"{clusterId}";
        }
    }

    private Guid ReadOrCreateClusterId(string directory)
    {
        try
        {
            return ClusterIdFile.ReadOrCreate(directory, _randomClusterId, "set Toystore:ClusterId").Value;
        }
        catch (Exception problem) when (problem is StoreException or IOException or UnauthorizedAccessException)
        {
            throw services.GetService<ConfiguredOptions>().Data(directory, problem);
        }
    }

    private static string Or(string given, string otherwise) => given.Length > 0 ? given : otherwise;
}
