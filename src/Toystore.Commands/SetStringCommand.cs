using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Commands;

/// <summary>
/// The command <c>SET key value [NX | XX] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]</c>. Without
/// NX, XX, GET and KEEPTTL, any owner can take the write. With one of them it depends on the current value, and goes to one owner.
/// </summary>
internal static class SetStringCommand
{
    private const int AttemptsMax = 5;

    /// <summary>True if a request has no options but an expiry, so that it does not depend on the current value.</summary>
    public static bool IsPlain(Words request) => request.Count == 3 || (request.Count == 5 && Expiry.IsWord(request, 3));

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<Reply> RunAsync(IKeys keys, Words request)
    {
        if (Parse(keys, request, out var wanted) is { } wrong)
        {
            return wrong;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var value = new Value(request.Take(2), null, wanted.ExpiresAt); // owners may receive the value long after the request is gone
        if (!wanted.DependsOnValue)
        {
            return await keys.SetAsync(key, value) ?? Reply.Ok;
        }

        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var (result, problem) = await keys.UpdateAsync(
                key,
                new Update.Swap(value) { KeepsExpiry = wanted.KeepsExpiry },
                wanted.Condition
            );
            if (problem == Errors.WrongType && !wanted.Gets)
            {
                return await ReplaceCollectionAsync(keys, key, value, wanted);
            }

            if (problem is not null)
            {
                return problem;
            }

            if (result is not null)
            {
                return !wanted.Gets ? Reply.Ok
                    : result.Value is { } before ? new Reply.Bulk(before.Bytes)
                    : Reply.Null.Instance;
            }

            if (!wanted.Gets || wanted.Condition is Precondition.Present)
            {
                return Reply.Null.Instance;
            }

            // A value exists, and GET returns it. If it has gone meanwhile, the new value can be set after all.
            var (there, unread) = await keys.GetForWriteAsync(key);
            if (unread is not null || there is not null)
            {
                return unread ?? new Reply.Bulk(there!.Value.Bytes);
            }
        }

        return Errors.Of(ErrorCause.Busy, "The value that is there has expired by the clock of one node, and not yet by that of another");
    }

    private static async ValueTask<Reply> ReplaceCollectionAsync(IKeys keys, Key key, Value value, Wanted wanted)
    {
        var (look, problem) = wanted.KeepsExpiry ? await keys.LookAsync(key) : default;
        return problem ?? await keys.SetAsync(key, value with { ExpiresAt = value.ExpiresAt ?? look.ExpiresAt }) ?? Reply.Ok;
    }

    private static Reply? Parse(IKeys keys, Words request, out Wanted wanted)
    {
        wanted = new Wanted();
        for (var index = 3; index < request.Count; index++)
        {
            if (request.Is(index, "NX"u8) && wanted.Condition is null or Precondition.Absent)
            {
                wanted = wanted with { Condition = new Precondition.Absent() };
            }
            else if (request.Is(index, "XX"u8) && wanted.Condition is null or Precondition.Present)
            {
                wanted = wanted with { Condition = new Precondition.Present() };
            }
            else if (request.Is(index, "GET"u8))
            {
                wanted = wanted with { Gets = true };
            }
            else if (request.Is(index, "KEEPTTL"u8) && wanted.Moment == 0)
            {
                wanted = wanted with { KeepsExpiry = true };
            }
            else if (
                !wanted.KeepsExpiry
                && index + 1 < request.Count
                && Expiry.IsWord(request, index)
                && (wanted.Moment == 0 || request.Is(index, request[wanted.Moment].Span))
            )
            {
                wanted = wanted with { Moment = index++ };
            }
            else
            {
                return Errors.Syntax;
            }
        }

        // The number of an expiry is read only when all words are valid.
        var problem = default(Reply);
        wanted =
            wanted.Moment == 0 ? wanted : wanted with { ExpiresAt = Expiry.Moment(request, wanted.Moment, keys.Now, "set", out problem) };
        return problem;
    }

    /// <summary>The options that follow the value.</summary>
    private readonly record struct Wanted(Precondition? Condition, bool Gets, bool KeepsExpiry, int Moment, DateTimeOffset? ExpiresAt)
    {
        public bool DependsOnValue => Condition is not null || Gets || KeepsExpiry;
    }
}
