using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for keys, whatever their values are.</summary>
internal static class KeyCommands
{
    private static readonly Reply Never = new Reply.Integer(-1);
    private static readonly Reply Nothing = new Reply.Integer(-2);

    public static IEnumerable<StoreCommand> All =>
        [
            Deletes("del"),
            Deletes("unlink").Announces("del"),
            ReadsEach("exists", CountAsync),
            ReadsEach("touch", CountAsync),
            ReadsAnywhere("type", 2, TypeAsync),
            ReadsAnywhere("ttl", 2, (keys, request) => LeftAsync(keys, request, left => (left + 500) / 1000)),
            ReadsAnywhere("pttl", 2, (keys, request) => LeftAsync(keys, request, left => left)),
            ReadsAnywhere("expiretime", 2, (keys, request) => ExpiryAsync(keys, request, moment => (moment + 500) / 1000)),
            ReadsAnywhere("pexpiretime", 2, (keys, request) => ExpiryAsync(keys, request, moment => moment)),
            Expires("expire", isSeconds: true, isFromNow: true),
            Expires("pexpire", isSeconds: false, isFromNow: true),
            Expires("expireat", isSeconds: true, isFromNow: false),
            Expires("pexpireat", isSeconds: false, isFromNow: false),
            WritesAnywhere("persist", 2, PersistAsync) with
            {
                IsAtomic = static _ => false,
            },
            Renames("rename", onlyIfAbsent: false),
            Renames("renamenx", onlyIfAbsent: true),
            WritesAnywhere("copy", -3, CopyAsync) with
            {
                MergesAlone = static request => Enumerable.Range(3, request.Count - 3).Any(word => request.Is(word, "REPLACE"u8)),
                FindTarget = static _ => 2,
                MayUseOtherDatabase = true,
                Events = EventRule.Named("copy_to"),
                MayGrow = true,
                KeyLast = 2,
            },
        ];

    private static StoreCommand Deletes(string name) => WritesPlainly(name, -2, DeleteAsync) with { KeyLast = -1, TreatsKeysApart = true };

    private static StoreCommand Renames(string name, bool onlyIfAbsent) =>
        WritesAnywhere(name, 3, (keys, request) => RenameAsync(keys, request, onlyIfAbsent)) with
        {
            Events = EventRule.Rename,
            IsAtomicAcrossSlots = true,
            KeyLast = 2,
        };

    // Without a condition, the expiry of a collection merges. That of a string turns out to be atomic when the command runs.
    private static StoreCommand Expires(string name, bool isSeconds, bool isFromNow) =>
        WritesAnywhere(name, -3, (keys, request) => ExpireAsync(keys, request, isSeconds, isFromNow)) with
        {
            Events = EventRule.Expiry,
            IsAtomic = static request => request.Count > 3,
        };

    private static async ValueTask<Reply> DeleteAsync(IKeys keys, Words request)
    {
        var named = new HashSet<Key>();
        for (var index = 1; index < request.Count; index++)
        {
            if (request.TryKey(index, out var key))
            {
                named.Add(key);
            }
        }

        var each = named.ToArray();
        var replies = await keys.EachAsync(each.Length, i => keys.DeleteAsync(each[i]));
        return Errors.OfSeveral(replies) ?? Sum(replies);
    }

    private static async ValueTask<Reply> CountAsync(IKeys keys, Words request) =>
        Sum(await keys.EachAsync(request.Count - 1, i => CountAsync(keys, request, i + 1)));

    private static async ValueTask<Reply> CountAsync(IKeys keys, Words request, int index)
    {
        var (look, problem) = request.TryKey(index, out var key) ? await keys.LookAsync(key) : default;
        return problem ?? Reply.Of(look.Type != KeyType.None);
    }

    private static Reply Sum(Reply[] replies) =>
        replies.FirstOrDefault(reply => reply is Reply.Error) ?? new Reply.Integer(replies.Sum(reply => ((Reply.Integer)reply).Value));

    private static async ValueTask<Reply> TypeAsync(IKeys keys, Words request)
    {
        var (look, problem) = request.TryKey(1, out var key) ? await keys.LookAsync(key) : default;
        return problem ?? new Reply.Simple(look.Type.Name());
    }

    private static ValueTask<Reply> LeftAsync(IKeys keys, Words request, Func<long, long> show) =>
        ExpiryAsync(keys, request, moment => show(Math.Max(0, moment - keys.Now.ToUnixTimeMilliseconds())));

