using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <content>Reads of single keys.</content>
internal sealed partial class SessionKeys
{
    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(Value? Value, Reply? Problem)> GetAsync(Key key, bool hasRoom = false)
    {
        var outcome = await store.GetAsync(key, OptionsToRead(hasRoom));
        CountLookup(outcome);
        return ValueOf(outcome);
    }

    /// <inheritdoc/>
    public async ValueTask<(KeyLook Look, Reply? Problem)> LookAsync(Key key)
    {
        var outcome = await store.GetAsync(key, OptionsToRead(hasRoom: false));
        CountLookup(outcome);
        if (outcome is not ReadOutcome.Invalid { IsCollection: true })
        {
            var (value, problem) = ValueOf(outcome);
            return (KeyLook.Of(value), problem);
        }

        var reply = await RunPartAsync(Words.Of(NodeCommands.Look, key));
        return NodeCommands.LookOf(reply) is { } look ? (look, null) : (default, reply);
    }

    private static (Value? Value, Reply? Problem) ValueOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => (found.Values[^1], null),
            ReadOutcome.NotFound => (null, null),
            _ => (null, Errors.Of(outcome)),
        };

    private static bool Exists(ReadOutcome outcome) => outcome is ReadOutcome.Found or ReadOutcome.Invalid { IsCollection: true };

    private ReadOptions OptionsToRead(bool hasRoom) =>
        client.R is null && !hasRoom ? RedisRead : RedisRead with { R = client.R, HasRoom = hasRoom };

    private void CountLookup(ReadOutcome outcome)
    {
        if (outcome is ReadOutcome.NotFound || Exists(outcome))
        {
            client.CountLookup(Exists(outcome));
        }
    }
}
