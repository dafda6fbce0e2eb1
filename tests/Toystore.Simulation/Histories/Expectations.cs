using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>An exact causal model of the run, which says what each read must and must not show.</summary>
/// <remarks>
/// <para>
/// Everything is reduced to facts of the form "so many owners know of this write" (<see cref="Fact"/>): W of them when its client was told
/// that it is done; R of them, or W after a write-back, when a read showed it. A read by R owners must know what they know if both sets
/// overlap: copies + R &gt; N. Only owners count: what members did that stand in for them (a sloppy quorum) says nothing until they have
/// passed it on.
/// </para>
/// <list type="bullet">
/// <item>A value known in this way must show, unless a write that may have happened may have seen and replaced it.</item>
/// <item>If such a write may have replaced it, that one must show, or what may have replaced it in turn (<see cref="Succession"/>).</item>
/// <item>A value must not show if each of its dots is covered by the context of a write that is known so, or of a read that is known so and
/// did not show it; or, if it was sent once and so has one dot, if the client of a write that is known so was shown it.</item>
/// </list>
/// <para>
/// A write that is concurrent with a read may or may not count. A write that is sent again through another node after it was replaced may
/// stand beside what replaced it: it has a second dot, which nobody had seen. That is why dots count, and names only where there is one
/// dot.
/// </para>
/// </remarks>
internal sealed class Expectations(History history, DotLedger ledger, Clocks clocks, Group group = default)
{
    /// <summary>True for the reads of a backup. They ask stand-ins too, and meet every write that W members have.</summary>
    public bool AsksAllMembers { get; init; }

    /// <summary>The region whose members a backup asks beside the voters (regions.md, rule 15).</summary>
    public Group Near { get; init; }

    /// <summary>The read that is being judged; null for any other question.</summary>
    private ReadOp? Reader { get; init; }

    /// <summary>Returns the model for the requests that another group serves.</summary>
    public Expectations In(Group other) =>
        other == group ? this : new(history, ledger, clocks, other) { AsksAllMembers = AsksAllMembers, Near = Near };

    /// <summary>
    /// The fact that makes a read by <paramref name="r"/> owners that begins at <paramref name="begin"/> know of a write; null if there is
    /// none. <paramref name="also"/>: dots that the same owners must not have lost.
    /// </summary>
    public Fact? Proof(WriteOp write, int r, long begin, IReadOnlyList<Dot>? also = null)
    {
        var key = history.Of(write.Key);
        foreach (var fact in MayBeAcrossPartition(write, begin) ? [] : write.Facts)
        {
            if (
                fact.Known < begin
                && Meet(key, fact, 0, r)
                && Meet(
                    key,
                    fact,
                    Math.Max(
                        ledger.Lost(write.Dots, fact, write.Key),
                        also is null ? 0 : ledger.Lost([.. write.Dots, .. also], fact, write.Key)
                    ),
                    r
                )
            )
            {
                return fact;
            }
        }

        return null;
    }

    /// <summary>
    /// Values of a key that a read by <paramref name="r"/> owners that began at <paramref name="begin"/> and ends now must show, and why.
    /// Only under the policy of siblings.
    /// </summary>
    public List<(WriteOp Value, Fact Proof)> MustShow(KeyHistory key, int r, long begin)
    {
        var must = new List<(WriteOp Value, Fact Proof)>();
        foreach (var value in key.Settled)
        {
            if (
                !value.IsDelete
                && !value.MayBeReplaced
                && !clocks.MayHaveExpired(value)
                && !key.Pending.Exists(other => other.MayReplace(value))
                && Proof(value, r, begin) is { } proof
            )
            {
                must.Add((value, proof));
            }
        }

        return must;
    }

    /// <summary>
    /// The operation after which a read by <paramref name="r"/> owners that began at <paramref name="begin"/> must not show a value; null
    /// if there is none. Only under the policy of siblings.
    /// </summary>
    public Operation? WhyGone(KeyHistory key, WriteOp value, int r, long begin)
    {
        if (value.Attempts == 1)
        {
            foreach (var other in key.Settled)
            {
                if (other.Replaces.Contains(value.Name) && other != value && Proof(other, r, begin, value.Dots) is not null)
                {
                    return other;
                }
            }
        }

        Operation? why = null;
        foreach (var dot in value.Dots)
        {
            why = WhyGone(key, value, dot, r, begin);
            if (why is null)
            {
                return null;
            }
        }

        return why;
    }

