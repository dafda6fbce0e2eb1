using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>The last write of each lane of the .NET clients, so that none runs twice (docs/protocols/calls.md).</summary>
/// <remarks>
/// A batch's receipt cannot serve here, since the tries of a write come through different nodes. A client knows no index of the log either,
/// so its numbers are times, and so is the horizon. A wrong clock can only get a write refused.
/// </remarks>
internal sealed class CallReceipts(TimeProvider time)
{
    /// <summary>The number of receipts above which the oldest are forgotten early.</summary>
    public const int CountMax = 1 << 16;

    private const long BytesMax = 64 << 20;
    private const long AheadTicksMax = 30 * TimeSpan.TicksPerSecond; // a number further ahead would take the horizon past other clients

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);
    private static readonly Reply GivenUp = Errors.MaybeDone("Its client has given it up, and has sent the next write.");

    private readonly Dictionary<ulong, CallReceipt> _byLane = [];

    /// <summary>The highest number of any forgotten receipt. A write that is not above it may have run without a trace.</summary>
    public long Horizon { get; private set; }

    /// <summary>All receipts.</summary>
    public IReadOnlyCollection<CallReceipt> All => _byLane.Values;

    /// <summary>The length that the receipts have in a checkpoint, in bytes.</summary>
    public long LoggedBytes => All.Sum(static receipt => receipt.Bytes);

    /// <summary>True for a reply that all tries of a write get. After any other, a later try may still run.</summary>
    public static bool Settles(Reply reply) =>
        reply
            is not (
                Reply.Skipped
                or Reply.Error { Cause: not (null or ErrorCause.WrongType or ErrorCause.TooLarge or ErrorCause.TooManySiblings) }
            );

    /// <summary>Returns the <see cref="CallTry.Mark"/> for the reply to a try.</summary>
    public static string? MarkOf(Reply reply) =>
        Settles(reply) ? CallTry.Settled
        : reply is Reply.Error { Cause: ErrorCause.Transient } error && CallTry.TimeIn(error.Text) is { } ticks ? CallTry.MarkOfTime(ticks)
        : null;

    /// <summary>Returns the reply for a try that must not run; null for one that may.</summary>
    public Reply? ReplyTo(CallTry call)
    {
        if (_byLane.TryGetValue(call.Lane, out var last) && call.Number <= last.Number)
        {
            return call.Number == last.Number ? OperationCodec.DecodeReplies(last.Reply)![0] : GivenUp;
        }

        var present = Math.Max(time.GetUtcNow().UtcTicks, Horizon + 1);
        return call.Number > Horizon && call.Number <= present + AheadTicksMax
            ? null
            : Errors.Of(ErrorCause.Transient, $"The write is too old, or its client's clock is wrong: {CallTry.MarkOfTime(present)}");
    }

    /// <summary>Keeps the reply of a try that has run. Returns the receipt to log; null if there is none.</summary>
    public CallReceipt? Keep(CallTry call, Reply reply) =>
        Settles(reply) ? Keep(call.Lane, call.Number, OperationCodec.Encode([reply])) : default(CallReceipt?);

    /// <summary>Keeps a receipt that an earlier leader has logged.</summary>
    public void Replay(CallReceipt receipt) => Keep(receipt.Lane, receipt.Number, receipt.Reply.ToArray());

    /// <summary>Keeps a receipt of another log, unless it is outdated. Returns true if it has to be logged.</summary>
    public bool TryKeep(CallReceipt receipt)
    {
        var isNew = receipt.Number > _byLane.GetValueOrDefault(receipt.Lane).Number && receipt.Number > Horizon;
        if (isNew)
        {
            Replay(receipt);
        }

        return isNew;
    }

    /// <summary>Notes that writes up to a number may have run without a trace.</summary>
    public void RaiseHorizon(long horizon) => Horizon = Math.Max(Horizon, horizon);

    /// <summary>Forgets all receipts, at a checkpoint. It repeats those that still count.</summary>
    public void Clear() => _byLane.Clear();

    /// <summary>Forgets the lanes that have been silent for a minute, and the oldest of those beyond the limits.</summary>
    public void ForgetOld()
    {
        foreach (var receipt in All.Where(each => each.KeptUntil.HasPassed(time)).ToList())
        {
            Forget(receipt);
        }

        var bytes = LoggedBytes;
        if (IsTooMuch())
        {
            foreach (var receipt in All.OrderBy(static each => each.Number).ToList().TakeWhile(_ => IsTooMuch()))
            {
                bytes -= receipt.Bytes;
                Forget(receipt);
            }
        }

        bool IsTooMuch() => _byLane.Count > CountMax || bytes > BytesMax;
    }

    // A long operation may end after the next write of its lane.
    private CallReceipt Keep(ulong lane, long number, ReadOnlyMemory<byte> reply)
    {
        var receipt = new CallReceipt(lane, number, reply, Deadline.After(Lifetime, time));
        if (number > _byLane.GetValueOrDefault(lane).Number)
        {
            _byLane[lane] = receipt;
        }

        return receipt;
    }

    private void Forget(CallReceipt receipt)
    {
        RaiseHorizon(receipt.Number);
        _byLane.Remove(receipt.Lane);
    }
}

/// <summary>The leader's record of one numbered write.</summary>
/// <param name="Lane">See <see cref="CallTry.Lane"/>.</param>
/// <param name="Number">See <see cref="CallTry.Number"/>.</param>
/// <param name="Reply">The encoded reply.</param>
/// <param name="KeptUntil">The time at which the lane may be forgotten.</param>
internal readonly record struct CallReceipt(ulong Lane, long Number, ReadOnlyMemory<byte> Reply, Deadline KeptUntil)
{
    /// <summary>The approximate length in an entry, in bytes.</summary>
    public long Bytes => 20 + Reply.Length;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static CallReceipt Read(ref ByteReader from) => new(from.U64(), (long)from.U64(), from.Counted(), KeptUntil: default);

    /// <summary>Writes the receipt.</summary>
    public void Write(ByteWriter to)
    {
        to.U64(Lane);
        to.U64((ulong)Number);
        to.Counted(Reply.Span);
    }
}
