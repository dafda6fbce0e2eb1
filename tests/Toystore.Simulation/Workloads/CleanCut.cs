using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// A partition of a healthy cluster into two sides of at least W nodes each, with no other fault. Once each side has declared the other
/// dead, both have to go on: every cart takes an item on each side, and every key with an owner on a side is read there. Only R
/// owners say that a key does not exist, or one that the log vouches for.
/// </summary>
internal sealed class CleanCut(World world, FaultDriver faults, int side)
{
    private const int Keys = 30; // carts, strings and sets each
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly CartClient _client = new(world, "cut");
    private readonly List<int>[] _sides =
    [
        [.. Enumerable.Range(0, world.Nodes.Count).Where(node => ((side >> node) & 1) == 1)],
        [.. Enumerable.Range(0, world.Nodes.Count).Where(node => ((side >> node) & 1) == 0)],
    ];

    /// <summary>Fills the cluster, cuts it, works on both sides, and heals it.</summary>
    public async Task RunAsync()
    {
        await UntilAsync("the sides have met", PeerState.Up);
        for (var index = 0; index < Keys; index++)
        {
            // Every third cart is new in the partition.
            Require($"filling cart {index}", index % 3 == 0 ? null : await _client.AddAsync(CartClient.KeyOf(index), node: 0));
            Require($"writing {StringOf(index)}", await RunAsync(0, Words.Of("set", StringOf(index), "value"), Reply.Ok));
            Require($"writing {SetOf(index)}", await RunAsync(0, Words.Of("sadd", SetOf(index), "member"), Reply.One));
        }

        await world.Loop.PassAsync(Pause + world.WriteBehindMax); // for the owners beyond W
        await faults.PartitionAsync(side, async () =>
        {
            await UntilAsync("each side has declared the other dead", PeerState.Refusing);
            foreach (var nodes in _sides)
            {
                await WorkAsync(nodes);
            }
        });
        await UntilAsync("the sides have met again", PeerState.Up);
    }

    private static Key StringOf(int index) => (Key)$"{CartPlan.Prefix}string:{index}";

    private static Key SetOf(int index) => (Key)$"{CartPlan.Prefix}set:{index}";

    private static Key AbsentOf(int index) => (Key)$"{CartPlan.Prefix}absent:{index}";

    private async Task WorkAsync(List<int> nodes)
    {
        for (var index = 0; index < Keys; index++)
        {
            var node = nodes[index % nodes.Count];
            var text = StringOf(index);
            var set = SetOf(index);
            var through = $"through {world.Nodes[node].Id}";
            Require($"adding to cart {index} {through}", await _client.AddAsync(CartClient.KeyOf(index), node));
            if (OwnersAmong(nodes, text) > 0)
            {
                var outcome = await world.AskAsync<ReadOutcome?>(node, async store => await store.GetAsync(text), null);
                Require($"reading {text} {through}", outcome is ReadOutcome.Found ? null : $"{outcome}");
            }

            if (
                OwnersAmong(nodes, AbsentOf(index)) < (CanCommit(nodes, AbsentOf(index)) ? 1 : world.Shape.R)
                && await RunAsync(node, Words.Of("scard", AbsentOf(index)), Reply.Zero) is null
            )
            {
                world.Violations.Add(
                    FailureKind.Outcome,
                    nameof(CleanCut),
                    $"Fewer than R owners say {through} that {AbsentOf(index)} does not exist."
                );
            }

            if (OwnersAmong(nodes, set) > 0)
            {
                Require($"reading {set} {through}", await RunAsync(node, Words.Of("sismember", set, "member"), Reply.One));
            }
        }
    }

    // The key's slot is at the main log or at its home.
    private bool CanCommit(List<int> nodes, Key key) =>
        world.EngineOf(nodes[0])?.Snapshot is { } now
        && new[] { now.Electorate, now.ElectorateOf(now.HomeOf(Slot.Of(key))) }.Any(electorate =>
            electorate is not null
            && nodes.Count(node => electorate.Voters.Members.Contains(world.Nodes[node].Id)) >= electorate.CommitQuorum
        );

    private int OwnersAmong(List<int> nodes, Key key) =>
        world.Ring.Owners(Slot.Of(key)).ToArray().Count(owner => nodes.Exists(node => world.Nodes[node].Id == owner));

    // Returns null if a command has the expected reply, and otherwise its reply.
    private async Task<string?> RunAsync(int node, Words command, Reply expected)
    {
        var reply = await world.AskRedisAsync(node, command);
        return reply == expected ? null : $"{reply}";
    }

    // Waits until every node sees every node of the other side in a state.
    private async Task UntilAsync(string what, PeerState state)
    {
        for (var until = world.Loop.Now + Bound.Ticks; !IsSo() && world.Loop.Now < until; )
        {
            await world.Loop.PassAsync(Pause);
        }

        Require($"waiting until {what}", IsSo() ? null : $"not so after {Bound}");
        await world.Loop.PassAsync(Pause);

        bool IsSo() => _sides[0].All(one => _sides[1].All(other => Sees(one, other) && Sees(other, one)));

        bool Sees(int one, int other) => world.EngineOf(one)?.Peers.Health(world.Nodes[other].Id).State == state;
    }

    private void Require(string what, string? problem)
    {
        if (problem is not null)
        {
            world.Violations.Add(
                FailureKind.Availability,
                nameof(CleanCut),
                $"With no fault but a partition of side {side:b}, {what} has failed: {problem}"
            );
        }
    }
}
