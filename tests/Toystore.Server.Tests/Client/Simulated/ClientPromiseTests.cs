namespace Toystore.Tests.Client.Simulated;

/// <summary>
/// The client's promise, under the faults of ordinary days. <c>TOYSTORE_CLIENT_SEEDS=FIRST,COUNT</c> runs other seeds, or more.
/// </summary>
public sealed class ClientPromiseTests
{
    private static readonly FakeCallKind[] Mixed =
    [
        FakeCallKind.Read,
        FakeCallKind.Read,
        FakeCallKind.Write,
        FakeCallKind.Increment,
        FakeCallKind.LargeWrite,
        FakeCallKind.Publish,
        FakeCallKind.QuorumWrite,
    ];

    public static TheoryData<Layout, Fault> EachFault =>
        [
            .. from layout in Enum.GetValues<Layout>()
            from fault in Enum.GetValues<Fault>()
            where ClientFaults.Suits(fault, layout)
            select (layout, fault),
        ];

    [Theory]
    [MemberData(nameof(EachFault))]
    public void The_promise_holds_through_one_fault(Layout layout, Fault fault) =>
        AssertNone(Enumerable.Range(1, 4).SelectMany(seed => Play(seed, layout, _ => [fault])));

    [Fact]
    public void The_promise_holds_through_a_day_of_faults()
    {
        var range = (Environment.GetEnvironmentVariable("TOYSTORE_CLIENT_SEEDS") ?? "1,24").Split(',').Select(int.Parse).ToList();
        AssertNone(Enumerable.Range(range[0], range[1]).SelectMany(static seed => PlayDay(seed, Enum.GetValues<Fault>())));
    }

    [Fact]
    public void A_second_try_that_has_gone_to_another_hung_node_moves_with_the_first() =>
        AssertNone(PlayDay(1000, Array.FindAll(Enum.GetValues<Fault>(), static fault => fault <= Fault.Overload)));

    [Fact]
    public void A_seed_always_runs_the_same_way()
    {
        Assert.Equal(HashOfRun(), HashOfRun());

        static ulong HashOfRun()
        {
            var world = new ClientWorld(seed: 5, Layout.Seeds);
            Play(world, [Fault.Hang, Fault.Restart, Fault.ForgetConnections], hasQueues: true);
            return world.Loop.Hash;
        }
    }

    private static void AssertNone(IEnumerable<string> violations)
    {
        var first = violations.Take(12).ToList();
        Assert.True(first.Count == 0, string.Join('\n', first));
    }

    private static IEnumerable<string> PlayDay(int seed, Fault[] possible)
    {
        var layout = (Layout)(seed % Enum.GetValues<Layout>().Length);
        var faults = Array.FindAll(possible, fault => ClientFaults.Suits(fault, layout));
        return Play(seed, layout, world => [.. Enumerable.Range(0, 8).Select(_ => world.Chance.Pick(faults))]);
    }

    private static IEnumerable<string> Play(int seed, Layout layout, Func<ClientWorld, Fault[]> choose)
    {
        var world = new ClientWorld(seed, layout);
        return Play(world, choose(world), hasQueues: seed % 5 is 1 or 2 or 3)
            .Take(1)
            .Select(violation => $"Seed {seed}, {layout}: {violation}");
    }

    private static List<string> Play(ClientWorld world, Fault[] script, bool hasQueues)
    {
        var faults = new ClientFaults(world);
        var diary = new List<string>();
        world.Run(async () =>
        {
            var callers = world.Chance.Pick([1, 4, 24]);
            world.StartCallers(callers, TimeSpan.FromMilliseconds(callers * world.Chance.Pick([10, 60])), Mixed);
            if (world.Chance.Hits(0.3))
            {
                world.StartCallers(1, TimeSpan.FromSeconds(2), FakeCallKind.Impossible);
            }

            if (hasQueues)
            {
                world.StartCallers(1, TimeSpan.FromMilliseconds(50), FakeCallKind.Script);
                world.StartCallers(world.Chance.Pick([1, 20]), TimeSpan.FromMilliseconds(50), FakeCallKind.Wait);
            }

            foreach (var fault in script)
            {
                await world.PassAsync(6, 9);
                diary.Add($"{fault} at {world.Cluster.Now.TotalSeconds:0.000}");
                await faults.PlayAsync(fault);
            }

            await world.PassAsync(6);
        });
        Assert.Contains(world.Cluster.Calls.Values, static call => call.Outcome == FakeOutcome.Done);
        return
        [
            .. faults.Violations.Concat(ClientOracle.ViolationsIn(world)).Select(violation => $"{violation} [{string.Join(", ", diary)}]"),
        ];
    }
}
