using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>A write must not take half effect: a read shows either the old value or its replacement.</summary>
public sealed class VanishedValueTests
{
    private readonly Script _script = new();

    [Fact]
    public void A_value_that_vanishes_with_its_replacement_is_a_violation()
    {
        var seen = _script.Write(_script.Put(), 0, 1);
        Forget(Replace(seen));
        _script.Read(3, 0, 1, 2);
        _script.AssertFound(FailureKind.Causality, nameof(CausalModel));
    }

    [Fact]
    public void A_value_that_vanishes_with_a_chain_of_replacements_is_a_violation()
    {
        var seen = _script.Write(_script.Put(), 0, 1);
        var second = _script.Put(seen, client: 2);
        _script.Mint(second, 0);
        _script.Copy(0, 1);
        Forget(Replace(_script.Done(second)));
        _script.Read(3, 0, 1, 2);
        _script.AssertFound(FailureKind.Causality, nameof(CausalModel));
    }

    [Fact]
    public void A_read_may_show_a_possible_replacement_instead_of_the_value()
    {
        Replace(_script.Write(_script.Put(), 0, 1));
        _script.Read(3, 0, 1);
        _script.AssertFine();
    }

    [Fact]
    public void A_delete_with_an_unknown_outcome_excuses_a_missing_value()
    {
        var seen = _script.Write(_script.Put(), 0, 1);
        var delete = _script.Delete(seen, client: 2);
        _script.Mint(delete, 0);
        _script.Unknown(delete);
        Forget(delete);
        _script.Read(3, 0, 1, 2);
        _script.AssertFine();
    }

    [Fact]
    public void Disks_that_lost_the_replacement_excuse_a_missing_value()
    {
        var seen = _script.Write(_script.Put(), 0, 1);
        var write = Replace(seen);
        _script.RollBack(0);
        _script.RollBack(1);
        Forget(write);
        _script.Read(3, 0, 1, 2);
        _script.AssertFine();
    }

    [Fact]
    public void The_context_of_a_write_may_remove_a_replaced_value_at_an_owner_that_has_missed_that_write()
    {
        _script.Write(_script.Put(WriteBesideReplacement(node: 1), client: 2), 0, 1);
        Assert.Equal(["v5"], _script.Read(3, 0)!.Shown);
        Assert.Equal(["v3", "v5"], _script.Read(3, 0, 2)!.Shown.Order());
        _script.AssertFine();
    }

    [Fact]
    public void The_context_of_a_write_is_no_excuse_for_a_read_that_must_know_that_write()
    {
        Replace(_script.Write(_script.Put(), 1, 0, 2));
        var answer = _script.Write(_script.Put(client: 2), 1, 2);
        _script.Write(_script.Put(answer, client: 2), 1, 2);
        _script.AssertFine();
        _script.Read(3, 1, 2);
        _script.AssertFound(FailureKind.Causality, nameof(CausalModel));
    }

    [Fact]
    public void The_context_of_a_write_is_no_excuse_for_a_value_that_was_replaced_later()
    {
        var seen = _script.Write(_script.Put(), 1, 0, 2);
        var answer = _script.Write(_script.Put(client: 2), 1, 2);
        _script.Write(_script.Put(seen), 2, 1);
        _script.Write(_script.Put(answer, client: 2), 0, 1);
        _script.AssertFine();
        _script.Read(3, 0);
        _script.AssertFound(FailureKind.Causality, nameof(CausalModel));
    }

    [Fact]
    public void The_context_of_a_write_is_no_excuse_for_a_value_of_another_actor()
    {
        var write = _script.Put(WriteBesideReplacement(node: 2), client: 2);
        _script.Mint(write, 0, over: _script.Held(0, Script.K).Context);
        _script.Unknown(write);
        _script.AssertFine();
        _script.Read(3, 0);
        _script.AssertFound(FailureKind.Causality, nameof(CausalModel));
    }

    // All owners get v1, and then node 1's v2 in its place. Node 0 misses v3, which replaces v2, and v4, which is written beside v3 through
    // the given node. Returns the context of the answer to v4.
    private SeenContext WriteBesideReplacement(int node)
    {
        var other = node == 1 ? 2 : 1;
        var first = _script.Write(_script.Put(), 0, 1, 2);
        var second = _script.Write(_script.Put(first), 1, 0, 2);
        _script.Write(_script.Put(second), other, node);
        return _script.Write(_script.Put(client: 2), node, other);
    }

    private WriteOp Replace(SeenContext seen)
    {
        var write = _script.Put(seen, client: 2);
        _script.Mint(write, 0);
        _script.Unknown(write);
        return write;
    }

    // Removes a write from all owners, but keeps the context with which it replaced other values.
    private void Forget(WriteOp write)
    {
        for (var node = 0; node < 3; node++)
        {
            _script.Hold(node, Script.K, Container.Absent(write.Dots[0].Time));
        }
    }
}
