using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>The routes below <c>/v1/access/</c>: who asks, users and their rights, and the audit log.</summary>
internal sealed class AccessRoutes(IClusterAccess access, Caller caller)
{
    private const int BodyBytesMax = 256 * 1024;

    private static readonly Problem NoOrder = Problem.Invalid(
        "The body must be JSON like { \"changes\": [ { \"name\": \"shop\", \"rules\": [\"on\", \"~shop:*\", \"+%writer\"] } ] }; \"rules\": null removes the user."
    );

    private static readonly Problem NoRules = Problem.Invalid(
        "The body must be JSON like [\"on\", \"~shop:*\", \"+%writer\"]: all rules of the user."
    );

    public ValueTask Handle(HttpContext context, ReadOnlySpan<char> path)
    {
        var method = context.Request.Method;
        var reads = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        if (path.StartsWith("users/", StringComparison.Ordinal))
        {
            var name = Uri.UnescapeDataString(path[6..]);
            return HttpMethods.IsPut(method) ? ReplaceAsync(context, name)
                : HttpMethods.IsDelete(method) ? ChangeAsync(context, new UserOrder([new UserChange(name, null) { New = false }]))
                : Answer.Problem(context, Problem.MethodNotAllowed("PUT, DELETE"));
        }

        return path switch
        {
            "users" when HttpMethods.IsPost(method) => OrderAsync(context),
            "users" when !reads => Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST")),
            "me" or "may" or "audit" when !reads => Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD")),
            "users" => Answer.Report(context, access.UsersAsync(context.RequestAborted), HttpJson.Default.UsersReport),
            "me" => Answer.Json(context, Me(), HttpJson.Default.UserStatus),
            "may" => MayAsync(context),
            "audit" => AuditAsync(context),
            _ => Answer.Problem(context, Problem.NoSuchPath),
        };
    }

    private static async ValueTask<T?> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class => await RequestBody.ReadAsync(context, BodyBytesMax) is { } body ? RequestBody.Parse(body, type) : null;

    private static string? Unknown(IQueryCollection query, params string[] names) =>
        query.FirstOrDefault(each => !names.Contains(each.Key) || each.Value.Count > 1).Key is { } wrong
            ? $"The query parameter '{wrong}' is unknown or given twice; this request takes {string.Join(", ", names)}."
            : null;

    private UserStatus Me() =>
        caller.Identity != Identity.Trusted && caller.Access.Now.Section.Find(caller.Name) is { } user
            ? new UserStatus(user.Name, [.. user.Flags], [], [.. user.RightRules])
            : new UserStatus(caller.Name, ["on"], [], ["~*", "&*", "+@all"]);

    private async ValueTask OrderAsync(HttpContext context) =>
        await (
            await ReadAsync(context, HttpJson.Default.UserOrder) is { Changes: { } changes } order
            && (changes.Count > 0 || order.EndSessions)
            && changes.All(static change => change is { Name: not null } && change.Rules?.Contains(null!) != true)
                ? ChangeAsync(context, order)
                : Answer.Problem(context, NoOrder)
        );

    private async ValueTask ReplaceAsync(HttpContext context, string name) =>
        await (
            await ReadAsync(context, HttpJson.Default.StringArray) is { } rules && !rules.Contains(null!)
                ? ChangeAsync(context, new UserOrder([new UserChange(name, ["reset", .. rules])]))
                : Answer.Problem(context, NoRules)
        );

    // A change goes on if its client disconnects. One that is refused must not look like a success to a script that reads only the status.
    private async ValueTask ChangeAsync(HttpContext context, UserOrder order)
    {
        var report = await access.ChangeUsersAsync(order, CancellationToken.None);
        if (report.Done)
        {
            await Answer.Json(context, report, HttpJson.Default.UserChangeReport);
        }
        else if (report.Unknown)
        {
            await Answer.Problem(context, Problem.Unknown(report.Summary));
        }
        else
        {
            await Answer.Problem(context, Problem.UsersUnchanged(report.Summary));
        }
    }

    private async ValueTask MayAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var user = (string?)query["user"];
        var right = (string?)query["right"];
        var problem = Unknown(query, "user", "right", "key")
            ?? (user is null || right is null ? "The query must name a user and a right, as in ?user=shop&right=del&key=cart/1." : null);
        if (problem is null)
        {
            await Answer.Json(
                context,
                await access.MayAsync(user!, right!, query["key"], context.RequestAborted),
                HttpJson.Default.RightReport
            );
        }
        else
        {
            await Answer.Problem(context, Problem.Invalid(problem));
        }
    }

    private async ValueTask AuditAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var wanted = new AuditQuery();
        var last = NumberOf("last", int.MaxValue);
        var limit = NumberOf("limit", wanted.Limit);
        var problem = Unknown(query, "user", "last", "limit")
            ?? (last is null ? "last must be a whole number of seconds." : null)
            ?? (limit is not (> 0 and <= AuditQuery.LimitMax) ? $"limit must be a whole number from 1 to {AuditQuery.LimitMax}." : null);
        if (problem is not null)
        {
            await Answer.Problem(context, Problem.Invalid(problem));
            return;
        }

        wanted = wanted with { User = query["user"], Last = TimeSpan.FromSeconds(last!.Value), Limit = limit!.Value };
        await Answer.Json(context, await access.AuditAsync(wanted, context.RequestAborted), HttpJson.Default.AuditReport);

        int? NumberOf(string name, int usual) =>
            !query.ContainsKey(name) ? usual
            : int.TryParse(query[name], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : null;
    }
}
