using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Checks the requests of a connection against the rights of its caller, and writes what the audit log wants of them.</summary>
internal static class RequestGuard
{
    private static readonly Reply Unlogged = new Reply.Error($"TRYAGAIN {NotAllowedException.UnloggedText}");

    /// <summary>True if a request is allowed, and nothing of it is to be logged. Changes nothing, and allocates nothing.</summary>
    public static bool Passes(this Caller caller, Command command, Words request) =>
        caller.Allows(command, request) && (caller.DataAudit is null || !HasLogged(caller, command, request));

    /// <summary>True if a request is allowed. Changes nothing, and allocates nothing.</summary>
    public static bool Allows(this Caller caller, Command command, Words request) =>
        caller.Permit is { } permit && (permit.IsUnrestricted || !DenialOf(permit, command, request).IsThere);

    /// <summary>Returns the error for a request that is not allowed, and logs that; null if it is allowed.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="command">The command.</param>
    /// <param name="request">The request.</param>
    /// <param name="isQueued">True if the request is of a transaction.</param>
    public static Reply? Refusal(this Caller caller, Command command, Words request, bool isQueued = false)
    {
        if (command.IsForStrangers)
        {
            return null;
        }

        if (caller.Permit is not { } permit)
        {
            command.Calls.Reject();
            return caller.Access.Starting().Delay is { } delay ? new Reply.Error($"LOADING {delay}") : Errors.Stranger;
        }

        if (permit.IsUnrestricted || DenialOf(permit, command, request) is not { IsThere: true } denial)
        {
            return null;
        }

        command.Calls.Reject();
        var right = command.Right.For(request);
        caller.LogRefusal(denial, right, request, isQueued);
        var error = denial.ToError(permit, right, request);
        return command.Name == "exec" ? new Reply.Error($"EXECABORT Transaction discarded because of: {error.Text}") : error;
    }

    /// <summary>Logs the use of keys by a request that is about to run. Returns an error if it must not, since a line is missing.</summary>
    public static Reply? LogUse(this Caller caller, Command command, Words request)
    {
        if (caller.DataAudit is null || command.IsForStrangers)
        {
            return null;
        }

        return caller.TryLogUse(command.Right.For(request), request, command.KeysOf(request), UsesUnnamed(command)) ? null : Unlogged;
    }

    private static Denial DenialOf(Permit permit, Command command, Words request)
    {
        var right = command.Right.For(request);
        return permit.Judge(right, request, command.KeysOf(request)) is { IsThere: true } denial ? denial
            : command.IsAlone ? permit.JudgeUnnamed(right, request)
            : default;
    }

    // Scripts and SORT may use any key, so the endpoint cannot tell whether one of them is logged.
    private static bool UsesUnnamed(Command command) => command.Store is { ReadsAnyKey: true } || command.IsScript;

    private static bool HasLogged(Caller caller, Command command, Words request)
    {
        var right = command.Right.For(request);
        var use = right.FirstUse(request);
        foreach (var index in command.KeysOf(request))
        {
            if (caller.DataAudit!.Covers(request.Word(index), use))
            {
                return true;
            }

            use = right.Others;
        }

        return UsesUnnamed(command);
    }
}
