using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Client;

/// <summary>The kinds of call, by when they may be sent again after a node has received them.</summary>
internal enum CallKind
{
    /// <summary>Changes nothing, so several nodes may run it at once.</summary>
    Read,

    /// <summary>An operator's order, which does no harm if it is repeated after its connection has broken.</summary>
    Order,

    /// <summary>Is sent again only if its node has said that it did nothing, or if it <see cref="Call.IsNumbered"/>.</summary>
    Write,
}

/// <summary>A call as its caller describes it. It has either a <see cref="Shared"/> form or a <see cref="Request"/>.</summary>
/// <param name="Kind">The kind of the call.</param>
/// <param name="Limit">The time limit. A write that is sent late has that long again for its answer.</param>
internal readonly record struct Call(CallKind Kind, TimeSpan Limit)
{
    /// <summary>The call in the form that a shared connection carries.</summary>
    public SharedCall? Shared { get; init; }

    /// <summary>Creates the request for a node.</summary>
    public Func<Uri, HttpRequestMessage>? Request { get; init; }

    /// <summary>The key whose owners are tried first; empty if there is none.</summary>
    public Key Key { get; init; }

    /// <summary>The only node to ask; null to let <see cref="CallRouter"/> choose.</summary>
    public NodeLink? OnlyAt { get; init; }

    /// <summary>True if the call concerns the node that answers it, so that only the listed nodes may get it.</summary>
    public bool IsForListedNode { get; init; }

    /// <summary>True if the node may wait for an element.</summary>
    public bool MayBlock { get; init; }

    /// <summary>
    /// True if the call may travel on a shared connection, given its size. One that waits for an element and takes it gets a request of its
    /// own, so that the node notices when the caller has left.
    /// </summary>
    public bool MayShare => Shared is not null && (!MayBlock || Shared.OnlyWaits);

    /// <summary>True for a wait that takes nothing. It ends as soon as its node is found silent, and its caller repeats it.</summary>
    public bool OnlyWaits => MayBlock && Shared is { OnlyWaits: true };

    /// <summary>
    /// True for a write that gets a number, and so may be sent again. One that names its own quorum, or leaves siblings, never goes through
    /// the log. One that blocks runs many times there.
    /// </summary>
    public bool IsNumbered =>
        Kind == CallKind.Write
        && !MayBlock
        && (
            Shared is SharedCall.Write { Options: var options }
                ? options is { DependsOnValue: true } or { W: null, Context: null, Policy: not ConflictPolicy.Siblings }
                : Shared is not null
        );

    /// <summary>True if cancelling ends the call only until it is sent, because its reply may hold what it has removed.</summary>
    public bool MustBeAwaited { get; init; }

    /// <summary>True if the call fails as soon as all nodes have refused it, and gets no second try for being slow.</summary>
    public bool FailsFast { get; init; }
}
