using Toystore.Commands;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>Chooses the log for an operation (docs/protocols/loans.md). Safe to call from any thread.</summary>
/// <remarks>
/// A slot is at its home or at the main log, and only the logs know which. So this class guesses, and a log that lacks the slot sends the
/// operation back. Under <c>order all</c> there is nothing to choose.
/// </remarks>
/// <param name="main">The main log.</param>
/// <param name="find">Returns a set log; null if it has ended.</param>
/// <param name="cluster">The topology.</param>
/// <param name="time">The clock.</param>
internal sealed class LogClients(LogClient main, Func<LogId, LogClient?> find, CurrentCluster cluster, TimeProvider time)
{
    private static readonly TimeSpan GuessLasts = TimeSpan.FromSeconds(1);

    /// <summary>The main log.</summary>
    public LogClient Main => main;

    private Guess[] Guesses => LazyInitializer.EnsureInitialized(ref field, static () => new Guess[Slot.Count]);

    /// <summary>Returns the common home of an operation's slots; the main log if they have none.</summary>
    public static LogId HomeOf(Operation operation, ClusterSnapshot now)
    {
        if (!now.HasSetLogs || SlotOf(operation) is not { } first)
        {
            return LogId.Main;
        }

        var home = now.HomeOf(first);
        foreach (var key in operation.OnlySlot is null ? operation.Keys : [])
        {
            if (now.HomeOf(Slot.Of(key)) != home)
            {
                return LogId.Main;
            }
        }

        return home;
    }

    /// <summary>Returns the log that most likely holds a slot.</summary>
    public LogClient For(Slot slot) => For(slot, cluster.Now.HomeOf(slot), Detour.None);

    /// <summary>Returns the log to which an operation should go next.</summary>
    public LogClient For(Operation operation)
    {
        var home = HomeOf(operation, cluster.Now);
        return home.IsMain ? main : For(SlotOf(operation)!.Value, home, operation.Detour);
    }

    /// <summary>True if there is evidence that no leader can run a slot for this node.</summary>
    public bool IsOutOfReach(Slot slot)
    {
        var home = cluster.Now.HomeOf(slot);
        if (home.IsMain || find(home) is not { } set)
        {
            return main.Finder.IsOutOfReach;
        }

        return Guesses[slot.Index].LostUntil.HasPassed(time)
            ? main.Finder.IsOutOfReach && set.Finder.IsOutOfReach
            : main.Finder.IsOutOfReach || set.Finder.IsOutOfReach;
    }

    /// <summary>
    /// Returns the outcome of an operation's try, and turns one that the other log may run towards that. It is out of reach only if one
    /// log is, and the other is too, or lacks the slot.
    /// </summary>
    /// <param name="operation">The operation.</param>
    /// <param name="asked">The log that was asked.</param>
    /// <param name="reply">Its reply; null if it had no leader.</param>
    /// <param name="isOutOfReach">True if it has none in reach.</param>
    public Reply Follow(Operation operation, LogClient asked, Reply? reply, bool isOutOfReach)
    {
        if (reply is Reply.SendToMain)
        {
            operation.Detour = Detour.NeedsMain;
        }

        if (reply is not (null or Reply.SendElsewhere))
        {
            return reply;
        }

        if (operation.Detour == Detour.NeedsMain || HomeOf(operation, cluster.Now).IsMain)
        {
            return isOutOfReach && asked == main ? LogClient.NoMajority : Reply.SendAgain.Instance;
        }

        ref var guess = ref Guesses[SlotOf(operation)!.Value.Index];
        if (isOutOfReach && operation.Detour != Detour.None)
        {
            guess.LostUntil = Deadline.After(GuessLasts, time);
        }

        if (isOutOfReach && !guess.LostUntil.HasPassed(time))
        {
            return LogClient.NoMajority;
        }

        guess.AtMainUntil = asked == main ? default : Deadline.After(GuessLasts, time);
        operation.Detour =
            reply is null && !isOutOfReach ? Detour.None
            : asked == main ? Detour.ToHome
            : Detour.ToMain;
        return Reply.SendAgain.Instance;
    }

    private static Slot? SlotOf(Operation operation) =>
        operation.OnlySlot ?? (operation.Keys.IsEmpty ? operation.RoutedBy : Slot.Of(operation.Keys[0]));

    private LogClient For(Slot slot, LogId home, Detour detour)
    {
        var goesHome = detour == Detour.ToHome || (detour == Detour.None && !home.IsMain && !IsGuessedAtMain(slot));
        return (goesHome ? find(home) : null) ?? main;
    }

    private bool IsGuessedAtMain(Slot slot) => Guesses[slot.Index].AtMainUntil is { Timestamp: not 0 } until && !until.HasPassed(time);

    // Threads may race for these, since a wrong guess only costs a round trip.
    private struct Guess
    {
        public Deadline AtMainUntil;
        public Deadline LostUntil; // an operation has found neither log able to run the slot
    }
}
