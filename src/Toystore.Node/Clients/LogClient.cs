using Toystore.Commands;
using Toystore.Core.Logs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>This node as a client of one log.</summary>
internal sealed class LogClient
{
    /// <summary>The reply to an operation whose log is out of reach.</summary>
    public static readonly Reply NoMajority = Errors.Of(
        ErrorCause.Unavailable,
        "A majority of the voting nodes cannot be reached; nothing was done. Try again when more nodes are up."
    );

    /// <summary>The reply to an operation for which no leader was found in time.</summary>
    public static readonly Reply NoLeader = Errors.Of(Refusals.NoLeader);

    public LogClient(LogId id, LeaderFinder finder, Sender sender)
    {
        Id = id;
        Finder = finder;
        Sender = sender;
        Reads = new BatchQueue(this);
        Others = new BatchQueue(this);
    }

    /// <summary>The log.</summary>
    public LogId Id { get; }

    /// <summary>The way to its leader.</summary>
    public LeaderFinder Finder { get; }

    /// <summary>The sender of its batches.</summary>
    public Sender Sender { get; }

    /// <summary>The plain reads that wait for a batch. They need not wait for the disks, as a batch with a write does.</summary>
    public BatchQueue Reads { get; }

    /// <summary>All other operations that wait for a batch.</summary>
    public BatchQueue Others { get; }

    /// <summary>The leader's last known <see cref="Running.Stamp"/>.</summary>
    public long Stamp
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Runs an operation that may be repeated, in a batch of its own and in this very log.</summary>
    public async Task<Reply> RunAsync(Operation operation, Deadline deadline, TimeProvider time)
    {
        await Task.Yield(); // leave the caller's log
        while (!deadline.HasPassed(time))
        {
            switch (await Sender.RunAsync([operation], BatchKind.Alone, deadline))
            {
                case [var reply] when reply is not Reply.Skipped:
                    return reply;
                case null when Finder.IsOutOfReach:
                    return NoMajority;
            }
        }

        return NoLeader;
    }
}
