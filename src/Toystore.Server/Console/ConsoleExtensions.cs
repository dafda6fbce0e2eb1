using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using MudBlazor;
using MudBlazor.Services;
using Toystore;
using Toystore.Server;
using Toystore.Server.Access;
using Toystore.Server.Console;
using Toystore.Server.Http;
using Toystore.Server.Resp;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Extension methods that add the web console to an application.</summary>
public static class ConsoleExtensions
{
    private const string Prefix = "/console";
    private const long MessageBytesMax = 4L * ValueText.BytesMax; // room for an edited value as hexadecimal digits

    /// <summary>Registers the services of the console. The console polls the cluster only while a page is open.</summary>
    public static IServiceCollection AddToystoreConsole(this IServiceCollection services)
    {
        // Routing and pages need these two, and only web hosts have them.
        services.TryAddSingleton(static _ => new DiagnosticListener("Microsoft.AspNetCore"));
        services.TryAddSingleton<IWebHostEnvironment>(static provider => new PageEnvironment(
            provider.GetRequiredService<IHostEnvironment>()
        ));
        services.AddRouting();
        services
            .AddRazorComponents()
            .AddInteractiveServerComponents()
            .AddHubOptions(static hub => hub.MaximumReceiveMessageSize = MessageBytesMax);
        services.AddMudServices(mud => mud.SnackbarConfiguration.PositionClass = Defaults.Classes.Position.BottomCenter);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ClusterFeed>();
        services.TryAddSingleton<KeyCountCache>();
        services.TryAddSingleton<QueueSurvey>();
        services.TryAddSingleton<LocalRedis>();
        services.TryAddScoped<Visitor>();
        return services;
    }

    /// <summary>
    /// Serves the console at <c>/console</c>. Everything that it shows comes from this node, nothing from other hosts. Requires
    /// <see cref="AddToystoreConsole"/>, and a node or another <see cref="IToystore"/> and <see cref="IClusterView"/>. Call it before
    /// <c>UseToystoreHttp</c>, which takes all paths. Visitors need a user or a token (<see cref="ToystoreAccessOptions"/>), and the
    /// application does not start without either, unless <see cref="HttpDoorOptions.TrustsClients"/> is set.
    /// </summary>
    public static IApplicationBuilder UseToystoreConsole(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        return app.UseToystoreConsole(app.ApplicationServices.GetService<HttpDoorOptions>() ?? new HttpDoorOptions());
    }

    /// <summary>
    /// Serves the console with options other than the application's. With <paramref name="isLazy"/>, the first visitor builds its routes,
    /// which shortens the start. That suits only an application without other routes, since all routes share one unguarded list.
    /// </summary>
    internal static IApplicationBuilder UseToystoreConsole(this IApplicationBuilder app, HttpDoorOptions options, bool isLazy = false)
    {
        var passage = new AccessPassage(app.UseAccess(options, nameof(UseToystoreConsole)), "console");
        var console = isLazy ? new Lazy<RequestDelegate>(() => Pages(app.ApplicationServices)) : new(Pages(app.ApplicationServices));
        return app.Use(next =>
            context =>
                context.Request.Path.StartsWithSegments(Prefix, out var rest) ? AdmitAsync(console, passage, context, rest) : next(context)
        );
    }

    // The console has a pipeline of its own, so that requests for keys do not pay for the routing of pages.
    private static RequestDelegate Pages(IServiceProvider services)
    {
        var pages = new ApplicationBuilder(services);
        pages.Use(ConsoleAssets.ServeAsync);
        pages.UseStatusCodePagesWithReExecute("/not-found", createScopeForStatusCodePages: true); // browsers show nothing useful for an empty response
        pages.UseRouting();
        pages.UseAntiforgery();
        pages.UseEndpoints(static endpoints => endpoints.MapRazorComponents<Document>().AddInteractiveServerRenderMode());
        return pages.Build();
    }

    private static async Task AdmitAsync(Lazy<RequestDelegate> console, AccessPassage passage, HttpContext context, PathString rest)
    {
        if (ForeignPage.Sent(context.Request)) // the connection that a page opens can do everything that the page can
        {
            await Answer.Problem(context, Problem.CrossSite);
            return;
        }

        var hasForm = passage.Access is { TrustsAll: false, Now.Section.IsEnforced: true };
        if (hasForm && LoginPage.IsSent(context.Request))
        {
            await LoginPage.TakeAsync(context, passage.Access, passage.OriginOf(context));
            return;
        }

        // No page can make a browser forget a Basic header, so a visitor who got in with one could never log out. A proxy that
        // authenticates its visitors may still add one.
        if (hasForm && HttpCredential.IsBasic(context.Request.Headers.Authorization.ToString()) && !FromHere.IsForwarded(context.Request))
        {
            context.Request.Headers.Authorization = default;
        }

        var (caller, problem) = await passage.IdentifyAsync(context);
        if (caller is null)
        {
            // The form cannot help a client that sends a wrong header.
            var showsForm =
                hasForm && problem!.Status == StatusCodes.Status401Unauthorized && context.Request.Headers.Authorization.Count == 0;
            if (showsForm)
            {
                await LoginPage.ShowAsync(context);
            }
            else
            {
                await AccessPassage.RefuseAsync(context, problem!);
            }
        }
        else if (caller.Permit?.May(GuardedCluster.Info) != true)
        {
            await LoginPage.ShowAsync(context, $"{caller.Name} lacks the right 'info', which the console needs.", isKnown: true);
        }
        else if (!rest.HasValue)
        {
            context.Response.Redirect(context.Request.PathBase + Prefix + "/");
        }
        else
        {
            Visitor.Carry(context, caller);
            await ServeAsync(console, context, rest);
        }
    }

    private static async Task ServeAsync(Lazy<RequestDelegate> console, HttpContext context, PathString rest)
    {
        await Task.Yield(); // rendering a page takes long, and this may be the thread that reads the bytes of all other connections
        var others = string.Join(' ', await OtherNodes.FindAsync(context));
        context.Request.PathBase += Prefix;
        context.Request.Path = rest;
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy =
            $"default-src 'self'; connect-src 'self' {others}; style-src 'self' 'unsafe-inline'; img-src 'self' data:; frame-ancestors 'none'; form-action 'self'; base-uri 'self'";
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        await console.Value(context);
    }
}
