using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;

namespace Toystore.Server.Resp;

/// <summary>
/// The channels and patterns that a connection listens to, and what waits to be sent to its client: confirmations and messages, in their
/// order. Names are changed only by the reader of the connection's requests; messages come from any thread.
/// </summary>
internal sealed class Subscriptions(Listeners listeners, RespSession session) : IListener, IDisposable
{
    /// <summary>
    /// The length of the messages that may wait for a client, in bytes. A client that leaves more unread is disconnected.
    /// </summary>
    public const int BytesMax = 32 * 1024 * 1024;

    private const int MessageBytesMin = 200; // of memory
    private const int NameBytesMin = 400; // of memory

    private readonly Dictionary<string, ReadOnlyMemory<byte>>[] _names =
    [
        [],
        [],
        [],
    ]; // by kind
    private readonly Lock _gate = new(); // guards what waits, and changes of the names
    private List<WaitingMessage> _waiting = [];
    private List<WaitingMessage> _sending = [];
    private long _bytes; // of both
    private long _sendingBytes;
    private long _memory; // of both, with only this listener's part of messages that others get as well
    private long _sendingMemory;
    private long _namesMemory;
    private bool _isOver;
    private volatile bool _isHeld; // true while messages wait for the reply of EXEC
    private List<Reply>? _replies; // not null while EXEC runs a command whose first confirmation is its reply

    /// <summary>The number of channels and patterns of all kinds.</summary>
    public int Count => CountOf(ChannelKind.Channel) + CountOf(ChannelKind.Pattern) + CountOf(ChannelKind.Shard);

    /// <summary>Returns the number of names of a kind.</summary>
    public int CountOf(ChannelKind kind) => _names[(int)kind].Count;

    /// <summary>True if a permit allows all that the connection listens to. Safe to call from any thread.</summary>
    public bool AreAllowed(Permit? permit)
    {
        lock (_gate)
        {
            return permit is { IsUnrestricted: true }
                || (
                    Allows(ChannelKind.Channel, "subscribe")
                    && Allows(ChannelKind.Pattern, "psubscribe")
                    && Allows(ChannelKind.Shard, "ssubscribe")
                );
        }

        bool Allows(ChannelKind kind, string right) =>
            _names[(int)kind].Values.All(name => permit?.MayUseChannel(Rights.Of(right), name.ToArray()) == true);
    }

    /// <summary>Listens to a channel or a pattern from now on, and confirms that to the client before any of its messages.</summary>
    public void Add(ChannelKind kind, ReadOnlyMemory<byte> name)
    {
        name = name.ToArray();
        lock (_gate)
        {
            CountNames(_names[(int)kind].TryAdd(Listeners.TextOf(name.Span), name) ? MemoryOf(name) : 0);
        }

        listeners.Add(kind, name, this, () => Confirm(kind, "subscribe", new Reply.Bulk(name)));
    }

    /// <summary>Stops listening to a channel or a pattern, and confirms that to the client after the last of its messages.</summary>
    public void Remove(ChannelKind kind, ReadOnlyMemory<byte> name)
    {
        name = name.ToArray();
        listeners.Remove(kind, name, this);
        lock (_gate)
        {
            CountNames(_names[(int)kind].Remove(Listeners.TextOf(name.Span)) ? -MemoryOf(name) : 0);
        }

        Confirm(kind, "unsubscribe", new Reply.Bulk(name));
    }

    /// <summary>Stops listening to all names of a kind. If there are none, the client gets a confirmation without a name.</summary>
    public void RemoveAll(ChannelKind kind)
    {
        var names = _names[(int)kind].Values.ToList();
        names.ForEach(name => Remove(kind, name));
        if (names.Count == 0)
        {
            Confirm(kind, "unsubscribe", Reply.Null.Instance);
        }
    }

    /// <summary>
    /// Subscribes or unsubscribes inside a transaction, and returns the first confirmation as the reply. Further confirmations and all
    /// messages wait until <see cref="NoteReplied"/>.
    /// </summary>
    public async ValueTask<Reply> ChangeAtExecAsync(Func<ValueTask<Reply>> changeAsync)
    {
        _isHeld = true;
        _replies = [];
        try
        {
            var refusal = await changeAsync();
            return _replies is [var confirmation] ? confirmation : refusal;
        }
        finally
        {
            _replies = null;
        }
    }

    /// <summary>Notes that a reply has been written, and has the messages sent that waited for it.</summary>
    public void NoteReplied()
    {
        if (_isHeld)
        {
            _isHeld = false;
            session.Wake();
        }
    }

