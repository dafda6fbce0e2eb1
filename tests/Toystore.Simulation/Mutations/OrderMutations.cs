using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the order of commands, and in giving it up (docs/protocols/order.md and fallback.md).</summary>
internal static class OrderMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "mset-in-parts",
            "MSET and DEL run in parts, however few keys they have.",
            new Edit(
                "src/Toystore.Node/Clients/Pipeline.cs",
                "if (KeyParts.MustSplit(operation))",
                "if (KeyParts.MustSplit(operation) || (IsPlanted && operation.OnlySlot is null && KeyParts.CanSplit(operation)))"
            )
        )
        {
            From = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual),
        },
        new(
            "fallback-with-majority",
            "An operation falls back as soon as no leader answers.",
            new Edit(
                "src/Toystore.Node/Clients/Pipeline.cs",
                "replies is null && batch.Log.Finder.IsOutOfReach;",
                "replies is null && (IsPlanted || batch.Log.Finder.IsOutOfReach);"
            )
        )
        {
            From = (int)(Shape.FirstStalling + Shape.FirstUsual),
        },
        new(
            "stale-read-after-timeout",
            "A read that has timed out is answered without a quorum, although its owners are only slow.",
            new Edit("src/Toystore.Node/Quorum/Owners/Reach.cs", "&& (!failure.IsTransient ||", "&& (IsPlanted || !failure.IsTransient ||")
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
        new(
            "requests-pass-each-other",
            "A connection's gathered GETs and operations do not wait for each other.",
            new Edit(
                "src/Toystore.Node/Clients/ConnectionRuns.cs",
                "if (_way != request.Way || _isClosed)",
                "if ((_way != request.Way && !IsPlanted) || _isClosed)"
            )
        )
        {
            From = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual),
        },
    ];
}
