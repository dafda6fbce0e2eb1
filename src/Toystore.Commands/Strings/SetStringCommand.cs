using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Commands;

/// <summary>
/// The command <c>SET</c>. If it has no option but an expiry, it also works without the leader. With others (<see cref="SetOptions"/>)
/// it depends on the current value, and needs the leader.
/// </summary>
internal static class SetStringCommand
{
    private const int AttemptsMax = 5;

    /// <summary>True if a request has no options but an expiry, so that it does not depend on the current value.</summary>
    public static bool IsPlain(Words request) => request.Count == 3 || (request.Count == 5 && Expiry.IsWord(request, 3));

    /// <summary>True if a request may have a <see cref="ValueCondition"/>, so that it can only run on a leader's keyspace.</summary>
    public static bool Compares(Words request)
    {
        for (var index = 3; index < request.Count; index++)
        {
            if (ValueCondition.At(request, index) is not null)
            {
                return true;
            }
        }

        return false;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<Reply> RunAsync(IKeys keys, Words request)
    {
        if (SetOptions.Read(request, 3, keys.Now, out var wanted) is { } wrong)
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

        if (wanted.Comparison is { } comparison)
        {
            var (present, unread) = await keys.GetForWriteAsync(key);
            if (unread is not null || !comparison.HoldsFor(present))
            {
                return unread ?? Reply.OrNull(wanted.Gets ? present?.Bytes : null);
            }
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
                return wanted.Gets ? Reply.OrNull(result.Value?.Bytes) : Reply.Ok;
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

        return Errors.Of(ErrorCause.Busy, "The current value has expired by the clock of one node, but not yet by that of another");
    }

    private static async ValueTask<Reply> ReplaceCollectionAsync(IKeys keys, Key key, Value value, SetOptions wanted)
    {
        var (look, problem) = wanted.KeepsExpiry ? await keys.LookAsync(key) : default;
        return problem ?? await keys.SetAsync(key, value with { ExpiresAt = value.ExpiresAt ?? look.ExpiresAt }) ?? Reply.Ok;
    }
}
