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
    public void A_pop_may_run_shortly_after_its_node_has_died_and_be_stored_much_later(int secondsLater, bool isAccepted)
    {
        var script = new Script { Collections = OneList };
        var pop = new CommandOp(1, 0, Script.K, CommandKind.Pop, "lpop k");
        script.History.Commands.Begin(pop);
        script.History.Commands.End(pop, reply: null);

        var dot = new Dot(new ActorId(new NodeId(2), 7), HybridTime.At(UnixTime.From(script.Clock.AddSeconds(secondsLater))));
        var tombstone = new Sibling(dot, default, kind: ValueKind.Tombstone);
        var stored = new StoredVersion(
            Script.K,
            tombstone,
            HeldRecord.Nothing,
            script.History.Tick(),
            TimeSpan.FromMinutes(1),
            [],
            IsHint: false
        );
        Assert.Equal(isAccepted, pop.MayHaveWritten(stored));
    }
}
