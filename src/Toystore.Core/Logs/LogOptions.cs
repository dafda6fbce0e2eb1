namespace Toystore.Core.Logs;

/// <summary>The times and sizes of the log's protocol. Safety depends on none of them, unless a disk has silently lost writes.</summary>
internal sealed record LogOptions
{
    /// <summary>The time between a leader's heartbeats, and the longest pause before a question is repeated.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The time without any message after which a voter counts as unreachable. Answers never wait for a disk.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromMilliseconds(800);

    /// <summary>The head start that a voter gives to each one that ranks before it, when there is no leader.</summary>
    public TimeSpan Stagger { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The time after which a candidate gives up a step of its election. It is long, since promises wait for disks.</summary>
    public TimeSpan StepTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The pause before a question is repeated for the first time. It doubles up to <see cref="Heartbeat"/>.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The size at which a message takes no further entry.</summary>
    public int MessageBytesMax { get; init; } = 1 << 20;

    /// <summary>The size of the unacknowledged entries at which a follower is sent no further message with entries.</summary>
    public int WindowBytesMax { get; init; } = 8 << 20;
}
