using System.Net;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Clients;
using Toystore.Node.Publishing;
using Toystore.Node.Running;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>The state of a connection: what the client has said of itself, and how it wants to be served.</summary>
/// <param name="id">The number of the connection.</param>
/// <param name="first">The caller before any <c>AUTH</c>.</param>
internal sealed class RespSession(long id, Caller first) : ClientState
{
    private Dictionary<Key, Task<Reply>>? _watched;
    private IDisposable? _tokenUse;
    private Subscriptions? _subscriptions;

    /// <summary>The number of the connection, as <c>CLIENT ID</c> shows it.</summary>
    public long Id => id;

    /// <summary>The version of the protocol that the client speaks: 2, or 3 after <c>HELLO 3</c>.</summary>
    public int Version { get; set; } = 2;

    /// <summary>The database that the client has selected.</summary>
    public int Database { get; set; }

    /// <summary>True after <c>MONITOR</c>. Any thread may read it.</summary>
    public bool IsMonitor
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The state of <c>CLIENT TRACKING</c>; null while it is off.</summary>
    public Tracking? Tracking { get; set; }

    /// <summary>True once the connection has ended. Any thread may read it.</summary>
    public bool HasEnded
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The counts that the session adds to.</summary>
    public RespStats Stats { get; init; } = new();

    /// <summary>Ends the wait of <see cref="Blocked"/>: with an error if true, otherwise as if its time were up.</summary>
    public TaskCompletionSource<bool>? Unblocking { get; set; }

    /// <summary>The name that the client gave the connection; empty if it gave none.</summary>
    public string Name { get; set; } = "";

    /// <summary>The name of the client's library; empty if the client does not say.</summary>
    public string Library { get; set; } = "";

    /// <summary>The version of the client's library; empty if the client does not say.</summary>
    public string LibraryVersion { get; set; } = "";

    /// <summary>
    /// The caller before any <c>AUTH</c>, and after a <c>RESET</c>: that of the client's certificate, or one without a name.
    /// </summary>
    public Caller FirstCaller { get; } = first;

    /// <summary>True if the client's certificate let it in when it connected.</summary>
    public bool WasCertified { get; } = first is { IsIn: true, Identity.IsProved: true };

    /// <summary>The client with its rights. The use of a token is logged until this is set again, as by <see cref="LogOut"/>.</summary>
    public Caller Caller
    {
        get;
        set
        {
            _tokenUse?.Dispose();
            field = value;
            _tokenUse = value.Access.TokenNotes.Follow(value);
        }
    } = first;

    /// <summary>The rights that the caller had before the last request was checked.</summary>
    public Permit? CheckedUnder { get; set; }

    /// <summary>True if the client has authenticated, or need not.</summary>
    public bool IsAdmitted => Caller.IsIn;

    /// <summary>The address from which the client connects.</summary>
    public string Address { get; init; } = "?:0";

    /// <summary>The IP address of the client, in one form for both IP versions; empty if it has none.</summary>
    public string Host => field ??= IPEndPoint.TryParse(Address, out var from) ? from.Address.MapToIPv6().ToString() : "";

    /// <summary>True if the connection uses TLS.</summary>
    public bool IsEncrypted { get; set; }

    /// <summary>The role that <c>INFO replication</c> last reported to this client. Any thread may read it.</summary>
    public ReportedRole ReportedRole { get; set; }

    /// <summary>The first servers that a Sentinel showed to this client; null if it has shown none. Any thread may read it.</summary>
    public SentinelView.Servers? FirstSentinelView { get; set; }

    /// <summary>The connection's writes that may have fewer copies than the cluster's W; null if there are none.</summary>
    public WeakWrites? WeakWrites { get; set; }

    /// <summary>The address of this node that the client connected to.</summary>
    public string LocalAddress { get; init; } = "?:0";

    /// <summary>The time at which the connection was opened (<see cref="TimeProvider.GetTimestamp"/>).</summary>
    public long Began { get; init; }

    /// <summary>The time at which the last request began; that of <see cref="Began"/> before the first.</summary>
    public long LastRequest { get; set; }

    /// <summary>The name of the last command, like <c>get</c> or <c>client|list</c>; <c>NULL</c> before the first.</summary>
    public string LastCommand { get; set; } = "NULL";

    /// <summary>The requests that get no reply.</summary>
    public Silence Silence { get; set; }

    /// <summary>The open transaction; null if there is none.</summary>
    public Transaction? Transaction { get; set; }

    /// <summary>The keys that the client watches, each with the read of its version. A reply that is no number counts as changed.</summary>
    public Dictionary<Key, Task<Reply>> Watched => _watched ??= [];

    /// <summary>True if the client watches any key.</summary>
    public bool IsWatching => _watched is { Count: > 0 };

    /// <summary>The keys of the cluster, as this connection reads and writes them.</summary>
    public SessionKeys Keys { get; set; } = null!;

