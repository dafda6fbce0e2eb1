using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>The commands that the oracles of collections accept as the writer of a version.</summary>
public sealed class ItemOracleTests
{
    private static readonly CollectionPlan OneList = new()
    {
        Keys = [new(Script.K, KeyType.List)],
        Mix = [],
        Clients = 1,
        Pause = TimeSpan.Zero,
        Timeout = TimeSpan.FromSeconds(1),
        CacheBytes = 0,
        HasSoundDisks = true,
        Packing = PackingLimits.Default,
    };

    [Theory]
    [InlineData(1, true)]
    [InlineData(10, false)]
    public void A_pop_may_run_shortly_after_its_node_has_died_and_be_recovered_much_later(int secondsLater, bool isAccepted)
    {
        var script = new Script { Collections = OneList };
        var pop = new CommandOp(1, 0, Script.K, CommandKind.Pop, "lpop k");
        script.History.Commands.Begin(pop);
        script.History.Commands.End(pop, reply: null);

        var dot = new Dot(new ActorId(new NodeId(2), 7), HybridTime.At(UnixTime.From(script.Clock.AddSeconds(secondsLater))));
        var tombstone = new Sibling(dot, default, kind: ValueKind.Tombstone);
        var recovered = new StoredVersion(
            Script.K,
            tombstone,
            HeldRecord.Nothing,
            script.History.Tick(),
            TimeSpan.FromMinutes(1),
            [],
            IsHint: false
        );
        Assert.Equal(isAccepted, pop.MayHaveWritten(recovered));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 3)]
    public void An_owner_with_one_key_of_a_stand_ins_transaction_does_not_count_as_having_the_other(int withBoth, int holders)
    {
        Key[] keys = ["{k}first", "{k}second"];
        var script = new Script
        {
            Collections = OneList with { Keys = [.. keys.Select(static key => new SharedCollection(key, KeyType.List))] },
        };
        var transaction = new CommandOp(1, 0, keys[0], CommandKind.AddTogether, "exec");
        transaction.Items.AddRange(keys.Select(static key => new Item(key, "item", "item")));
        script.History.Commands.Begin(transaction);

        // Each key is stored in a batch of its own, with two versions.
        var dots = 0UL;
        foreach (var (item, owners) in transaction.Items.Zip([script.Nodes, withBoth]))
        {
            var record = Container.Empty.Put(NextVersion(), default).Put(NextVersion(), default);
            for (var node = 0; node < owners; node++)
            {
                script.Hold(node, item.Key, record);
            }

            item.Versions.Add(script.History.Commands.VersionsOf(item.Key)[0]);
        }

        script.History.Commands.End(transaction, Reply.One);
        Assert.Equal(holders, transaction.Holders);

        Sibling NextVersion()
        {
            dots++;
            return new Sibling(new Dot(new ActorId(new NodeId(1), dots), new HybridTime(dots << 16)), "value"u8.ToArray());
        }
    }
}