    private static async ValueTask<Reply> ExpiryAsync(IKeys keys, Words request, Func<long, long> show)
    {
        var (look, problem) = request.TryKey(1, out var key) ? await keys.LookAsync(key) : default;
        return problem
            ?? (
                look.Type == KeyType.None ? Nothing
                : look.ExpiresAt is { } moment ? new Reply.Integer(show(moment.ToUnixTimeMilliseconds()))
                : Never
            );
    }

    private static async ValueTask<Reply> ExpireAsync(IKeys keys, Words request, bool isSeconds, bool isFromNow)
    {
        if (ReadRule(request, out var rule) is { } wrong)
        {
            return wrong;
        }

        if (!request.TryInteger(2, out var amount))
        {
            return Errors.NotAnInteger;
        }

        if (!Expiry.TryMoment(amount, isSeconds, isFromNow, keys.Now, out var moment))
        {
            return Errors.ExpireTime(request.Text(0));
        }

        return request.TryKey(1, out var key) ? await keys.ExpireAsync(key, new Update.Expire(moment) { Rule = rule }) : Reply.Zero;
    }

    private static Reply.Error? ReadRule(Words request, out ExpireRule rule)
    {
        rule = ExpireRule.Always;
        var nx = false;
        var xx = false;
        var gt = false;
        var lt = false;
        for (var index = 3; index < request.Count; index++)
        {
            var isNx = request.Is(index, "NX"u8);
            var isXx = request.Is(index, "XX"u8);
            var isGt = request.Is(index, "GT"u8);
            var isLt = request.Is(index, "LT"u8);
            if (!isNx && !isXx && !isGt && !isLt)
            {
                return new Reply.Error($"ERR Unsupported option {request.Text(index)}");
            }

            nx = nx || isNx;
            xx = xx || isXx;
            gt = gt || isGt;
            lt = lt || isLt;
        }

        if (nx && (xx || gt || lt))
        {
            return new Reply.Error("ERR NX and XX, GT or LT options at the same time are not compatible");
        }

        if (gt && lt)
        {
            return new Reply.Error("ERR GT and LT options at the same time are not compatible");
        }

        rule =
            nx ? ExpireRule.IfNever
            : gt ? ExpireRule.IfLater
            : lt && xx ? ExpireRule.IfEverAndSooner
            : lt ? ExpireRule.IfSooner
            : xx ? ExpireRule.IfEver
            : ExpireRule.Always;
        return null;
    }

    private static async ValueTask<Reply> PersistAsync(IKeys keys, Words request) =>
        request.TryKey(1, out var key) ? await keys.ExpireAsync(key, new Update.Expire(null)) : Reply.Zero;

    private static async ValueTask<Reply> RenameAsync(IKeys keys, Words request, bool onlyIfAbsent)
    {
        if (!request.TryKey(1, out var from) || !request.TryKey(2, out var to))
        {
            return request[1].Length == 0 ? Errors.NoSuchKey : Errors.BadKey;
        }

        if (from == to)
        {
            var (look, problem) = await keys.LookAsync(from);
            return problem
                ?? (
                    look.Type == KeyType.None ? Errors.NoSuchKey
                    : onlyIfAbsent ? Reply.Zero
                    : Reply.Ok
                );
        }

        var moved = await keys.CopyAsync(from, to, replaces: !onlyIfAbsent, moves: true);
        return moved is Reply.Error || onlyIfAbsent ? moved : Reply.Ok;
    }

    private static async ValueTask<Reply> CopyAsync(IKeys keys, Words request)
    {
        var replaces = false;
        var database = request.Database;
        for (var index = 3; index < request.Count; index++)
        {
            if (request.Is(index, "REPLACE"u8))
            {
                replaces = true;
            }
            else if (request.Is(index, "DB"u8) && index + 1 < request.Count)
            {
                database = request.DatabaseAt(++index);
            }
            else
            {
                return Errors.Syntax;
            }
        }

        if (!request.TryKey(1, out var from) || !Databases.TryCreateKey(database, request[2].ToArray(), out var to))
        {
            return Errors.BadKey;
        }

        if (from == to)
        {
            return DatabaseCommands.SameKey;
        }

        var copied = await keys.CopyAsync(from, to, replaces, moves: false);
        return copied == Errors.NoSuchKey ? Reply.Zero : copied;
    }
}
