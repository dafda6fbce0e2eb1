using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;

namespace Toystore.Node.Running;

/// <summary>
/// Turns the changes that commands have made in memory into effects, and gives each its dot. Safe to call from any thread.
/// </summary>
internal sealed class EffectPlanner(
    Term term,
    DotMint mint,
    CollectionCache collections,
    SlotFloors floors,
    CurrentCluster cluster,
    PackingLimits packing,
    NodeRandom random
)
{
    private readonly ActorId _actor = OutsideVersions.ActorOf(term);

    /// <summary>Plans the journal of a keyspace. Its collections count as written from now on.</summary>
    public PlannedEffects Plan(Keyspace keys)
    {
        var now = cluster.Now;
        var plan = new CommitPlan(collections, random, UnixTime.From(keys.Now), floors, now.Topology)
        {
            Limits = packing,
            View = now.View,
            IsAtomic = true,
        };
        plan.Add(keys);
        var wallTime = mint.Now;
        var effects = new List<Effect>(plan.Writes.Count);
        foreach (var planned in plan.Leftovers is { } removals ? plan.Writes.Concat(removals) : plan.Writes)
        {
            var write = planned.Write;
            var container = Put(Container.Empty, write, wallTime, out var dot);
            planned.Element?.Dot = dot;
            effects.Add(new Effect(planned.Key, container, IsNewElement: write.Kind == ValueKind.Element && write.Seen.IsEmpty));
        }

        return new PlannedEffects(effects, plan);
    }

    /// <summary>Returns a record after a write that replaces the versions it has seen.</summary>
    public Container Put(Container record, ClientWrite write, UnixTime now, out Dot dot)
    {
        // The clock ignores a reading that is far ahead, but a client's context may claim one for this very actor.
        var seen = write.Seen.Join(record.Context);
        var time = mint.MintAbove(seen, now).Time;
        dot = new Dot(_actor, time > seen[_actor] ? time : seen[_actor].Next);

        // A string's bytes are part of its request's frame, which memory must not keep.
        if (write is { Kind: ValueKind.Bytes, Value: { } value })
        {
            write = write with { Value = value with { Bytes = value.Bytes.ToArray() } };
        }

        return record.Put(CopyRules.SiblingOf(write, dot), write.Seen, write.Packed);
    }
}

/// <summary>The effects of some operations, and the plan with their changed keys, events and messages.</summary>
internal sealed record PlannedEffects(List<Effect> Effects, CommitPlan Plan);
