using System.Diagnostics;
using Toystore.Calls;

namespace Toystore.Client;

/// <summary>Connections to one node that carry attempts.</summary>
internal interface IAttemptCarrier
{
    /// <summary>The watch over the connections.</summary>
    SilenceWatch Watch { get; }

    /// <summary>Stops working for an attempt whose call has ended.</summary>
    void Abandon(Attempt attempt);
}

/// <summary>
/// One try of a call at one node. It is either sent or withdrawn, never both, so a write that is withdrawn may go elsewhere. Safe to use
/// from any thread.
/// </summary>
internal sealed class Attempt(PendingCall call, NodeLink link, TimeSpan beganAt)
{
    private static readonly Sent Abandoned = new Sent.Nowhere("The call has ended.");

    private volatile Stage _stage;
    private Sent? _result;
    private volatile bool _isStalled;
    private volatile bool _isAnswering;

    private enum Stage
    {
        Waiting,
        Sent,
        Withdrawn,
    }

    /// <summary>The call.</summary>
    public ref readonly Call Call => ref call.Call;

    /// <summary>The caller's span; null outside a trace.</summary>
    public Activity? Span => call.Span;

    /// <summary>The node.</summary>
    public NodeLink Link => link;

    /// <summary>The time at which the attempt was sent or, until then, began.</summary>
    public TimeSpan Since { get; private set; } = beganAt;

    /// <summary>The numbered write whose try this is; null for any other call.</summary>
    public NumberedWrite? Write { get; init; }

    /// <inheritdoc cref="CallTry.IsRepeat"/>
    public bool IsRepeat { get; init; }

    /// <summary>The connections that carry the attempt.</summary>
    public IAttemptCarrier? Carrier { get; set; }

    /// <summary>The number of the attempt on its shared connection.</summary>
    public uint Number { get; set; }

    /// <summary>True if the node may have received the call.</summary>
    public bool IsSent => _stage == Stage.Sent;

    /// <summary>True if the node was found silent after the attempt was sent.</summary>
    public bool IsStalled => _isStalled;

    /// <summary>True once the answer has begun to arrive.</summary>
    public bool IsAnswering
    {
        get => _isAnswering;
        set => _isAnswering = value;
    }

    /// <summary>The result; null while the attempt is under way.</summary>
    public Sent? Result => Volatile.Read(ref _result);

    /// <summary>Returns the number with which the call is sent; null if it has none.</summary>
    public CallTry? TakeNumber() => Write?.TryOf(IsRepeat);

    /// <summary>Asks to send the call. Returns false if it was sent before, or withdrawn.</summary>
    public bool TryMarkSent(TimeSpan now)
    {
        Since = now;
        return Interlocked.CompareExchange(ref _stage, Stage.Sent, Stage.Waiting) == Stage.Waiting;
    }

    /// <summary>Makes sure that the call is not sent. Returns false if it has been.</summary>
    public bool TryWithdraw() => Interlocked.CompareExchange(ref _stage, Stage.Withdrawn, Stage.Waiting) != Stage.Sent;

    /// <summary>Ends the attempt. Only the first result counts.</summary>
    public void Complete(Sent result)
    {
        if (Interlocked.CompareExchange(ref _result, result, null) is null)
        {
            call.Wake();
        }
        else
        {
            Discard(result);
        }
    }

    /// <summary>Reports that the node is silent. An attempt that has been sent goes on, since its answer may still come.</summary>
    public void Stall()
    {
        if (TryWithdraw())
        {
            Complete(Sent.Unreached.Silent);
        }
        else
        {
            _isStalled = true;
            call.Wake();
        }
    }

    /// <summary>Gives the attempt up, with any result that it has.</summary>
    public void Abandon()
    {
        TryWithdraw();
        Discard(Interlocked.Exchange(ref _result, Abandoned));
        Carrier?.Abandon(this);
    }

    private static void Discard(Sent? result) => (result as Sent.Streaming)?.Response.Dispose();
}
