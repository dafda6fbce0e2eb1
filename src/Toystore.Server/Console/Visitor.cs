using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Server.Access;
using Toystore.Server.Http;
using Toystore.Server.Resp;

namespace Toystore.Server.Console;

/// <summary>
/// The person who looks at a page. Pages get the store and the cluster only from here, so each of their calls is checked against that
/// person's rights at that moment.
/// </summary>
internal sealed class Visitor(IServiceProvider services)
{
    private Caller? _unnamed;

    /// <summary>The caller of the page's connection. Where an application hides that, it is one who has not said who it is.</summary>
    public Caller Caller =>
        services.GetService<AuthenticationStateProvider>()?.GetAuthenticationStateAsync()
            is { IsCompletedSuccessfully: true, Result.User: var user }
        && user.Identities.OfType<Carried>().LastOrDefault() is { } carried
            ? carried.Caller
            : _unnamed ??= HostedAccess
                .WithoutTokens(services, services.GetService<HttpDoorOptions>()?.TrustsClients == true)
                .Of(new Origin("console", null, 0, IsPrivate: false), null);

    /// <summary>The store. A call that is not allowed has an invalid outcome, which says why.</summary>
    public IToystore Store => new GuardedStore(new NoTouchStore(services.GetRequiredService<IToystore>()), Caller, throws: false);

    /// <summary>The time by which the store judges expiry. It differs from the system's if the node corrects a wrong clock.</summary>
    public DateTimeOffset Now => IHasClock.Of(Store).GetUtcNow();

    /// <summary>The operators' interfaces. A call that is not allowed throws.</summary>
    public GuardedCluster Cluster => new(ClusterServices.Of(services), Caller);

    /// <summary>The backups of this node; null if the visitor may not see them.</summary>
    public GuardedBackup? Backup =>
        May(GuardedBackup.BackUp) && ClusterServices.Of(services).Node is { } node ? new(node.Backup, Caller) : null;

    /// <summary>The slow, hot and big keys; null if this process has no node.</summary>
    public GuardedInsight? Insight => ClusterServices.Of(services).Node is { } node ? new(node, Caller) : null;

    /// <summary>True if this node requires TLS of its clients.</summary>
    public bool UsesTls => ClusterServices.Of(services).Node?.EndpointCertificate is not null;

    /// <summary>True if the page of users has anything to show.</summary>
    public bool SeesUsers => Caller.Access.Node is not null && May(GuardedCluster.ListUsers);

    /// <summary>Hands the caller of a request on to the pages that its connection carries.</summary>
    public static void Carry(HttpContext context, Caller caller) =>
        context.User = new ClaimsPrincipal([.. context.User.Identities, new Carried(caller)]);

    /// <summary>True if the visitor has a right. What it may not do is not shown.</summary>
    public bool May(Right right) => Caller.Permit?.May(right) == true;

    /// <summary>True if the visitor has a right for a use of a key.</summary>
    public bool May(Right right, Key key, KeyUse use) => Caller.Permit?.May(right, key.Span, use) == true;

    /// <summary>True if the visitor may read a work queue.</summary>
    public bool MayRead(QueueAddress queue) => May(Rights.Of("zcard"), queue.StoredKey, KeyUse.Read);

    /// <summary>True if the visitor may change a work queue.</summary>
    public bool MayChange(QueueAddress queue) => May(Rights.Of("eval"), queue.StoredKey, KeyUse.Both);

    /// <summary>Runs a Redis command with the visitor's rights.</summary>
    public Task<CommandOutput> RunAsync(TypedCommand command, int database, CancellationToken cancellationToken) =>
        command.RunAsync(services.GetRequiredService<LocalRedis>(), Caller, database, cancellationToken);

    /// <inheritdoc cref="KeyCountCache.CountAsync"/>
    public Task<long?[]> CountKeysAsync(TimeSpan ageMax, CancellationToken cancellationToken) =>
        services.GetRequiredService<KeyCountCache>().CountAsync(Caller.Permit, ageMax, cancellationToken);

    private sealed class Carried(Caller caller) : ClaimsIdentity
    {
        public Caller Caller => caller;

        public override ClaimsIdentity Clone() => new Carried(caller);
    }
}
