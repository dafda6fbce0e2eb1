using Toystore.Core;

namespace Toystore.Simulation.Agreement;

/// <summary>The propagation times and costs of one change in a large cluster.</summary>
/// <param name="Chosen">From the start of the node that joins until somebody has the topology with it.</param>
/// <param name="Half">Until half of those who run have it.</param>
/// <param name="Most">Until 99 % have it.</param>
/// <param name="All">Until all have it, and the one that joined goes by it.</param>
/// <param name="Document">Bytes of the decree.</param>
/// <param name="Messages">Sent by each member meanwhile, on average.</param>
/// <param name="Bytes">Sent by each member meanwhile, on average.</param>
/// <param name="BytesMax">Sent by the one that sent the most.</param>
/// <param name="Processor">Real CPU time per member, including its part of the simulation.</param>
internal readonly record struct ChangeFigures(
    TimeSpan Chosen,
    TimeSpan Half,
    TimeSpan Most,
    TimeSpan All,
    int Document,
    double Messages,
    double Bytes,
    long BytesMax,
    TimeSpan Processor
);

/// <summary>Conditions of such a measurement.</summary>
/// <param name="Name">What they are called.</param>
internal sealed record JoinTrouble(string Name)
{
    /// <summary>Members that are down, and do not even refuse: 0 to 1.</summary>
    public double Down { get; init; }

    /// <summary>Packets that are lost: 0 to less than 1.</summary>
    public double Loss { get; init; }

    /// <summary>The longest time of a message.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(2);
}

/// <summary>How a topology spreads, measured in virtual time.</summary>
internal static class JoinMeasures
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    /// <summary>A node joins a cluster of so many.</summary>
    public static ChangeFigures Join(ulong seed, int members, JoinTrouble trouble)
    {
        var figures = default(ChangeFigures);
        TopologyWorld.Run(seed, members, async world =>
        {
            var chance = Chances.Chance.For(seed, "down");
            world.Wires.Loss = trouble.Loss;
            world.Wires.Latency = trouble.Latency;
            foreach (var gone in world.Members.Skip(1).OrderBy(_ => chance.NextUInt64()).Take((int)(members * trouble.Down)).ToList())
            {
                await gone.Network.DisposeAsync();
            }

            // Let the periodic background work reach a steady state.
            await world.PassAsync(TimeSpan.FromSeconds(5));
            var before = world.Members.ToDictionary(member => member.Id, member => (member.Network.Messages, member.Network.Bytes));
            var began = Environment.CpuUsage.TotalTime;
            var passed = TimeSpan.Zero;
            var newcomer = await world.StartNewcomerAsync(told: 0);
            before.Add(newcomer.Id, default);
            var up = world.Members.Where(member => !member.Network.IsDown).ToList();
            TimeSpan? chosen = null,
                half = null,
                most = null;
            while (true)
            {
                await world.PassAsync(Look);
                passed += Look;
                var have = up.Count(member => member.Agreement.Epoch.Number >= 2);
                chosen ??= have > 0 ? passed : null;
                half ??= have >= up.Count * 0.5 ? passed : null;
                most ??= have >= up.Count * 0.99 ? passed : null;
                if (have == up.Count && newcomer.Agreement.First.IsCompletedSuccessfully)
                {
                    break;
                }

                if (passed >= WaitTimeout)
                {
                    var without = up.Where(member => member.Agreement.Epoch.Number < 2)
                        .Select(member => $"{member.Id} at {member.Agreement.Epoch.Number} ({member.Agreement.Problem ?? "well"})");
                    throw new InvariantException(
                        $"after {WaitTimeout.TotalMinutes} minutes a change has not reached {string.Join(", ", without)}"
                    );
                }
            }

            var bytes = up.ConvertAll(member => member.Network.Bytes - before[member.Id].Bytes);
            figures = new ChangeFigures(
                chosen!.Value,
                half!.Value,
                most!.Value,
                passed,
                up[0].Agreement.Newest!.Value.Length,
                up.Average(member => (double)(member.Network.Messages - before[member.Id].Messages)),
                bytes.Average(),
                bytes.Max(),
                (Environment.CpuUsage.TotalTime - began) / up.Count
            );
        });
        return figures;
    }
}
