using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Server.Access;
using Toystore.Settings;

namespace Toystore.Server;

/// <summary>
/// The access control of an endpoint on the application's own web server. Clients need a token or a user, unless the application trusts
/// them. HTTP is no exception on loopback, since a proxy often stands before an application. Client certificates do not count: the
/// application decides which ones its server accepts.
/// </summary>
internal sealed class HostedAccess
{
    private readonly IServiceProvider _services;

    /// <summary>Reads the tokens of an application.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="call">The method that adds the endpoint, for messages.</param>
    /// <param name="options">The type that has the option <c>TrustsClients</c>, for messages.</param>
    /// <param name="trustsClients">True if the application guards the endpoint itself.</param>
    /// <param name="isOnlyHere">True if no other machine reaches the endpoint, so that it needs no guard.</param>
    /// <exception cref="SettingsException">The section <c>Toystore:Access</c> is wrong.</exception>
    public HostedAccess(IServiceProvider services, string call, string options, bool trustsClients, bool isOnlyHere = false)
    {
        _services = services;
        if (trustsClients)
        {
            Access = WithoutTokens(services, trustsClients);
            return;
        }

        var names = AccessNames.Configuration;
        string[] tokens = [.. OptionsOf(services).Tokens];
        if (!tokens.All(EndpointAccess.IsToken))
        {
            throw new SettingsException(typeof(ToystoreAccessOptions), [names.InvalidToken]);
        }

        var node = services.GetService<ToystoreNode>()?.Access;
        node?.TakesToken |= tokens.Length > 0;
        Access = new EndpointAccess(tokens, node, TimeOf(services))
        {
            IsOpen = isOnlyHere && tokens.Length == 0,
            ClosedWithoutUsers =
                isOnlyHere || tokens.Length > 0
                    ? null
                    : $"{call}() cannot tell who may use the store: there is no token, and no user who can log in. Put a token into {names.Token} ('openssl rand -hex 32' makes one). If the application itself keeps strangers from this endpoint, register {options} with TrustsClients = true.",
        };
    }

    /// <summary>The access control.</summary>
    public EndpointAccess Access { get; }

    /// <summary>Returns the options that the section <c>Toystore:Access</c> gives, and then the application's code.</summary>
    /// <exception cref="SettingsException">The section is wrong.</exception>
    public static ToystoreAccessOptions OptionsOf(IServiceProvider services)
    {
        var configured = new ConfiguredOptions(services.GetService<IConfiguration>());
        var fromSection = new ConfigureOptions<ToystoreAccessOptions>(options => configured.Bind(options, ConfiguredOptions.Access));
        var factory = new OptionsFactory<ToystoreAccessOptions>(
            [fromSection, .. services.GetServices<IConfigureOptions<ToystoreAccessOptions>>()],
            services.GetServices<IPostConfigureOptions<ToystoreAccessOptions>>()
        );
        return factory.Create(Options.DefaultName);
    }

    /// <summary>
    /// Returns the access control for clients that have passed a guard. They may do everything until the cluster has a user, or for good if
    /// the application <paramref name="trustsClients"/>.
    /// </summary>
    public static EndpointAccess WithoutTokens(IServiceProvider services, bool trustsClients) =>
        new([], services.GetService<ToystoreNode>()?.Access, TimeOf(services)) { TrustsAll = trustsClients };

    /// <summary>
    /// Middleware that passes everything on, and fails the start of an endpoint that nothing guards. The web server builds its middleware
    /// after the node has started, which is the first moment at which the users on its disk can be known.
    /// </summary>
    /// <exception cref="SettingsException">There is no token, and no user who can log in.</exception>
    public T RequireGuard<T>(T next) =>
        Access.ClosedWithoutUsers is { } problem && !MayHaveUsers(problem)
            ? throw new SettingsException(typeof(ToystoreAccessOptions), [problem])
            : next;

    private static TimeProvider TimeOf(IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;

    private bool MayHaveUsers(string problem)
    {
        if (_services.GetService<ToystoreNode>() is not { } node)
        {
            return false;
        }

        node.Loaded.Wait(); // middleware is built synchronously
        var options = _services.GetRequiredService<IOptions<ToystoreOptions>>().Value;
        var logger = _services.GetRequiredService<ILogger<HostedAccess>>();
        return node.MayHaveUsers(options, problem, logger);
    }
}
