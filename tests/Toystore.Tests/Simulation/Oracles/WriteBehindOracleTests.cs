using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>What the oracles require of a cluster whose acknowledged writes reach the copies later.</summary>
public sealed class WriteBehindOracleTests
{
    private readonly Script _script = new()
    {
        WriteBehindMax = TimeSpan.FromMinutes(1),
        Collections = new CollectionPlan
        {
            Keys = [new(Set, KeyType.Set)],
            Mix = [],
            Clients = 1,
            Pause = TimeSpan.Zero,
            Timeout = TimeSpan.FromSeconds(1),
            CacheBytes = 0,
            HasSoundDisks = true,
            Packing = PackingLimits.Default,
        },
    };

    private static Key Set => "set";

    [Fact]
    public void A_bare_write_whose_last_write_wins_may_be_acknowledged_before_any_copy_has_it()
    {
        _script.Done(_script.Put(key: Script.Lww));
        _script.AssertFine();
    }

    [Fact]
    public void A_write_with_its_own_W_must_be_in_the_copies_when_it_is_acknowledged()
    {
        _script.Done(_script.Put(key: Script.Lww, w: 2));
        _script.AssertFound(FailureKind.LostWrite, nameof(DurableWhenTold));
    }

    [Fact]
    public void A_write_of_siblings_must_be_in_the_copies_when_it_is_acknowledged()
    {
        _script.Done(_script.Put());
        _script.AssertFound(FailureKind.LostWrite, nameof(DurableWhenTold));
    }

    [Fact]
    public void A_read_must_show_an_add_that_no_copy_has_yet()
    {
        Add();
        Run(new CommandOp(1, 0, Set, CommandKind.Read, "smembers"), Reply.Array.Empty);
        _script.AssertFound(FailureKind.Session, nameof(PagesTrue));
    }

    [Fact]
    public void A_read_must_not_show_a_member_whose_removal_no_copy_has_yet()
    {
        Add();
        Run(new CommandOp(1, 0, Set, CommandKind.Remove, "srem") { Field = "member" }, Reply.One);
        Run(new CommandOp(1, 0, Set, CommandKind.Read, "smembers"), Reply.Of([Reply.Of("member")]));
        _script.AssertFound(FailureKind.Resurrection, nameof(PagesTrue));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Only_a_fallback_that_reads_a_merged_key_may_show_what_the_log_has_removed(bool fallsBack, bool isMerged, bool isFine)
    {
        Add();
        Run(new CommandOp(1, 0, Set, CommandKind.Remove, "srem") { Field = "member" }, Reply.One);
        var actor = new ActorId(isMerged ? new NodeId(1) : default, 1);
        _script.Hold(0, Set, Container.Empty.Put(new Sibling(new Dot(actor, new HybridTime(1 << 16)), "head"u8.ToArray()), default));
        Run(new CommandOp(1, 0, Set, CommandKind.Read, "smembers") { MayHaveFallenBack = fallsBack }, Reply.Of([Reply.Of("member")]));
        Assert.Equal(isFine, _script.Violations.First is null);
    }

    private void Add()
    {
        var add = new CommandOp(1, 0, Set, CommandKind.Add, "sadd");
        add.Items.Add(new Item(Set, "member", "member"));
        Run(add, Reply.One);
    }

    private void Run(CommandOp command, Reply reply)
    {
        _script.History.Commands.Begin(command);
        _script.History.Commands.End(command, reply);
    }
}
