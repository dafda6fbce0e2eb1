using Toystore.Core;
using Toystore.Core.Access;

namespace Toystore.Commands;

/// <summary>Checks the requests of clients and scripts against a user's rights: as Redis does, and databases as Valkey does.</summary>
internal static class RequestRights
{
    private static readonly Right Set = Rights.Of("set");
    private static readonly Right DeleteIf = Rights.Of("delex");
    private static readonly Right BitField = Rights.Of("bitfield");
    private static readonly Right Select = Rights.Of("select");
    private static readonly Right Move = Rights.Of("move");
    private static readonly Right Copy = Rights.Of("copy");
    private static readonly Right FlushAll = Rights.Of("flushall");

    /// <summary>
    /// Returns why a request is refused; <c>default</c> if it is allowed. Of several selectors that refuse it, the one counts that got
    /// farthest. Allocates nothing.
    /// </summary>
    /// <param name="permit">The rights of the user.</param>
    /// <param name="right">The right of the request's command, or of its subcommand (<see cref="For"/>).</param>
    /// <param name="request">The request, with a valid number of words.</param>
    /// <param name="keys">The places of its keys.</param>
    public static Denial Judge(this Permit permit, Right right, Words request, KeyPlaces keys)
    {
        var denial = default(Denial);
        foreach (var grant in permit.Grants)
        {
            var its = Judge(grant, right, request, keys);
            if (!its.IsThere)
            {
                return default;
            }

            if (its.Kind > denial.Kind || (its.Kind == denial.Kind && its.Word > denial.Word))
            {
                denial = its;
            }
        }

        return denial;
    }

    /// <summary>Returns why a request is refused that uses keys which it does not name; <c>default</c> if it is allowed.</summary>
    public static Denial JudgeUnnamed(this Permit permit, Right right, Words request)
    {
        if (right.Name is "flushall" or "flushdb")
        {
            var isAllowed = right == FlushAll ? permit.MayAll(right, KeyUse.Write) : permit.MayAll(right, KeyUse.Write, request.Database);
            return isAllowed ? default : new Denial(DenialKind.AllKeys, 0);
        }

        for (var index = 2; right.Name is "sort" or "sort_ro" && index + 1 < request.Count; index++)
        {
            if ((request.Is(index, "BY"u8) || request.Is(index, "GET"u8)) && request.Word(index + 1).Contains((byte)'*'))
            {
                return permit.MayAll(right, KeyUse.Read, request.Database) ? default : new Denial(DenialKind.Pattern, index);
            }
        }

        return default;
    }

    /// <summary>Returns the right of a request for this command: that of its subcommand, if it has one.</summary>
    public static Right For(this Right command, Words request) =>
        command.Subcommands.Length > 0 && request.Count > 1 ? command.Of(request.Word(1)) : command;

    /// <summary>Returns the use that a request makes of its first key.</summary>
    public static KeyUse FirstUse(this Right right, Words request) =>
        right == Set ? (HasWord(request, 3, "GET"u8) || SetStringCommand.Compares(request) ? KeyUse.Both : KeyUse.Write)
        : right == DeleteIf && ValueCondition.At(request, 2) is not null ? KeyUse.Both
        : right == BitField && !HasWord(request, 2, "SET"u8) && !HasWord(request, 2, "INCRBY"u8) ? KeyUse.Read
        : right.First;

    private static Denial Judge(Grant grant, Right right, Words request, KeyPlaces keys)
    {
        if (!grant.Has(right) && !(request.Count > 1 && grant.HasWith(right, request.Word(1))))
        {
            return new Denial(DenialKind.Command, 0);
        }

        var target = TargetOf(right, request);
        if (target is { } named && !grant.Allowed.Has(named.Database))
        {
            return new Denial(DenialKind.Database, named.Word);
        }

        if ((right.UsesDatabase && !grant.Allowed.Has(request.Database)) || (right == FlushAll && !grant.Allowed.IsAll))
        {
            return new Denial(DenialKind.Database, 0);
        }

        var use = right.FirstUse(request);
        foreach (var index in keys)
        {
            if (!grant.Allowed.Has(request.Database))
            {
                return new Denial(DenialKind.Database, 0);
            }

            var name = request.Word(index);
            if (!HasKey(grant, request.Database, name, use) || (target is { } other && !HasKey(grant, other.Database, name, use)))
            {
                return new Denial(DenialKind.Key, index);
            }

            use = right.Others;
        }

        var end = right.Channels switch
        {
            ChannelUse.None => 0,
            ChannelUse.Publish => 2,
            _ => request.Count,
        };
        for (var index = 1; index < end; index++)
        {
            if (!grant.HasChannel(request.Word(index), right.Channels == ChannelUse.ListenToPatterns))
            {
                return new Denial(DenialKind.Channel, index);
            }
        }

        return default;
    }

