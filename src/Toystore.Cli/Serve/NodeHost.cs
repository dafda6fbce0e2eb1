using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Toystore.Cli.Dev;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Sockets;
using Toystore.Server;
using Toystore.Storage;

namespace Toystore.Cli.Serve;

/// <summary>Runs a node with its servers for clients in this process, as <c>toystore serve</c> was told to.</summary>
internal static class NodeHost
{
    /// <summary>
    /// Runs the node until it is cancelled, and returns the exit code. If the node cannot start, <paramref name="error"/> gets a sentence
    /// that says why.
    /// </summary>
    public static async Task<int> RunAsync(ServeSettings settings, TextWriter error, CancellationToken cancellationToken)
    {
        if ((settings.ListenHttp ?? settings.Self.Http) is not { } http)
        {
            error.WriteLine($"{settings.Id} has no HTTP address: give its member an http entry, or start it with --http HOST:PORT.");
            return ExitCode.Usage;
        }

        new OwnId(settings.DataDirectory).RequireOwn(settings.Id);
        try
        {
            while (await ServeAsync(settings, http, cancellationToken) is { } free)
            {
                error.WriteLine($"Another node has joined as {settings.Id}, so this one joins as {free}.");
                new OwnId(settings.DataDirectory).Write(free);
                settings = settings with
                {
                    Id = free,
                    Members = [.. settings.Members.Except([settings.Self]), settings.Self with { Id = free }],
                };
            }

            return ExitCode.Done;
        }
        catch (OptionsValidationException problems)
        {
            error.WriteLine(string.Join('\n', problems.Failures));
            return ExitCode.Usage;
        }
        catch (Exception problem) when (problem is StoreException or IOException)
        {
            error.WriteLine(problem.Message);
            return ExitCode.Failed;
        }
    }

    /// <summary>Copies the settings into the options of a node.</summary>
    public static void Fill(ToystoreOptions options, ServeSettings settings)
    {
        options.ClusterId = settings.Cluster.ToString();
        options.NodeId = settings.Id.ToString();
        options.DataDirectory = settings.DataDirectory;
        options.ListenPeer = settings.ListenPeer?.ToString();
        options.Joins = settings.Joins;
        options.N = settings.N;
        options.R = settings.R;
        options.W = settings.W;
        options.VotingRegions = [.. settings.VotingRegions];
        options.Witnesses = [.. settings.Witnesses];
        options.LocalPrefixes = [.. settings.LocalPrefixes];
        foreach (var (setting, text) in settings.Node)
        {
            _ = setting.TrySet(options, text); // checked when it was read
        }

        options.Network = settings.Network;
        options.Membership = settings.Membership;
        if (settings.Dev is { } dev)
        {
            var network = new DevNetwork(dev, settings.Self.Peer.ToString(), TimeProvider.System);
            options.AroundPeers = transport => new DevTransport(transport, network);
            options.AroundGossip = gossip => new DevGossip(gossip, network);
        }

        options.ClusterKeys = [.. settings.ClusterKeys];
        options.FetchKeys = settings.FetchKeys;
        options.Policies =
        [
            .. settings.Policies.Select(each => new PolicyOptions { Prefix = each.Prefix, Policy = PolicyNames.Of(each.Policy) }),
        ];
        options.Members =
        [
            .. settings.Members.Select(member => new MemberOptions
            {
                Id = member.Id.ToString(),
                Region = member.Region,
                Zone = member.Zone,
                Weight = member.Weight,
                Peer = member.Peer.ToString(),
                Http = member.Http?.ToString(),
                Redis = member.Redis?.ToString(),
            }),
        ];
    }

    // Returns a free id if the node has stopped because another one took the id that it had chosen; null if it was told to stop.
    private static async Task<NodeId?> ServeAsync(ServeSettings settings, NodeAddress http, CancellationToken cancellationToken)
    {
        var redis = (settings.ListenRedis ?? settings.Self.Redis) is { } door ? new Endpoint(door.Host, door.Port) : default(Endpoint?);
        using var loops = Platform.UsesLinux
            ? new SocketLoops(ProcessorsOf(settings), TimeProvider.System) { GatheringPort = redis?.Port }
            : null;
        using var page = new MetricsPage(settings);
        using var export = OtlpExport.Begin(settings);
        await using var app = ToystoreServer.Build(
            options =>
            {
                Fill(options, settings);
                options.Loops = loops;
            },
            new ToystoreServerOptions
            {
                Http = new Endpoint(http.Host, http.Port),
                Redis = redis,
                Metrics = page.AnswerAsync,
                Tokens = settings.Tokens,
                Certificate = settings.Certificate,
                CertificateKey = settings.CertificateKey,
                ClientAuthority = settings.ClientAuthority,
                Local = settings.Dev is { } dev ? new PlayedCluster(dev, settings.Id.ToString()) : null,
            },
            logging =>
                logging
                    .SetMinimumLevel(Enum.Parse<LogLevel>(settings.LogLevel))
                    .AddSimpleConsole(static console => console.ColorBehavior = LoggerColorBehavior.Disabled) // SafeText would escape colours
        );
        await app.StartAsync(cancellationToken);
        new OwnId(settings.DataDirectory).Note(settings.Id);
        var idTaken = app.Services.GetRequiredService<ToystoreNode>().IdTaken;
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (cancellationToken.Register(() => stopped.TrySetResult()))
        {
            if (settings.ChoosesId)
            {
                await Task.WhenAny(stopped.Task, idTaken);
            }
            else
            {
                await stopped.Task;
            }
        }

        await app.StopAsync(CancellationToken.None);
        return cancellationToken.IsCancellationRequested ? null : await idTaken;
    }

    // Members on one machine share its processors.
    private static int ProcessorsOf(ServeSettings settings) =>
        Math.Max(
            1,
            Environment.ProcessorCount / Math.Max(1, settings.Members.Count(member => member.Peer.Host == settings.Self.Peer.Host))
        );
}
