using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes with votes and fallbacks (docs/protocols/fallback.md).</summary>
internal static class OrderMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "rename-in-steps",
            "RENAME and MSETNX run key by key, although the cluster has a hub.",
            new Edit(
                "src/Toystore.Node/Routing/PathChooser.cs",
                "return command.IsAtomicAcrossSlots ||",
                "return IsPlanted && command.IsAtomicAcrossSlots ? CommandPath.AnyOwner : command.IsAtomicAcrossSlots ||"
            )
        )
        {
            From = (int)(Shape.FirstOrdered + Shape.FirstUsual),
        },
        new(
            "merging-writes-are-not-voted",
            "DEL, SADD and pushes run without a vote, although a majority is up.",
            new Edit(
                "src/Toystore.Node/Routing/CommandRouter.cs",
                "job.Order = Order; return null;",
                "job.Order = IsPlanted && job is { IsWrite: true, OnlySlot: not null } ? JobOrder.None : Order; return null;"
            )
        )
        {
            From = (int)(Shape.FirstOrderedBySlot + Shape.FirstUsual),
        },
        new(
            "mset-in-parts",
            "MSET and DEL run slot by slot, although the cluster orders all slots.",
            new Edit(
                "src/Toystore.Node/Routing/CommandRouter.cs",
                "if (KeyParts.MustSplit(job))",
                "if (KeyParts.MustSplit(job) || (IsPlanted && KeyParts.CanSplit(job) && job.OnlySlot is null))"
            )
        )
        {
            From = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual),
        },
        new(
            "mget-reads-once",
            "MGET and EXISTS answer with what their first pass has found.",
            new Edit(
                "src/Toystore.Node/Routing/SessionKeys.Reading.cs",
                "return await AreUnchangedAsync(seen) ?",
                "return IsPlanted || await AreUnchangedAsync(seen) ?"
            )
        )
        {
            From = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual),
        },
        new(
            "fallback-with-majority",
            "A job falls back as soon as its leader does not answer.",
            new Edit(
                "src/Toystore.Node/Requests/Owners/LeaderSearch.cs",
                "var choice = Leadership.Choose(_cluster, slot, _kind, stateOf);",
                "var choice = Leadership.Choose(_cluster, slot, _kind, stateOf); choice = choice with { IsFallback = choice.IsFallback || (IsPlanted && _kind == OperationKind.Merging && choice.Node != Leadership.UsualLeader(_cluster, slot)) };"
            ),
            new Edit(
                "src/Toystore.Node/Requests/Owners/LeaderSearch.cs",
                "return MayHaveMajority(slot) ? default",
                "return !IsPlanted && MayHaveMajority(slot) ? default"
            )
        )
        {
            From = (int)(Shape.FirstOrderedBySlot + Shape.FirstUsual),
        },
        new(
            "stale-read-after-timeout",
            "A read that has timed out is answered without a quorum, although its owners are only slow.",
            new Edit(
                "src/Toystore.Node/Requests/Owners/Reach.cs",
                "&& (!failure.IsTransient ||",
                "&& (IsPlanted || !failure.IsTransient ||"
            )
        )
        {
            From = (int)(Shape.FirstStalling + Shape.FirstUsual),
        },
        new(
            "delete-leaves-hidden-value",
            "DEL leaves a value that a concurrent delete hides from Redis clients.",
            new Edit(
                "src/Toystore.Commands/Keyspaces/Keyspace.cs",
                "|| this[key].HasHiddenValue",
                "|| (!IsPlanted && this[key].HasHiddenValue)"
            )
        )
        {
            From = (int)(Shape.FirstRacing + Shape.FirstUsual),
        },
    ];
}
