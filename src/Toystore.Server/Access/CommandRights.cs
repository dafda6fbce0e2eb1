using Toystore.Commands;
using Toystore.Core.Access;

namespace Toystore.Server.Access;

/// <summary>Authorizes and audits a caller's Redis commands, over any protocol.</summary>
internal static class CommandRights
{
    /// <summary>Returns the user whose rights apply inside a caller's scripts; null if they are unrestricted.</summary>
    public static string? UserOfScripts(this Caller caller) => caller.Permit is { IsUnrestricted: true } ? null : caller.Name;

    /// <summary>Returns why a command about keys is refused; <c>default</c> if it is allowed.</summary>
    public static Denial DenialOf(this Permit permit, Words request)
    {
        var right = RightOf(request);
        var denial = permit.Judge(right, request, request.Command!.KeysOf(request));
        return denial.IsThere ? denial : permit.JudgeUnnamed(right, request);
    }

    /// <summary>Checks that the caller may run all of the given key commands, and logs the refusal or the access.</summary>
    /// <exception cref="NotAllowedException">A command is not allowed, or the audit log is strict and full.</exception>
    public static void RequireCommands(this Caller caller, IReadOnlyList<Words> requests, bool isTransaction)
    {
        if (caller.IsUnchecked)
        {
            return;
        }

        var permit = caller.Permit ?? throw new NotAllowedException(caller.Gone);
        if (isTransaction)
        {
            caller.Require(Rights.Of("multi"));
            caller.Require(Rights.Of("exec"));
        }

        foreach (var request in requests)
        {
            if (permit.DenialOf(request) is { IsThere: true } denial)
            {
                var right = RightOf(request);
                caller.LogRefusal(denial, right, request, isTransaction);
                var reason = denial.ToError(permit, right, request).Detail.TrimEnd('.');
                var word = denial.IsOfWord ? request.Word(denial.Word) : default;
                throw new NotAllowedException(
                    denial switch
                    {
                        { IsOfWord: true, Kind: DenialKind.Key } =>
                            $"{reason}: {Printable.Of(word)}. {caller.RemedyForKey(word, request.Command!.IsWrite)}",
                        { IsOfWord: true, Kind: DenialKind.Channel } => $"{reason}: {Printable.Of(word)}. {caller.RemedyForChannel(word)}",
                        _ => $"{reason}. An admin can allow this use of '{right}' with `toystore user set {caller.Name}`.",
                    }
                );
            }
        }

        foreach (var request in requests)
        {
            var command = request.Command!;
            if (!caller.TryLogUse(RightOf(request), request, command.KeysOf(request), command.IsScript || command.ReadsAnyKey))
            {
                throw NotAllowedException.Unlogged();
            }
        }
    }

    /// <summary>Logs that a request is refused. <paramref name="isQueued"/>: true if it is part of a transaction.</summary>
    public static void LogRefusal(this Caller caller, Denial denial, Right right, Words request, bool isQueued)
    {
        var entry = denial.IsOfWord ? caller.Entry(right, "refused", request.Word(denial.Word)) : caller.Entry(right.Name, "refused");
        caller.Access.Refuse(entry, denial.Reason, entry.Key ?? right.Name, isQueued ? "multi" : "toplevel");
    }

    /// <summary>
    /// Logs the use of keys by a request that is about to run. Returns false if it must be refused because a line was dropped.
    /// </summary>
    public static bool TryLogUse(this Caller caller, Right right, Words request, KeyPlaces keys, bool usesUnnamedKeys)
    {
        if (caller.DataAudit is not { } audit)
        {
            return true;
        }

        var use = right.FirstUse(request);
        var isKept = !usesUnnamedKeys || caller.Log(caller.Entry(right.Name, "allowed"));
        foreach (var index in keys)
        {
            isKept &= !audit.Covers(request.Word(index), use) || caller.Log(caller.Entry(right, "allowed", request.Word(index)));
            use = right.Others;
        }

        return isKept;
    }

    private static Right RightOf(Words request) => Rights.Of(request.Command!.Name).For(request);
}
