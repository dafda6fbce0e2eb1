using System.Buffers;
using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;

namespace Toystore.Simulation.Agreement;

/// <summary>Measures the real CPU time that a member spends on each new topology, including garbage collection.</summary>
internal static class DocumentCosts
{
    private const int Times = 20;

    /// <summary>Measures the topology of a cluster of the given size after one more member has joined.</summary>
    public static void Run(TextWriter output, int members)
    {
        var before = TopologyWorld.Founded(members);
        var self = before.Members[members / 2].Id;
        var topology = before.Change([new TopologyChange.Join(TopologyWorld.Nobody(members + 1))]) is ChangeOutcome.Made(var made)
            ? made
            : throw new InvariantException("somebody can join");
        var edition = Edition.First(before, self, default, "").Next(topology, topology.Epoch, self, default, "");
        var seeds = new SeedList([self]);
        var decree = Decree
            .First(
                seeds,
                topology.Epoch.Lineage,
                [new AcceptorName(self, new DiskId(1))],
                Edition.First(before, self, default, "").Encode()
            )
            .Next([new AcceptorName(self, new DiskId(1))], edition.Encode());
        var answer = new ArrayBufferWriter<byte>();
        RegisterCodec.Write(new RegisterReply.Known(new AcceptorName(self, new DiskId(1)), decree), answer);
        var earlier = new Ring(before);
        var ring = new Ring(topology);
        var rounds = new FloorRounds(earlier, self, new ActorId(self, 1), TimeSpan.FromSeconds(1));
        output.WriteLine($"what each member does with a document, in ms of processor time and in KB of memory");
        Time("reads the answer that it is in", () => RegisterCodec.ReadReply(answer.WrittenSpan));
        Time("reads the topology", () => Edition.Of(decree, before, default));
        Time("makes the record for the disk", () => HostedAcceptor.RecordOf(AcceptorState.OfNewDisk(new DiskId(1)).Knowing(decree)));
        Time("makes the ring", () => new Ring(topology));
        Time("makes the list of addresses", () => PeerDirectory.Of(topology, before));
        Time("follows with floors", () =>
        {
            rounds.Follow(ring);
            return null;
        });
        Time("finds what it shares with whom", () => rounds.Sharing().Count());

        void Time(string what, Func<object?> act)
        {
            _ = act(); // which compiles it
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            var began = Environment.CpuUsage.TotalTime;
            for (var i = 0; i < Times; i++)
            {
                _ = act();
            }

            var took = (Environment.CpuUsage.TotalTime - began) / Times;
            var bytes = (GC.GetAllocatedBytesForCurrentThread() - allocated) / Times;
            output.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"  {what}: {took.TotalMilliseconds:0.00} ms, {bytes / 1000.0:N0} KB")
            );
        }
    }
}
