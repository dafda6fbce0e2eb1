using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the order of a connection (docs/protocols/order.md).</summary>
internal static class PipelineMutations
{
    private const string Runs = "src/Toystore.Node/Routing/ConnectionRuns.cs";
    private const string OtherTrack = "|| MeetsOtherTrack(request, track)";
    private const int BySlot = (int)(Shape.FirstOrderedBySlot + Shape.FirstUsual);
    private const int Wholly = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual);

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "job-passes-plain",
            "A job does not wait for its connection's plain requests for other keys.",
            new Edit(Runs, OtherTrack, "|| (!(IsPlanted && track != Tracks.Plain) && MeetsOtherTrack(request, track))")
        )
        {
            From = Wholly,
        },
        new(
            "plain-passes-job",
            "A plain request overtakes its connection's jobs for other keys of its slot.",
            new Edit(Runs, "~track | Tracks.Unordered;", "IsPlanted && track == Tracks.Plain ? Tracks.None : ~track | Tracks.Unordered;")
        )
        {
            From = BySlot,
        },
        new(
            "packed-read-asks-nobody",
            "An owner answers a read of a collection from its own copy alone.",
            new Edit("src/Toystore.Node/Requests/Plain/RequestBatch.Commands.cs", "MayAsk(needed,", "MayAsk(IsPlanted ? 1 : needed,")
        )
        {
            From = Wholly,
        },
        new(
            "chain-for-each-slot",
            "A connection's jobs for different slots overtake each other under order all.",
            new Edit(Runs, "client.OrdersAllSlots = _order", "client.OrdersAllSlots = !IsPlanted && _order")
        )
        {
            From = Wholly,
        },
    ];
}
