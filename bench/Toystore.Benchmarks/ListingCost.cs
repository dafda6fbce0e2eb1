using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;

namespace Toystore.Benchmarks;

/// <summary>
/// What it costs a node to list ten keys among many: by their prefix, and as one level of a tree. All other keys are one level of it, too.
/// </summary>
internal static class ListingCost
{
    private const int Rounds = 20;

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var keys = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1_000_000;
        var directory = Directory.CreateTempSubdirectory("toystore-listing-").FullName;
        try
        {
            await RebuildComparison.FillAsync(directory, keys, valueBytes: 20);
            await RebuildComparison.RestAsync(directory);
            await using var node = await StartAsync(RebuildComparison.Options(directory).Directory);
            for (var i = 0; i < 10; i++)
            {
                _ = await node.PutAsync($"rare:{i}", new Value(new byte[20]));
            }

            await MeasureAsync(output, node, "ten keys by their prefix", new ListOptions { Prefix = "rare:"u8.ToArray() }, entries: 10);
            await MeasureAsync(
                output,
                node,
                "one level by name",
                new ListOptions { Order = ListOrder.Name, Delimiter = ":"u8.ToArray() },
                entries: 2
            );
            return 0;
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task<ToystoreNode> StartAsync(string directory)
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            N = 1,
            R = 1,
            W = 1,
            DataDirectory = directory,
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
        var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(CancellationToken.None);
        for (var before = TimeSpan.Zero; Environment.CpuUsage.TotalTime - before > TimeSpan.FromMilliseconds(50); ) // the trees are built
        {
            before = Environment.CpuUsage.TotalTime;
            await Task.Delay(1000);
        }

        return node;
    }

    private static async Task MeasureAsync(TextWriter output, ToystoreNode node, string what, ListOptions options, int entries)
    {
        var took = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var before = Environment.CpuUsage.TotalTime;
            if (await node.ListAsync(options) is not ListOutcome.Page page || page.Keys.Count + page.Prefixes.Count != entries)
            {
                throw new InvalidOperationException("the listing is not what was written");
            }

            took.Add((Environment.CpuUsage.TotalTime - before).TotalMilliseconds);
        }

        took.Sort();
        output.WriteLine(FormattableString.Invariant($"{what}: {took[Rounds / 2]:0.00} ms of processor time, {took[^1]:0.00} at most"));
    }
}