    /// <summary>The memory that the client holds at its own pace.</summary>
    public Backlogs.Backlog Backlog { get; set; } = null!;

    /// <summary>The request with which the client waits for elements; null while it does not.</summary>
    public Tuple<Command, WordList>? Blocked
    {
        get => Volatile.Read(ref field);
        set => Interlocked.Exchange(ref field, value);
    }

    /// <summary>The task that completes when the client sends nothing more, or the node stops.</summary>
    public Task Ended { get; set; } = Task.CompletedTask;

    /// <summary>The function that describes the client once it has stopped sending, and returns null before.</summary>
    public Func<ClosedClient?>? FindClosed { get; set; }

    /// <summary>
    /// The channels that the client listens to; null if it never did. Once there are any, one loop sends replies and messages alike.
    /// </summary>
    public Subscriptions? Subscriptions
    {
        get => Volatile.Read(ref _subscriptions);
        set => Volatile.Write(ref _subscriptions, value);
    }

    /// <summary>
    /// True if the client may only use commands for listeners, because its version of the protocol cannot tell replies from messages.
    /// </summary>
    public bool IsListening => Version == 2 && Subscriptions is { Count: > 0 };

    /// <summary>The action that has waiting messages sent to the client. Safe to call from any thread.</summary>
    public Action Wake { get; set; } = static () => { };

    /// <summary>The action that closes the connection, whatever it is doing.</summary>
    public Action Close { get; set; } = static () => { };

    /// <summary>True if no more requests are taken, and the connection is to be closed after its last reply.</summary>
    public bool IsEnding
    {
        get => field || IsClosed;
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// True once <see cref="Close"/> was called. Requests that were taken and postponed do not begin either: whoever has closed the
    /// connection may have written something newer since.
    /// </summary>
    public bool IsClosed
    {
        get;
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Returns <see cref="Subscriptions"/>, and creates them if needed. Safe to call from any thread.</summary>
    public Subscriptions EnsureSubscriptions(Listeners listeners) =>
        LazyInitializer.EnsureInitialized(ref _subscriptions, () => new Subscriptions(listeners, this));

    /// <inheritdoc/>
    public override bool ReadsWatched(StoreCommand command, Words request)
    {
        if (IsWatching && !command.Writes(request))
        {
            foreach (var index in command.KeysOf(request))
            {
                if (request.TryKey(index, out var key) && Watched.ContainsKey(key))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public override void CountLookup(bool isFound) => Stats.Add(isFound ? RespCount.Hits : RespCount.Misses);

    /// <summary>
    /// Closes the connection if its user is gone, or may not go on listening or waiting as it does. A client that has never logged in
    /// stays, so that it can. Safe to call from any thread.
    /// </summary>
    public void CloseIfForbidden()
    {
        var caller = Caller;
        var permit = Caller.Permit;
        if (
            (permit is null && caller.Identity != Identity.Anonymous && (caller != FirstCaller || WasCertified))
            || (IsMonitor && permit?.May(Rights.Of("monitor")) != true)
            || Subscriptions?.AreAllowed(permit) == false
            || (Blocked is var (command, request) && caller.Refusal(command, request) is not null)
        )
        {
            Close();
        }
    }

    /// <summary>Closes the connection if it listens to a channel or a pattern, or tracks keys. Safe to call from any thread.</summary>
    public void CloseIfListening()
    {
        if (Subscriptions is { Count: > 0 } || Tracking is not null)
        {
            Close();
        }
    }

    /// <summary>Notes that writes up to the last request may have only this many copies; null stands for the cluster's W.</summary>
    public void NoteCopies(int? copies)
    {
        if (copies is { } count)
        {
            WeakWrites = new WeakWrites(Math.Min(count, WeakWrites?.Copies ?? count), LastRequest);
        }
    }

    /// <summary>Undoes any <c>AUTH</c>. To be called when the connection has ended.</summary>
    public void LogOut() => Caller = FirstCaller;

    /// <summary>True if its reads do not count as uses of a cache's keys (<c>CLIENT NO-TOUCH</c>).</summary>
    public bool IsNoTouch { get; set; }

    /// <summary>Resets the session to the state in which it began.</summary>
    public void Reset()
    {
        Subscriptions?.Dispose();
        NoteCopies(W);
        Version = 2;
        Name = "";
        R = null;
        W = null;
        Silence = Silence.None;
        Transaction = null;
        Caller = FirstCaller;
        Database = 0;
        IsMonitor = false;
        IsNoTouch = false;
        Watched.Clear();
    }
}

/// <summary>The requests of a connection that get no reply.</summary>
internal enum Silence
{
    /// <summary>No request: every one gets a reply.</summary>
    None,

    /// <summary>The next request.</summary>
    Next,

    /// <summary>All requests.</summary>
    All,
}