    // In database 0, a name that begins with a reserved prefix is a key of another database. Using it amounts to a SELECT.
    private static bool HasKey(Grant grant, int database, ReadOnlySpan<byte> name, KeyUse use) =>
        database == 0 && Databases.Of(name) != 0 ? grant.Has(Select) && grant.HasKey(name, use) : grant.HasName(name, use);

    // Returns the database that a request names; null if it names none. An invalid number is left to the command, which refuses it.
    private static (int Database, int Word)? TargetOf(Right right, Words request)
    {
        var word =
            right == Select ? 1
            : right == Move ? 2
            : 0;
        for (var index = 3; right == Copy && index + 1 < request.Count; index++)
        {
            if (request.Is(index, "DB"u8))
            {
                word = index + 1; // the last one counts
            }
        }

        return word > 0 && request.TryInteger(word, out var number) && number is >= 0 and < Databases.Count ? ((int)number, word) : null;
    }

    private static bool HasWord(Words request, int first, ReadOnlySpan<byte> word)
    {
        for (var index = first; index < request.Count; index++)
        {
            if (request.Is(index, word))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>The reason why a request is refused.</summary>
/// <param name="Kind">The kind of right that is missing.</param>
/// <param name="Word">The index of the database, key, channel or option that is not allowed; 0 if the request does not name it.</param>
internal readonly record struct Denial(DenialKind Kind, int Word)
{
    /// <summary>The beginning of the error for a script.</summary>
    public const string InScript = "ERR ACL failure in script:";

    /// <summary>True unless the request is allowed.</summary>
    public bool IsThere => Kind != DenialKind.None;

    /// <summary>True if a database, a key or a channel is not allowed, which is at <see cref="Word"/>.</summary>
    public bool IsOfWord => Word > 0 && Kind is DenialKind.Database or DenialKind.Key or DenialKind.Channel;

    /// <summary>The kind of right that is missing, in the words of <c>ACL LOG</c>.</summary>
    public string Reason =>
        Kind switch
        {
            DenialKind.Database => "database",
            DenialKind.Key => "key",
            DenialKind.Channel => "channel",
            _ => "command",
        };

    /// <summary>Returns the error for a client.</summary>
    public Reply.Error ToError(Permit permit, Right right, Words request) => ToError("NOPERM", permit, right, request);

    /// <summary>Returns the error for a script.</summary>
    public Reply.Error ToScriptError(Permit permit, Right right, Words request) => ToError(InScript, permit, right, request);

    private Reply.Error ToError(string start, Permit permit, Right right, Words request) =>
        new(
            Kind switch
            {
                DenialKind.Command => $"{start} User {permit.UserName} has no permissions to run the '{right}' command",
                DenialKind.Database => $"{start} No permissions to access database",
                DenialKind.Key => $"{start} No permissions to access a key",
                DenialKind.Channel => $"{start} No permissions to access a channel",
                DenialKind.Pattern =>
                    $"ERR {request.Text(Word).ToUpperInvariant()} option of SORT denied due to insufficient ACL permissions.",
                _ => $"{start} User {permit.UserName} has no permissions to write all keys, as the '{right}' command does",
            }
        );
}

/// <summary>A command that a script has called, and that its user may not run.</summary>
/// <param name="Right">The right of the command.</param>
/// <param name="Reason">See <see cref="Denial.Reason"/>.</param>
/// <param name="Name">The key or channel that is not allowed; null if the command is not.</param>
internal sealed record ScriptRefusal(Right Right, string Reason, byte[]? Name);

/// <summary>The kinds of rights that a request may lack, in the order in which they are checked.</summary>
internal enum DenialKind
{
    /// <summary>None: the request is allowed.</summary>
    None,

    /// <summary>The command.</summary>
    Command,

    /// <summary>A database.</summary>
    Database,

    /// <summary>A key.</summary>
    Key,

    /// <summary>A channel.</summary>
    Channel,

    /// <summary>Reading all keys, for a pattern of <c>SORT</c>.</summary>
    Pattern,

    /// <summary>Writing all keys.</summary>
    AllKeys,
}