    /// <summary>Says what is wrong with a read that ends now.</summary>
    public void Judge(ReadOp read)
    {
        var key = history.Of(read.Key);
        var its = new Expectations(history, ledger, clocks, group)
        {
            AsksAllMembers = AsksAllMembers,
            Near = Near,
            Reader = read,
        };
        if (key.IsLastWrite)
        {
            its.JudgeLastWrite(key, read);
        }
        else
        {
            its.JudgeSiblings(key, read);
        }

        foreach (var value in read.Shown)
        {
            if (clocks.HadExpired(value, read))
            {
                read.Findings.Add(new Finding(FindingKind.Expired, value, null, null));
            }
        }
    }

    /// <summary>
    /// The last write of a key, as far as a read, or another write, by <paramref name="r"/> owners that begins at <paramref name="begin"/>
    /// must know it. Only under last-write-wins.
    /// </summary>
    public (WriteOp Write, Fact Proof)? LastWrite(KeyHistory key, int r, long begin, bool isRead)
    {
        (WriteOp Write, Fact Proof)? last = null;
        foreach (var write in key.Settled)
        {
            foreach (var fact in MayBeAcrossPartition(write, begin) ? [] : write.Facts)
            {
                if (
                    fact.Known < begin
                    && fact.Floor.CompareTo(last?.Proof.Floor ?? default) > 0
                    && Meet(key, fact, ledger.Lost(write.Dots, fact, write.Key, saysSo: isRead), r)
                )
                {
                    last = (write, fact);
                }
            }
        }

        return last;
    }

    // The log and the owners that are cut off from it miss each other's writes, even if these owners are a quorum. Until the log has their
    // write, only a read that asks them must see it, or one through the owner that has answered it (writing-behind.md, rule 37).
    private bool MayBeAcrossPartition(WriteOp write, long begin)
    {
        if (write.IsOfLog)
        {
            return Reader is { MayLackLog: true };
        }

        return write.LoggedAt > begin
            && !AsksAllMembers
            && Reader is not ({ AsksOwners: true } or { Client: Operation.LastReader })
            && !(Reader?.Process == write.Process && ledger.OwnersOf(write.Key).Contains(write.Node));
    }

    // Quorums of different groups need not overlap.
    private bool Meet(KeyHistory key, Fact fact, int lost, int r)
    {
        if (group == Group.All)
        {
            return history.IsElastic ? fact.IsWhole && lost == 0 : fact.Copies > lost;
        }

        if (group == Group.Unknown)
        {
            return false;
        }

        var quorums = history.Groups.QuorumsOf(key.Key, group);
        return fact.Group == Group.All ? lost == 0 && r >= quorums.Reads : fact.Group == group && Meet(quorums, fact, lost, r);
    }

    // True if a read overlaps with the holders: together they exceed the number of owners. Moves preserve only whole quorums, and only
    // while no disk loss goes undetected.
    private bool Meet(Quorums quorums, Fact fact, int lost, int r) =>
        AsksAllMembers ? MeetAnywhere(quorums, fact, lost)
        : history.IsElastic ? fact.IsWhole && lost == 0 && r >= quorums.Reads && quorums.Reads + quorums.Writes > quorums.Copies
        : fact.Copies - lost + r > quorums.Copies;

    // A stand-in does not say what it has lost, and an owner is not given back what only stand-ins have beside it.
    private bool MeetAnywhere(Quorums quorums, Fact fact, int lost) =>
        fact.By is WriteOp { Outcome: WriteOutcome.Done { StandIns: > 0 } done } write
            ? (!write.MayHaveFallenBack || history.Groups.RegionOf(write.Node) == Near)
                && done.Copies >= quorums.Writes
                && lost == 0
                && !write.Dots.Exists(dot => ledger.LossesOf(dot).Count + ledger.HintLossesOf(dot).Count > 0)
        : history.IsElastic ? fact.IsWhole && lost == 0
        : fact.Copies - lost >= quorums.Writes;

