using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Clusters with a log. The first node leads it at first.</summary>
internal static class LogWorld
{
    /// <summary>The time in which a healthy cluster writes all behind and cuts its log, in milliseconds.</summary>
    public const int Settling = 10_000;

    public static readonly ClusterShape Three = new();

    public static readonly ClusterShape Five = Three with { Members = 5 };

    private static long s_senders;

    /// <summary>Runs a scenario once the log has a leader.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal(0, cluster.Leader());
            await scenario(cluster);
            Assert.DoesNotContain(cluster.Nodes.SelectMany(static node => node.Log.Collector.GetSnapshot()), IsError);
        });

    /// <summary>Runs a scenario with three nodes.</summary>
    public static void Run(Func<TestCluster, Task> scenario) => Run(Three, scenario);

    /// <summary>Returns the running node that leads the log; -1 if none does.</summary>
    public static int Leader(this TestCluster cluster) =>
        cluster.Nodes.FindIndex(static node => node is { IsUp: true, Engine.Log.Tenure: not null });

    /// <summary>Has the leader run one of the operations in which Dynamo meets the log.</summary>
    public static async Task<Reply> RunAtLeaderAsync(this TestCluster cluster, Operation operation)
    {
        var answer = await cluster.TryAsync(
            cluster.NewTry() with
            {
                Sender = (ulong)Interlocked.Increment(ref s_senders),
                IsAlone = true,
            },
            operation
        );
        return Assert.Single(Assert.IsType<BatchAnswer.Ran>(answer).Replies);
    }

    /// <summary>Returns the name of a sender's first batch, for the present leader.</summary>
    public static BatchTry NewTry(this TestCluster cluster)
    {
        var log = cluster.Nodes[cluster.Leader()].Engine.Log!;
        return new BatchTry(Sender: 0, Number: 1, log.Leader!.Term, log.Commit, IsAlone: false, Spare: TimeSpan.Zero);
    }

    /// <summary>Gives the leader a try of a batch.</summary>
    public static Task<BatchAnswer> TryAsync(this TestCluster cluster, BatchTry named, params Operation[] operations)
    {
        var tenure = (Tenure)cluster.Nodes[cluster.Leader()].Engine.Log!.Tenure!;
        return tenure.RunAsync(named, operations, Deadline.After(TimeSpan.FromSeconds(10), cluster.Time)).AsTask();
    }

    /// <summary>Refuses some requests between all nodes, by their content and their target.</summary>
    public static void Refuse(this TestCluster cluster, Func<PeerRequest, int, bool> isRefused)
    {
        for (var from = 0; from < cluster.Nodes.Count; from++)
        {
            foreach (var to in Enumerable.Range(0, cluster.Nodes.Count).Where(to => to != from))
            {
                cluster.Link(from, to).Rule = request => isRefused(request, to) ? Passage.Overload : Passage.Deliver;
            }
        }
    }

    /// <summary>Delays some of a node's requests to others, but not their answers.</summary>
    public static void Delay(
        this TestCluster cluster,
        int from,
        Predicate<PeerRequest> isSlow,
        int milliseconds,
        params IEnumerable<int> to
    )
    {
        foreach (var other in to)
        {
            cluster.Link(from, other).DelayOf = request => TimeSpan.FromMilliseconds(isSlow(request) ? milliseconds : 0);
        }
    }

    /// <summary>Returns the number of operations in a batch for the leader; 0 for any other request.</summary>
    public static int Operations(this PeerRequest request)
    {
        if (request is not PeerRequest.RunBatch(var bytes))
        {
            return 0;
        }

        var from = new ByteReader(bytes[1..]);
        BatchTry.Read(ref from);
        return from.IsAtEnd ? 0 : OperationCodec.DecodeOperations(from.Rest())?.Length ?? 1;
    }

    /// <summary>Fails the next batch with operations on a link. A connection that loses one request loses all later ones too.</summary>
    public static void FailNextBatch(this Link link, Passage passage)
    {
        var batches = 0;
        var isLasting = passage is Passage.LoseRequest or Passage.LoseReply;
        link.Rule = request => (request.Operations() > 0 && batches++ == 0) || (isLasting && batches > 0) ? passage : Passage.Deliver;
    }

    /// <summary>Returns a key whose owners are these, with the first in the first place.</summary>
    public static Key KeyOf(this TestCluster cluster, params int[] owners) =>
        cluster.KeyWhere(found => found[0] == owners[0] && found.Order().SequenceEqual(owners.Order()));

    /// <summary>Returns a node's copy of a key.</summary>
    public static async Task<Container> CopyAsync(this TestCluster cluster, int node, Key key)
    {
        var read = await cluster.Nodes[node].Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None);
        return read.Status == StoreReadStatus.Found && RecordFormat.TryDecode(StoreKey.Data(key), read.Bytes, out var container, out _)
            ? container
            : Container.Empty;
    }

    /// <summary>Returns the result of some work, and the milliseconds that it took.</summary>
    public static async Task<(T Result, double Milliseconds)> TimeAsync<T>(this TestCluster cluster, Func<Task<T>> work)
    {
        var began = cluster.Time.GetTimestamp();
        var result = await work();
        return (result, cluster.Time.GetElapsedTime(began).TotalMilliseconds);
    }

    private static bool IsError(FakeLogRecord record) => record.Level >= Microsoft.Extensions.Logging.LogLevel.Error;
}
