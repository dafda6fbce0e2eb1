using Toystore.Commands;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <summary>The paths on which a command about keys runs.</summary>
internal enum CommandPath
{
    /// <summary>Through any owner, by <see cref="StoreCommand.RunAnywhereAsync"/>.</summary>
    AnyOwner,

    /// <summary>As an operation for the leader.</summary>
    Leader,

    /// <summary>As an operation that is run again until it finds elements.</summary>
    Waiting,
}

/// <summary>
/// Chooses the paths of one client's requests, for Redis connections, HTTP and .NET callers alike. It runs nothing: a connection has to
/// know the path first, to tell whether the request waits for earlier ones (<see cref="ConnectionRuns"/>).
/// </summary>
internal readonly struct PathChooser(ClientState client, FindCommands findCommands)
{
    /// <summary>Returns the path of a request.</summary>
    public CommandPath PathOf(StoreCommand command, Words request)
    {
        // INCR is declared with WritesAnywhere, because a merging counter needs the path through any owner. An ordinary INCR still goes to
        // the leader: CommandChoice then returns the command's queued form, which RequestStarter passes to QueueOperationAsync.
        if (command.Waits(request))
        {
            return CommandPath.Waiting;
        }

        if (command.RunAnywhereAsync is null || client.ReadsWatched(command, request) || command.NeedsLeader?.Invoke(request) == true)
        {
            return CommandPath.Leader;
        }

        // A node that is starting or was just paused refuses writes, but may take them again before this one begins. So the path must not
        // depend on that, or the command would run in steps.
        if (findCommands(writes: false, out var problem) is not { } commands)
        {
            var isForNow = problem is Reply.Error { Cause: ErrorCause.Transient };
            return isForNow && command is { IsWrite: true, KeyLast: not 1 } ? CommandPath.Leader : CommandPath.AnyOwner;
        }

        var (hasLocal, isMixed) = commands.KindsOfKeys(command, request);
        if (hasLocal && !command.IsPlainReadOrWrite(request))
        {
            return CommandPath.Leader; // the router of operations refuses it
        }

        if (hasLocal && !isMixed)
        {
            return CommandPath.AnyOwner;
        }

        // Operations have the cluster's quorums. With others, an atomic one reaches the leader as an update.
        var takesLog = command.IsWrite ? client is { R: null, W: null } && WritesAlike(commands, command, request) : client.R is null;
        return takesLog || command.IsAtomicAcrossSlots ? CommandPath.Leader : CommandPath.AnyOwner;
    }

    /// <summary>True if a request names a local key, and is more than a plain read or write.</summary>
    public bool MisusesLocalKey(StoreCommand command, Words request) =>
        findCommands(writes: false, out _)?.KindsOfKeys(command, request).HasLocal == true && !command.IsPlainReadOrWrite(request);

    // True for a write that has a valid key, and no key that is a merging counter.
    private static bool WritesAlike(CommandRouter commands, StoreCommand command, Words request)
    {
        var hasKey = false;
        foreach (var word in command.KeysOf(request))
        {
            if (request.TryKeyInPlace(word, out var key))
            {
                hasKey = true;
                if (!commands.WritesAlike(key))
                {
                    return false;
                }
            }
        }

        return hasKey;
    }
}