    /// <inheritdoc/>
    public void Take(
        ChannelKind kind,
        ReadOnlyMemory<byte> pattern,
        ReadOnlyMemory<byte> channel,
        ReadOnlyMemory<byte> message,
        int sharers
    )
    {
        Reply[] words =
            kind == ChannelKind.Pattern
                ? [WordOf(kind, "message"), new Reply.Bulk(pattern), new Reply.Bulk(channel), new Reply.Bulk(message)]
                : [WordOf(kind, "message"), new Reply.Bulk(channel), new Reply.Bulk(message)];
        Add(words, channel.Length + message.Length, sharers);
    }

    /// <inheritdoc/>
    public bool MayKnow(Key key) => session.Caller.Permit?.Shows(key.Span) == true;

    /// <summary>Sends a push of about so many bytes. Safe to call from any thread.</summary>
    public void Push(Reply[] words, int length) => Add(words, length, sharers: 1);

    /// <summary>Sends a line of <c>MONITOR</c>, as a simple string. Safe to call from any thread.</summary>
    public void AddLine(string line) => Add([new Reply.Simple(line)], 2 * line.Length, sharers: 1);

    /// <summary>Returns what waits to be sent. The list is valid until <see cref="NoteSent"/>, which has to follow.</summary>
    public List<WaitingMessage> TakeWaiting()
    {
        lock (_gate)
        {
            if (!_isHeld)
            {
                (_waiting, _sending) = (_sending, _waiting);
                _sendingBytes = _bytes;
                _sendingMemory = _memory;
            }

            return _sending;
        }
    }

    /// <summary>Notes that the messages of <see cref="TakeWaiting"/> are sent, or given up.</summary>
    public void NoteSent()
    {
        lock (_gate)
        {
            session.Backlog.Add(-_sendingMemory);
            _bytes -= _sendingBytes;
            _sendingBytes = 0;
            _memory -= _sendingMemory;
            _sendingMemory = 0;
            _sending.Clear();
        }
    }

    /// <summary>Stops listening, without a word to the client.</summary>
    public void Dispose()
    {
        foreach (var kind in Enum.GetValues<ChannelKind>())
        {
            foreach (var name in _names[(int)kind].Values)
            {
                listeners.Remove(kind, name, this);
            }

            lock (_gate)
            {
                CountNames(-_names[(int)kind].Values.Sum(MemoryOf));
                _names[(int)kind].Clear();
            }
        }
    }

    // A name is kept here and by the node's listeners, each time as bytes and as text.
    private static long MemoryOf(ReadOnlyMemory<byte> name) => NameBytesMin + (6L * name.Length);

    // A few names do not count, as a small request does not.
    private void CountNames(long change)
    {
        session.Backlog.Add(Counted(_namesMemory + change) - Counted(_namesMemory));
        _namesMemory += change;

        static long Counted(long bytes) => ValueMemory.IsSmall(bytes) ? 0 : bytes;
    }

    private void Confirm(ChannelKind kind, string what, Reply name)
    {
        var count = kind == ChannelKind.Shard ? CountOf(kind) : CountOf(ChannelKind.Channel) + CountOf(ChannelKind.Pattern);
        Reply[] words = [WordOf(kind, what), name, new Reply.Integer(count)];
        if (_replies is [])
        {
            _replies.Add(new Reply.Array(words));
        }
        else
        {
            Add(words, length: 0, sharers: 1);
        }
    }

    private void Add(Reply[] words, int length, int sharers)
    {
        var memory = MessageBytesMin + (length / sharers);
        lock (_gate)
        {
            if (_isOver)
            {
                return;
            }

            _waiting.Add(new WaitingMessage(words, session.Version));
            _bytes += MessageBytesMin + length;
            _memory += memory;
            session.Backlog.Add(memory);
            if (_bytes > BytesMax)
            {
                _isOver = true;
                _waiting.Clear();
                ThreadPool.UnsafeQueueUserWorkItem(static late => late.Close(), session, preferLocal: false); // not here: it removes this listener
                return;
            }

            if (_waiting.Count > 1)
            {
                return; // the first one has woken the connection
            }
        }

        session.Wake();
    }

    private static Reply WordOf(ChannelKind kind, string word) =>
        Reply.Of(
            kind switch
            {
                ChannelKind.Pattern => "p" + word,
                ChannelKind.Shard => "s" + word,
                _ => word,
            }
        );
}

/// <summary>A message or a confirmation, in the version of the protocol that the client spoke when it came.</summary>
internal readonly record struct WaitingMessage(IReadOnlyList<Reply> Words, int Version);
