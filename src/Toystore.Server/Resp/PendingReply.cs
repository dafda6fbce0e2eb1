using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>An entry in the queue of replies: a reply that is awaited, or a marker between replies.</summary>
internal readonly record struct PendingReply(ValueTask<Reply> Reply)
{
    /// <summary>True for a marker without a reply: messages wait for the client.</summary>
    public bool IsWake { get; init; }

    /// <summary>The command that was run; null if none was.</summary>
    public Command? Command { get; init; }

    /// <summary>The request, whose memory is released after the reply.</summary>
    public RespRequest? Request { get; init; }

    /// <summary>The request as client-side caches see it; null if it does not matter to any.</summary>
    public TrackedRequest? Tracked { get; init; }

    /// <summary>The place of the request among those of its connection.</summary>
    public PipelinePlace Place { get; init; }

    /// <summary>The timestamp at which the request began.</summary>
    public long Began { get; init; }

    /// <summary>True if the client wants no reply to the request.</summary>
    public bool IsSilent { get; init; }

    /// <summary>True if the reply counts for the client's backlog until it is sent.</summary>
    public bool IsCounted { get; init; }

    /// <summary>
    /// The sending of earlier replies, for a marker that waits for it: false once the client is gone. Null for other entries.
    /// </summary>
    public Task<bool>? Sent { get; init; }

    /// <summary><c>GET</c>s that follow each other; null for other entries.</summary>
    public PipelinedGets? Gets { get; init; }

    /// <summary>Operations that follow each other; null for other entries.</summary>
    public PipelinedOperations? Operations { get; init; }

    /// <summary>
    /// The source to complete when all earlier entries have ended, for a marker that reports this. Null for other entries.
    /// </summary>
    public TaskCompletionSource<bool>? Reached { get; init; }
}
