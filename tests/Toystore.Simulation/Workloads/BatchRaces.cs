using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Staged races of shared batches (docs/protocols/rounds.md). Each takes new slots with the same leader and owners, because the hub keeps
/// the slots that it has borrowed.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="beginEpisode">Begins a history with a key for each of these hash tags.</param>
/// <param name="sendAsync">Sends a pipeline to a node, and records the answers.</param>
internal sealed class BatchRaces(World world, Func<string[], Episode> beginEpisode, Func<int, List<Call>, Task> sendAsync)
{
    private const int Races = 12;
    private const int Hub = 0;
    private const int Leader = 1;
    private const int Sender = 2;
    private const int Reader = 3;

    private readonly Chance _chance = world.For("batch races");

    private TimeSpan Step => world.Shape.WireDelay + world.Shape.SyncDelay;

    /// <summary>Breaks the connection to the leader while a batch is under way. No job may run twice.</summary>
    public Task LoseRepliesAsync() =>
        RepeatAsync(async episode =>
        {
            var sending = IncrementAsync(episode);
            await world.Loop.PassAsync(_chance.Between(TimeSpan.Zero, 10 * Step));
            world.Network.Break(world.Nodes[Sender].Id, world.Nodes[Leader].Id);
            await sending;
        });

    /// <summary>
    /// Has the hub borrow a slot without the sender knowing, so that the leader skips its job. That job is slow to reach the hub, and a
    /// reader must not see the client's next job before it.
    /// </summary>
    public Task SkipJobsAsync() =>
        RepeatAsync(async episode =>
        {
            var borrowed = episode.Keys[1];
            var next = episode.Keys[2];
            await SendAsync(episode, Hub, $"MULTI INCR {borrowed}; INCR {episode.Keys[3]}");
            var toHub = world.Network[world.Nodes[Sender].Id, world.Nodes[Hub].Id];
            toHub.IsCut = true;
            var sending = IncrementAsync(episode);
            await world.Loop.PassAsync(_chance.Between(TimeSpan.Zero, 40 * Step));
            await SendAsync(episode, Reader, $"GET {next}");
            await SendAsync(episode, Reader, $"GET {borrowed}");
            toHub.IsCut = false;
            await sending;
        });

    private async Task RepeatAsync(Func<Episode, Task> raceAsync)
    {
        var tags = Enumerable.Range(_chance.Next(1000), 100_000).Select(static tag => $"{tag}").Where(HasStagedOwners);
        foreach (var some in tags.DistinctBy(static tag => Slot.Of((Key)tag)).Chunk(4).Take(Races))
        {
            var episode = beginEpisode(some);
            await IncrementAsync(episode); // the slots get their ballots
            world.BeginTrouble();
            await raceAsync(episode);
            world.EndTrouble();
            await world.Loop.PassAsync(world.Shape.Order!.Beat);
        }
    }

    private bool HasStagedOwners(string tag) =>
        world.Ring.Owners(Slot.Of((Key)tag)).SequenceEqual([world.Nodes[Leader].Id, world.Nodes[Sender].Id, world.Nodes[Reader].Id]);

    // The first job may leave alone, before the others have arrived. So its key comes twice.
    private Task IncrementAsync(Episode episode) =>
        SendAsync(episode, Sender, episode.Keys.Take(3).Prepend(episode.Keys[0]).Select(static key => $"INCR {key}"));

    private Task SendAsync(Episode episode, int node, params IEnumerable<string> requests) =>
        sendAsync(node, episode.BeginPipeline($"r{node}", requests.Select(Request.Parse), TimeSpan.FromTicks(world.Loop.Now)));
}
