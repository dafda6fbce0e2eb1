using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <content>
/// Commands with local keys, which no leader runs (regions.md, rules 5, 6 and 8). Most are plain requests, and never come here. Of the
/// others, this node runs those that <see cref="Operation.SuitsLocalKeys"/>, as steps that keep their place among the client's operations.
/// </content>
internal sealed partial class CommandRouter
{
    /// <summary>True if a key has a local prefix.</summary>
    public bool IsLocal(Key key) => current.Now.IsLocal(key.Span);

    /// <summary>Says whether a request names any local key, and whether it names any global one beside it.</summary>
    public (bool HasLocal, bool IsMixed) KindsOfKeys(StoreCommand command, Words request)
    {
        var cluster = current.Now;
        if (!cluster.Topology.Regions.HasLocalKeys)
        {
            return default;
        }

        var local = 0;
        var all = 0;
        foreach (var word in command.KeysOf(request))
        {
            local += cluster.IsLocal(request.Word(word)) ? 1 : 0;
            all++;
        }

        return (local > 0, local > 0 && local < all);
    }

    private bool AreAllLocal(ReadOnlySpan<Key> keys) => !keys.IsEmpty && IsLocal(keys[0]) && keys.ToArray().All(IsLocal);

    private ValueTask<Reply> RouteWithLocalKeysAsync(Operation operation, string prefix)
    {
        if (!operation.SuitsLocalKeys)
        {
            return new(Errors.LocalKey(prefix));
        }

        operation.Footprint?.Clear();
        return pipeline.RunInStepsAsync(operation, () => RunWithLocalKeysAsync(operation));
    }

    // The global keys stay one operation, so that they keep their guarantees.
    private async ValueTask<Reply> RunWithLocalKeysAsync(Operation operation)
    {
        var request = operation.Commands[0];
        var command = Operation.CommandOf(operation.Commands[0]);
        if (operation.Keys.Length > 1 && !AreAllLocal(operation.Keys))
        {
            return await KeyParts.RunAsync(operation, new Steps(operation, RouteAsync, counters), groupOf: key => IsLocal(key) ? 1u : 0u);
        }

        var client = new ClientState { R = operation.Client?.R, W = operation.Client?.W };
        var keys = new SessionKeys(client, router, FindSelf, (int)limits.ValueBytesMax, time);
        if (command.RunAnywhereAsync is { } run)
        {
            var reply = await run(keys, request);
            return reply is Reply.Long many ? await many.Others.WholeAsync(many.First) : reply;
        }

        var (value, problem) = await keys.GetAsync(operation.Keys[0]);
        var keyspace = new Keyspace(keys.Now, random, new KeyspaceLimits(keys.ValueBytesMax, 0));
        keyspace.Open(new OpenKey(operation.Keys[0], new KeyContent(value)));
        return problem ?? keyspace.Run(request);
    }

    private CommandRouter FindSelf(bool writes, out Reply? problem)
    {
        problem = null;
        return this;
    }
}
