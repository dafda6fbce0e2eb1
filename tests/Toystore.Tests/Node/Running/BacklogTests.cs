using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Running;

namespace Toystore.Tests.Node.Running;

/// <summary>How the effects of a slot add up to its records.</summary>
public sealed class BacklogTests
{
    private static readonly Key Element = "element";
    private static readonly Container Logged = Write(Container.Empty, node: 0, time: 1, ValueKind.Element);
    private static readonly Container Outside = Write(Container.Empty, node: 1, time: 2, ValueKind.Element);

    [Fact]
    public void Concurrent_versions_of_a_record_are_all_kept()
    {
        var records = Seal(new Effect(Element, Logged), new Effect(Element, Outside));

        Assert.Equal(2, Assert.Single(records).Siblings.Length);
    }

    [Fact]
    public void An_element_that_comes_and_goes_gets_no_record() =>
        Assert.Empty(Seal(new Effect(Element, Logged, IsNewElement: true), new Effect(Element, Removal(Logged))));

    [Fact]
    public void It_gets_a_tombstone_if_a_copy_may_have_a_version_from_outside_the_log()
    {
        var records = Seal(
            new Effect(Element, Logged, IsNewElement: true),
            new Effect(Element, Outside),
            new Effect(Element, Removal(Logged.Merge(Outside)))
        );

        Assert.True(Assert.Single(records).IsTombstone);
    }

    private static Container Removal(Container record) => Write(record, node: 0, time: 3, ValueKind.Tombstone);

    private static Container Write(Container record, ulong node, ulong time, ValueKind kind) =>
        record.Put(new Sibling(new Dot(new ActorId(new NodeId(node), 1), new HybridTime(time)), default, kind: kind), record.Context);

    private static IEnumerable<Container> Seal(params Effect[] effects)
    {
        var backlog = new Backlog();
        var slot = Slot.Of(Element);
        Array.ForEach(effects, effect => backlog.Add(slot, effect, index: 1));
        backlog.Seal(backlog.IfDirty(slot)!, number: 1);
        return RecordPart.ReadRecords(Assert.Single(backlog.Sealed).Part.Bytes)!.Select(static record => record.Container);
    }
}
