using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Calls;

/// <summary>A call that may travel on the connection which a client's callers share (docs/protocols/calls.md).</summary>
internal abstract record SharedCall
{
    /// <summary>The name of the protocol in the header <c>Upgrade</c>.</summary>
    public const string Protocol = "toystore-calls/2";

    /// <summary>The protocol of clients up to 0.9.0, which send no waits, and no call over <see cref="BytesMax"/>.</summary>
    public const string FirstProtocol = "toystore-calls/1";

    /// <summary>The number of calls of one connection that a node runs at once, beside its waits.</summary>
    public const int UnderwayMax = 256;

    /// <summary>The number of calls of one connection that may <see cref="OnlyWaits">only wait</see> at once.</summary>
    public const int WaitsMax = 8192;

    /// <summary>The size of a call, in bytes, above which it gets a request of its own.</summary>
    public const int BytesMax = 16 << 10;

    /// <summary>The larger limit for <see cref="Commands"/>, which has space for the longest script of work queues.</summary>
    public const int CommandBytesMax = 32 << 10;

    /// <summary>
    /// The number of unwritten bytes up to which a node adds large replies to a connection. Beyond it, a read whose reply is over
    /// <see cref="BytesMax"/> is repeated as a request of its own.
    /// </summary>
    public const int ReadBytesMax = 1 << 20;

    private const int WaitBytesMax = 2 << 10;

    private SharedCall() { }

    /// <summary>The try of a numbered write that this call is; null if it has no number.</summary>
    public CallTry? Try { get; init; }

    /// <summary>
    /// True if the call may begin at any owner of its key. All others go to its first owner, since the readers of quorum writes would see
    /// siblings if those met at different owners.
    /// </summary>
    public bool SuitsAnyOwner =>
        this is Read or OnKey or Write { Options: { Policy: ConflictPolicy.LastWriteWins, DependsOnValue: false, RequestId: null } };

    /// <summary>True if the call fits into a frame.</summary>
    public bool IsSmall => CallCodec.BytesOf(this) <= (this is Commands ? CommandBytesMax : BytesMax);

    /// <summary>
    /// True for the call with which queues wait: a short <c>BLMOVE</c> from the head of a list to its head. It changes nothing, so no item
    /// is lost if its caller has left.
    /// </summary>
    public bool OnlyWaits =>
        this is OnKey({ Name: "BLMOVE", Arguments: [var target, var from, var to, _] } command)
        && Ascii.EqualsIgnoreCase(from.Span, "LEFT"u8)
        && Ascii.EqualsIgnoreCase(to.Span, "LEFT"u8)
        && target.Span.SequenceEqual(Databases.NameOf(command.Key).Span)
        && CallCodec.BytesOf(this) <= WaitBytesMax;

    /// <summary>A read of a key.</summary>
    public sealed record Read(Key Key, ReadOptions Options) : SharedCall;

    /// <summary>A write or, without a value, a delete or the <see cref="WriteOptions.Update"/> in its options.</summary>
    public sealed record Write(Key Key, Value? Value, WriteOptions Options) : SharedCall;

    /// <summary>A command on one key.</summary>
    public sealed record OnKey(KeyCommand Command) : SharedCall;

    /// <summary>Any command, or a transaction.</summary>
    public sealed record Commands(CommandRequest Request) : SharedCall;
}

/// <summary>A frame that a node sends on a shared connection.</summary>
internal abstract record SharedReply
{
    private SharedReply() { }

    /// <summary>
    /// The call has succeeded, with a <see cref="ReadOutcome"/>, a <see cref="WriteOutcome"/> or a <see cref="CommandOutcome"/>.
    /// </summary>
    public sealed record Succeeded(object Outcome) : SharedReply;

    /// <summary>The call has failed, with the status, the headers and the body that a request of its own would have got.</summary>
    public sealed record Failed(int Status, (string Name, string Value)[] Headers, ReadOnlyMemory<byte> Problem) : SharedReply;

    /// <summary>The call has changed nothing, and has to be sent as a request of its own.</summary>
    public sealed record SendAlone : SharedReply;

    /// <summary>The node asks for no new calls, and for the connection to be closed when the others are answered.</summary>
    public sealed record Closing : SharedReply;
}
