using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// An update that merges never replaces a value that it has not seen. So once everything works again, a cart has every item whose update
/// was done, on whichever side of a partition, and none whose update was reported as not done.
/// </summary>
internal sealed class CartsKeepItems(IClusterUnderTest cluster) : IOracle
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Key, Dictionary<string, Told>> _carts = [];

    /// <summary>A client is about to add an item.</summary>
    public void Sent(Key cart, string item)
    {
        _carts.TryAdd(cart, []);
        _carts[cart].Add(item, Told.Unknown);
    }

    /// <summary>The update that adds an item has ended; it was done if there is no failure.</summary>
    public void Ended(Key cart, string item, ToystoreException? failure) =>
        _carts[cart][item] =
            failure is null ? Told.Done
            : failure.MayBeDone ? Told.Unknown
            : Told.NotDone;

    public async Task RepairedAsync()
    {
        // Stand-ins may still be delivering items.
        var until = cluster.Loop.Now + Convergence.Bound.Ticks;
        var readers = Enumerable.Range(0, cluster.Nodes).DistinctBy(node => cluster.Regions?.RegionOf(node));
        foreach (var (node, (cart, items)) in readers.SelectMany(node => _carts.Select(cart => (node, cart))))
        {
            while (await ProblemAsync(node, cart, items) is var (kind, text))
            {
                if (cluster.Loop.Now >= until)
                {
                    cluster.Violations.Add(kind, nameof(CartsKeepItems), $"After everything was mended, {cart} {text}.");
                    return;
                }

                await cluster.Loop.PassAsync(Pause);
            }
        }
    }

    private async Task<(FailureKind Kind, string Text)?> ProblemAsync(int node, Key cart, Dictionary<string, Told> items)
    {
        var options = new ReadOptions
        {
            R = Math.Min(cluster.Ring.Topology.Quorums.Copies, cluster.Ring.Voters.QuorumsOf(Slot.Of(cart)).Copies),
            Sloppy = false,
            Timeout = TimeSpan.FromSeconds(5),
        };
        var outcome = await cluster.AskAsync<ReadOutcome?>(node, async store => await store.GetAsync(cart, options), null);
        if (outcome is not (ReadOutcome.Found or ReadOutcome.NotFound))
        {
            return (FailureKind.Convergence, $"cannot be read: {outcome}");
        }

        var shown = CartClient.ItemsIn(cart, (outcome as ReadOutcome.Found)?.Values ?? []);
        var lost = items.Where(static item => item.Value == Told.Done).Select(static item => item.Key).Except(shown).ToList();
        var refused = shown.Where(item => items.GetValueOrDefault(item, Told.NotDone) == Told.NotDone).ToList();
        return lost.Count > 0 ? (FailureKind.LostWrite, $"lacks items whose updates were done: {string.Join(", ", lost)}")
            : refused.Count > 0 ? (FailureKind.Outcome, $"has items whose updates were not done: {string.Join(", ", refused)}")
            : null;
    }
}
