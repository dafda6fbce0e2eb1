using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>The action of a command: runs a request, and returns the reply.</summary>
internal delegate ValueTask<Reply> CommandAction(RespSession session, RespRequest request);

/// <summary>A command of the Redis protocol: its name, the shape of its requests, and its action.</summary>
/// <param name="Name">The name, in lower case.</param>
/// <param name="Arity">The number of words in a request, including the name; a negative number stands for that many or more.</param>
/// <param name="RunAsync">The action that runs a request.</param>
internal sealed record Command(string Name, int Arity, CommandAction RunAsync)
{
    /// <summary>The right that the command needs. A command that the table of rights lacks cannot be created.</summary>
    public Right Right { get; } = Rights.Of(Name is "post" or "host:" ? "quit" : Name);

    /// <summary>True if the command runs a script, whose commands need rights of their own.</summary>
    public bool IsScript => Store is { IsScript: true };

    /// <summary>True if the command names keys, or is a script.</summary>
    public bool UsesKeys => Store is not null || KeyFirst > 0;

    /// <summary>True if the command changes keys.</summary>
    public bool Writes { get; init; }

    /// <summary>
    /// True if the command must run while no other request of its connection is in progress, because it concerns the connection itself, or
    /// all keys.
    /// </summary>
    public bool IsAlone { get; init; }

    /// <summary>True if <c>CLIENT PAUSE</c> does not hold the command back, because it concerns only its connection.</summary>
    public bool IgnoresPauses { get; init; }

    /// <summary>
    /// True if the command begins only when all earlier writes of its connection have ended, because it makes others look at them.
    /// </summary>
    public bool FollowsWrites { get; init; }

    /// <summary>True if a client that speaks version 2 may use the command while it listens to channels.</summary>
    public bool IsForListeners { get; init; }

    /// <summary>True if clients may use the command before they have authenticated.</summary>
    public bool IsForStrangers => Right.IsFree;

    /// <summary>True if the command runs at once between <c>MULTI</c> and <c>EXEC</c>, where all other commands are queued.</summary>
    public bool IsForTransactions { get; init; }

    /// <summary>
    /// For <c>SELECT</c>, the role that says which databases there are; null for any other command. It holds for the requests behind it as
    /// soon as it is taken, so that it waits for no other request.
    /// </summary>
    public ServerRole? Selects { get; init; }

    /// <summary>The command that the leader runs for this one; null if the endpoint handles it alone.</summary>
    public StoreCommand? Store { get; init; }

    /// <summary>
    /// The function that returns the words for <see cref="Store"/> in the place of a request; null for its own. May throw
    /// <see cref="CommandException"/>.
    /// </summary>
    public Func<Words, Words>? Translate { get; init; }

    /// <summary>The form in which a leader runs this command of the endpoint inside a transaction; null if it uses no keys.</summary>
    public StoreCommand? InTransaction { get; } =
        Words.Of(Name).Command is { Users: CommandUsers.Scripts } and ({ ListsKeys: true } or { KeyFirst: > 0 }) and var row ? row : null;

    /// <summary>The action that <c>EXEC</c> runs in the place of <see cref="RunAsync"/>; null for the same.</summary>
    public CommandAction? RunAtExecAsync { get; init; }

    /// <summary>The function that says whether a request has to be alone (<see cref="IsAlone"/>); null if all are alike.</summary>
    public Func<Words, bool>? MustBeAlone { get; init; }

    /// <summary>True if its requests are operations, which need not wait for each other (<see cref="ConnectionRuns"/>).</summary>
    public bool IsQueued { get; init; }

    /// <summary>True if a leader runs its requests: those that are queued, and <c>EXEC</c>.</summary>
    public bool IsOperation => IsQueued || Name == "exec";

    /// <summary>True if a request only reads keys, and can run again when its reply is next.</summary>
    public bool CanRepeat => this is { Writes: false, IsAlone: false, IsQueued: false, KeyFirst: > 0 };

    /// <summary>The form of the command that is queued for the leader, if it has another one as well.</summary>
    public Command? Queued { get; init; }

    /// <summary>The form of the command for requests that may wait for elements; null if none does.</summary>
    public Command? Waiting { get; init; }

    /// <summary>The subcommands and their effects, as <c>HELP</c> shows them; empty if there are none.</summary>
    public IReadOnlyList<(string Usage, string Effect)> Subcommands { get; init; } = [];

    /// <summary>Statistics of the command's calls.</summary>
    public CommandCalls Calls { get; } = new();

    /// <summary>The index of the first key among the words of a request; 0 if the command has no keys.</summary>
    public int KeyFirst { get; init; }

    /// <summary>The index of the last key among the words of a request; -1 for the last word.</summary>
    public int KeyLast { get; init; }

    /// <summary>The distance from one key to the next, in words.</summary>
    public int KeyStep { get; init; } = 1;

    /// <summary>Returns the name of a request for this command, including a subcommand: <c>get</c>, <c>client|list</c>.</summary>
    public string NameOf(RespRequest request) => Right.Subcommands.Length == 0 ? Name : Right.For(request).Name;

    /// <summary>True if a request for this command may have this number of words.</summary>
    public bool Takes(int words) => Arity >= 0 ? words == Arity : words >= -Arity;

    /// <summary>Returns a request for this form of the command, as the order of its connection sees it.</summary>
    public RunRequest InRun(Words request) => new(request, KeysOf(request), Writes, IsQueued ? RunWay.Log : RunWay.Quorum);

    /// <summary>Returns the indexes of the keys in a request.</summary>
    public KeyPlaces KeysOf(Words request) =>
        Store is { FindKeys: not null } ? Store.KeysOf(request) : KeyPlaces.Of(KeyFirst, KeyLast, KeyStep, request.Count);
}
