using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>Cuts the log, once W owners have synced the records of its first entries.</summary>
/// <remarks>
/// Records that too few owners have are appended again, so one slot whose owners are dead does not keep all other entries. Stand-ins take
/// no part: a load needs an owner.
/// </remarks>
internal sealed class Cutter(
    ReplicatedLog log,
    Backlog backlog,
    EntryWriter entries,
    WriteBehind behind,
    Receipts receipts,
    OwnerCalls calls,
    CurrentCluster cluster,
    TimeSpan interval,
    TimeProvider time
)
{
    private static readonly long EarlyAfterBytes = MemoryBudgets.OfProcess.LogEntries;
    private static readonly TimeSpan StreamWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReportWait = TimeSpan.FromSeconds(1);

    private Deadline _nextAt = Deadline.After(interval, time);
    private long _bytesAtLastTry;
    private long _bytesAtLastCut = -1; // the log has more to cut if it has grown since
    private Step _step = new Step.Idle();

    /// <summary>True if the log is cut as far as it can be.</summary>
    public bool IsIdle => _step is Step.Idle && backlog.Sealed.Count == 0 && behind.FirstUnsealed is null;

    /// <summary>Takes the next step, if it is due.</summary>
    public void Work()
    {
        switch (_step)
        {
            case Step.Idle when _nextAt.HasPassed(time) || entries.Bytes - _bytesAtLastTry > EarlyAfterBytes:
                Choose();
                break;
            case Step.Streaming streaming when streaming.Until.HasPassed(time) || HaveWorkingOwnersPassed(streaming.End):
                var now = cluster.Now;
                var reports = AskAsync(now);
                _step = new Step.Reporting(streaming.Index, streaming.End, now, reports);
                log.WakeAfter(reports);
                break;
            case Step.Reporting { Reports.IsCompleted: true } reporting:
                AddCheckpoint(reporting);
                break;
            case Step.Cutting cutting:
                Cut(cutting);
                break;
        }
    }

    private void Choose()
    {
        _nextAt = Deadline.After(interval, time);
        _bytesAtLastTry = entries.Bytes;
        receipts.ForgetSilent(log.Commit);
        var index = Math.Min(entries.CommittedBefore, behind.FirstUnsealed ?? long.MaxValue);
        if (index > 0 && (entries.Bytes != _bytesAtLastCut || backlog.Sealed.Count > 0))
        {
            _step = new Step.Streaming(index, backlog.End, Deadline.After(StreamWait, time));
        }
    }

    // Safety does not depend on this wait. Without it, the slowest owner would get a new gap with each cut.
    private bool HaveWorkingOwnersPassed(long end) => behind.Streams.All(stream => stream.Passed >= end || !stream.IsWorking);

    private async Task<Dictionary<NodeId, SlotNumbers>> AskAsync(ClusterSnapshot now)
    {
        var deadline = Deadline.After(ReportWait, time);
        var owners = behind.Streams.Where(static stream => stream.IsWorking).Select(static stream => stream.Owner).ToList();
        var answers = await Task.WhenAll(owners.Select(owner => calls.AskAsync(owner, new OwnerRequest.Report(now.Epoch), deadline)));
        return owners
            .Zip(answers)
            .Where(static each => each.Second is OwnerAnswer.Reported)
            .ToDictionary(static each => each.First, static each => ((OwnerAnswer.Reported)each.Second!).Positions);
    }

    private void AddCheckpoint(Step.Reporting reporting)
    {
        var (index, end, now, _) = reporting;
        var reports = reporting.Reports.Result;
        foreach (var positions in reports.Values)
        {
            SkipUsedNumbers(positions);
        }

        var old = backlog.Sealed.Take(backlog.PlaceOf(end)).ToList();
        var stored = old.Where(each => IsStored(now, each.Part, reports)).Select(static each => each.Start).ToHashSet();
        var remaining = old.Where(each => each.FirstIndex < index && !stored.Contains(each.Start)).ToList();

        // Appending records and replies again must not cost more than the cut frees.
        var freed = entries.Bytes - _bytesAtLastCut + old.Where(each => stored.Contains(each.Start)).Sum(static each => each.Part.Weight);
        backlog.RemainingWeight = old.Where(each => !stored.Contains(each.Start)).Sum(static each => each.Part.Weight);
        if (remaining.Sum(static each => (long)each.Part.Bytes.Length) + receipts.LoggedBytes > freed)
        {
            _step = new Step.Idle();
            return;
        }

        var checkpoint = entries.Index;
        entries.AddCheckpoint(receipts, remaining.Select(static each => each.Part));
        _bytesAtLastCut = entries.Bytes;
        _bytesAtLastTry = entries.Bytes;
        _step = new Step.Committing();
        entries.WhenConfirmed(() => _step = new Step.Cutting(index, end, checkpoint, stored));
    }

    private void Cut(Step.Cutting cutting)
    {
        var (index, end, checkpoint, stored) = cutting;
        log.CutBefore(index);
        backlog.Cut(index, end, checkpoint, stored);
        foreach (var stream in behind.Streams)
        {
            stream.NoteCut(end);
        }

        _step = new Step.Idle();
    }

    // An owner is ahead of the log only if most voters have lost their disks. Its position must not vouch for records that are yet to come.
    private void SkipUsedNumbers(SlotNumbers positions)
    {
        foreach (var slot in backlog.Numbers.Below(positions).Slots())
        {
            if (backlog.Loans.Holds(slot))
            {
                entries.Seal(slot);
                backlog.Numbers[slot] = Math.Max(backlog.Numbers[slot], positions[slot]);
            }
        }
    }

    private static bool IsStored(ClusterSnapshot now, RecordPart part, Dictionary<NodeId, SlotNumbers> reports)
    {
        var holders = default(OwnerSet);
        var owners = now.Ring.AllOwners(part.Slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (reports.GetValueOrDefault(owners[position])?[part.Slot] >= part.Number)
            {
                holders.Add(position);
            }
        }

        return OwnersNeeded.Of(now, part.Slot, isStrict: true).Missing(holders) == 0;
    }

    // Index: the entries before it are to be cut. End: the end of the backlog when that was chosen.
    private abstract record Step
    {
        public sealed record Idle : Step;

        public sealed record Streaming(long Index, long End, Deadline Until) : Step;

        public sealed record Reporting(long Index, long End, ClusterSnapshot Under, Task<Dictionary<NodeId, SlotNumbers>> Reports) : Step;

        public sealed record Committing : Step;

        public sealed record Cutting(long Index, long End, long Checkpoint, HashSet<long> Stored) : Step;
    }
}