    private void JudgeSiblings(KeyHistory key, ReadOp read)
    {
        foreach (var (value, proof) in MustShow(key, read.Heard, read.Begin))
        {
            if (!read.Shown.Contains(value))
            {
                read.Findings.Add(new Finding(FindingKind.Missing, value, proof, null));
            }
        }

        foreach (var (value, dots) in Succession.Vanished(key, read.Shown, write => Proof(write, read.Heard, read.Begin) is null))
        {
            if (value.MayBeReplaced && Proof(value, read.Heard, read.Begin, dots) is { } proof)
            {
                read.Findings.Add(new Finding(FindingKind.Vanished, value, proof, null));
            }
        }

        foreach (var value in read.Shown)
        {
            if (WhyGone(key, value, read.Heard, read.Begin) is { } why)
            {
                read.Findings.Add(new Finding(FindingKind.Returned, value, null, why));
            }

            if (read.Context is { } context && value.Dots.Count > 0 && !value.Dots.Exists(context.Covers))
            {
                read.Findings.Add(new Finding(FindingKind.Uncovered, value, null, null));
            }
        }
    }

    private void JudgeLastWrite(KeyHistory key, ReadOp read)
    {
        if (read.Shown.Count > 1)
        {
            read.Findings.Add(new Finding(FindingKind.Several, read.Shown[0], null, null));
        }

        if (
            LastWrite(key, read.Heard, read.Begin, isRead: true) is not { } last
            || MayBeReplacedFromBehind(key, last.Write, last.Proof.Floor)
        )
        {
            return;
        }

        if (read.Shown.Count > 0)
        {
            var shown = read.Shown[^1];
            if (
                shown != last.Write
                && shown.Begin < last.Proof.Known
                && shown.Dots.Count > 0
                && shown.Highest.CompareTo(last.Proof.Floor) < 0
            )
            {
                read.Findings.Add(new Finding(FindingKind.Outrun, shown, last.Proof, last.Write));
            }

            return;
        }

        // A delete or an expired value may have a higher dot.
        if (
            !key.Writes.Exists(other =>
                (other.IsDelete || clocks.MayHaveExpired(other)) && other.MayHaveHappened && other.Highest.CompareTo(last.Proof.Floor) >= 0
            )
        )
        {
            read.Findings.Add(new Finding(FindingKind.Missing, last.Write, last.Proof, null));
        }
    }

    /// <summary>
    /// True if a reading is so far ahead of the clock of the node that coordinated a write that this need not adopt it, and so may have
    /// minted a lower one for what is later.
    /// </summary>
    public bool IsClockToBlame(WriteOp write, Dot ahead)
    {
        var coordinator = ledger.IndexOf(write.Highest.Actor.Node);
        return clocks.LastSet >= write.Begin
            || coordinator < 0
            || ahead.Time.Physical.ToDateTimeOffset() >= write.ClocksAtBegin[coordinator] + clocks.SkewMax;
    }

    /// <summary>
    /// True if another write may have replaced this one with a lower dot: a coordinator takes what it holds for seen, also where its clock
    /// is so wrong that it cannot mint above that.
    /// </summary>
    public bool MayBeReplacedFromBehind(KeyHistory key, WriteOp last, Dot floor) =>
        key.Writes.Exists(other =>
            other != last
            && other.MayHaveHappened
            && other.Dots.Count > 0
            && other.Highest.CompareTo(floor) < 0
            && (other.Told != Told.Done || other.End > last.Begin)
            && IsClockToBlame(other, floor)
        );

    private Operation? WhyGone(KeyHistory key, WriteOp value, Dot dot, int r, long begin)
    {
        Dot[] dots = [dot];
        foreach (var other in key.Settled)
        {
            if (other != value && other.Seen is { } seen && seen.Vector.Covers(dot) && Proof(other, r, begin, dots) is not null)
            {
                return other;
            }
        }

        // An expired value is absent from reads without having been replaced.
        foreach (var absence in value.ExpiresAt is null && Reader is not { MayLackLog: true } ? key.Absences : [])
        {
            if (
                absence.Fact.Known < begin
                && absence.Context.Covers(dot)
                && !absence.Shown.Contains(value.Name)
                && Meet(key, absence.Fact, ledger.Lost(dots, absence.Fact, key.Key), r)
            )
            {
                return absence.Fact.By;
            }
        }

        return null;
    }
}
