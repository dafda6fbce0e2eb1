using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core.Logs;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>The operations of one client that wait in the <see cref="Pipeline"/>, whose lock guards them.</summary>
internal sealed class ClientLine(ClientState? client, LogId home)
{
    /// <summary>The client; null for a single operation that no other has to wait for.</summary>
    public ClientState? Client => client;

    /// <summary>The home of their slots when they came; the main log for those of several homes.</summary>
    public LogId Home => home;

    /// <summary>The operations that are not under way, in order.</summary>
    public List<WaitingOperation> Waiting { get; } = [];

    /// <summary>The timestamp of the client's last reply.</summary>
    public long AnsweredAt { get; set; }

    /// <summary>True if its last batch has found no leader.</summary>
    public bool HasFailed { get; set; }
}

/// <summary>An operation in the <see cref="Pipeline"/>.</summary>
internal sealed class WaitingOperation(Operation operation, IReplyReceiver receiver, int number)
{
    /// <summary>The commands.</summary>
    public Operation Operation => operation;

    /// <summary>The receiver of the reply.</summary>
    public IReplyReceiver Receiver => receiver;

    /// <summary>The number by which the receiver knows the operation.</summary>
    public int Number => number;

    /// <summary>The span of its request; null if it has none.</summary>
    public Activity? Span { get; } = Spans.Current;

    /// <summary>The line; null until a batch has taken the operation from it.</summary>
    public ClientLine? Line { get; set; }

    /// <summary>The steps that end the operation in the place of a batch; null if it goes into one.</summary>
    public Func<ValueTask<Reply>>? Steps { get; set; }

    /// <summary>True if the leader has sent it back, so that it would not hold up other clients.</summary>
    public bool GoesAlone { get; set; }

    /// <summary>The timestamp at which it came.</summary>
    public long WaitsSince { get; set; }
}
