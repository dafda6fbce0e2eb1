using Toystore.Commands;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Redis;

namespace Toystore.Simulation.Workloads;

/// <summary>Sends plain reads and writes together, as <c>GET</c> and <c>SET</c>, and notes their outcomes in the history.</summary>
/// <remarks>
/// A Redis reply does not say who has served it. So each counts as that of a strict quorum, unless the disks or the node's metrics
/// show that it may not be.
/// </remarks>
internal sealed class PlainPipeline(IClusterUnderTest cluster, History history, RedisConnection connection, List<Operation> requests)
{
    /// <summary>Sends the requests, which have begun in the history, and ends each of them.</summary>
    public async Task RunAsync()
    {
        NoteWaits();
        foreach (var (request, answering) in requests.Zip(connection.Send(requests.ConvertAll(WordsOf))))
        {
            var reply = await answering;
            if (request is WriteOp write)
            {
                history.End(write, OutcomeOf(write, reply));
            }
            else if (request is ReadOp read)
            {
                history.End(read, OutcomeOf(read, reply));
            }
        }
    }

    private static Words WordsOf(Operation request) =>
        request switch
        {
            WriteOp { ExpiresAt: { } end } write => Words.Of("set", write.Key, write.Payload!.Value, "pxat", end.ToUnixTimeMilliseconds()),
            WriteOp write => Words.Of("set", write.Key, write.Payload!.Value),
            _ => Words.Of("get", request.Key),
        };

    private static bool IsRefusal(Reply.Error error) => error.Text.Split(' ')[0] is "CLUSTERDOWN" or "TRYAGAIN" or "OOM" or "READONLY";

    // A client has operations in one batch at a time, so any request may wait for the one before it.
    private void NoteWaits()
    {
        foreach (var (earlier, request) in requests.Zip(requests.Skip(1)))
        {
            request.Behind = earlier;
        }

        var hasGlobalKey = requests.Exists(request => !history.Groups.Of(request.Key, request.Node).IsLocal);
        requests.ForEach(request => request.IsBesideGlobalKey = hasGlobalKey);
    }

    private WriteOutcome? OutcomeOf(WriteOp write, Reply? reply) =>
        reply switch
        {
            null => null,
            Reply.Simple("OK") => DoneOf(write),
            Reply.Error error when Errors.IsUnknown(error) => new WriteOutcome.Unknown(write.Needed, 0, error.Text),
            Reply.Error error when IsRefusal(error) => new WriteOutcome.NotDone(NotDoneReason.Unavailable, error.Text),
            _ => new WriteOutcome.Invalid($"{reply}"),
        };

    private WriteOutcome.Done DoneOf(WriteOp write)
    {
        // The node counts the fallbacks of all its clients together. The dot shows whether this write was one of them.
        var isInDoubt = cluster.Regions is not null && !write.Group.IsLocal && connection.MayHaveFallenBack;
        if (isInDoubt && write is { Dots.Count: > 0, IsOfLog: true })
        {
            history.Note(write, "has the log's dot, although its node has counted a fallback");
        }
        else if (isInDoubt)
        {
            var inRegion = Math.Min(write.Needed, history.Groups.QuorumsOf(write.Key, history.Groups.RegionOf(write.Node)).Writes);
            return new WriteOutcome.Done(default, inRegion, write.Durability) { StandIns = inRegion };
        }

        var standIns = write
            .Dots.SelectMany(dot => history.Ledger.KeepersOf(write.Key, dot, synced: false))
            .Select(static keeper => keeper.Holder)
            .Except(history.Ledger.OwnersOf(write.Key, write.Group))
            .Count();
        return new WriteOutcome.Done(default, write.Needed, write.Durability) { StandIns = Math.Min(standIns, write.Needed) };
    }

    private ReadOutcome? OutcomeOf(ReadOp read, Reply? reply) =>
        reply switch
        {
            null => null,
            Reply.Bulk(var bytes) => Marked(read, new ReadOutcome.Found([new Value(bytes)], default)),
            Reply.Null => Marked(read, new ReadOutcome.NotFound(null)),
            Reply.Error error when IsRefusal(error) => new ReadOutcome.Unavailable(read.Needed, 0, error.Text),
            _ => new ReadOutcome.Invalid($"{reply}"),
        };

    private ReadOutcome Marked(ReadOp read, ReadOutcome outcome)
    {
        var group = history.Groups.Of(read.Key, read);
        var isStale = connection.HasReadStale && requests.OfType<ReadOp>().Count() == 1;
        if (group.IsLocal && cluster.Regions!.AreHealthyWithin)
        {
            return outcome with { MayBeStale = isStale };
        }

        // A stand-in answers only if it has the key. The node counts that only for a read that is ordered with atomic operations.
        var quorums = history.Groups.QuorumsOf(read.Key, group);
        var isByQuorum = group != Group.Voters || history.Groups.SkipsLog(read.Key);
        var mayBeSloppy = connection.MayHaveFallenBack || isByQuorum || !quorums.Overlap;
        var hasStandIns = history.IsElastic || cluster.Nodes > quorums.Copies;
        return outcome with
        {
            StandIns = mayBeSloppy && hasStandIns ? Math.Min(read.Needed, history.Ledger.KeepersSince(read.Key, read.Begin)) : 0,
            MayBeStale = isStale || (connection.MayHaveReadStale && StaleReads.MayAnswer(cluster)),
        };
    }
}
