using Toystore.Commands;
using Toystore.Node.Publishing;

namespace Toystore.Server.Resp;

/// <summary>The subcommands of <c>CLIENT</c> for client-side caching.</summary>
internal sealed class TrackingCommands(Connections connections, Listeners listeners)
{
    /// <summary>Runs a request for one of these subcommands; returns null for any other.</summary>
    public async ValueTask<Reply?> TryRunAsync(RespSession session, RespRequest request) =>
        (request.Text(1).ToUpperInvariant(), request.Count) switch
        {
            ("TRACKING", >= 3) => await SwitchAsync(session, request),
            ("CACHING", 3) => Caching(session.Tracking?.Options, request),
            ("GETREDIR", 2) => Reply.Of(session.Tracking?.Options.Redirect ?? -1),
            ("TRACKINGINFO", 2) => Describe(session.Tracking),
            ("TRACKING" or "CACHING" or "GETREDIR" or "TRACKINGINFO", _) => Errors.Arity($"client|{request.Text(1)}"),
            _ => null,
        };

    // Tracking.NoteTaken has noted the answer already.
    private static Reply Caching(TrackingOptions? options, RespRequest request) =>
        options is null
            ? new Reply.Error("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
        : request.Is(2, "YES"u8)
            ? (options.OptsIn ? Reply.Ok : new Reply.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode."))
        : request.Is(2, "NO"u8)
            ? (options.OptsOut ? Reply.Ok : new Reply.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."))
        : Errors.Syntax;

    private static Reply.Map Describe(Tracking? tracking)
    {
        var options = tracking?.Options ?? new TrackingOptions { Redirect = -1 };
        (bool Holds, string Name)[] flags =
        [
            (true, tracking is null ? "off" : "on"),
            (options.IsBroadcast, "bcast"),
            (options.OptsIn, "optin"),
            (options.OptsOut, "optout"),
            (tracking?.Caches == true, "caching-yes"),
            (tracking?.Caches == false, "caching-no"),
            (options.HasNoLoop, "noloop"),
            (tracking?.IsRedirectBroken == true, "broken_redirect"),
        ];
        return ReplyMap.Of(
            ("flags", new Reply.Set([.. flags.Where(static flag => flag.Holds).Select(static flag => Reply.Of(flag.Name))])),
            ("redirect", Reply.Of(options.Redirect)),
            ("prefixes", Reply.Of(options.Prefixes.Select(static prefix => new Reply.Bulk(prefix))))
        );
    }

    private async ValueTask<Reply> SwitchAsync(RespSession session, RespRequest request)
    {
        var options = TrackingOptions.Read(request);
        var target = options.Redirect == 0 ? null : connections.All.FirstOrDefault(each => each.Id == options.Redirect);
        if (options.Redirect != 0 && (target is null || target.Caller.Name != session.Caller.Name))
        {
            return new Reply.Error("ERR The client ID you want redirect to does not exist");
        }

        if (request.Is(2, "OFF"u8))
        {
            connections.Tracker.End(session);
            return Reply.Ok;
        }

        options = request.Is(2, "ON"u8) ? options.After(session.Tracking?.Options) : throw new CommandException(Errors.Syntax);
        session.EnsureSubscriptions(listeners);
        target?.EnsureSubscriptions(listeners);
        await connections.Tracker.BeginAsync(session, options, target);
        return Reply.Ok;
    }
}
