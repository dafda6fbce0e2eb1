using System.Globalization;
using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands that nodes send for work of their own, and those without keys that scripts may call.</summary>
internal static class NodeCommands
{
    /// <summary>The command <c>toy.version key</c>, which returns <see cref="OpenKey.Version"/>.</summary>
    public const string Version = "toy.version";

    /// <summary>
    /// The command <c>toy.await key version poller ticket</c>: as <see cref="Version"/>, but the reply waits a moment for another version.
    /// Meanwhile it holds a place in the line of the pops that wait for the key.
    /// </summary>
    public const string Await = "toy.await";

    /// <summary>The command <c>toy.look key</c>, whose reply <see cref="LookOf"/> reads.</summary>
    public const string Look = "toy.look";

    /// <summary>The command <c>toy.dump key</c>, whose reply <see cref="ContentOf"/> reads.</summary>
    public const string Dump = "toy.dump";

    /// <summary>The command <c>toy.copy from to replaces moves</c>: <see cref="IKeys.CopyAsync"/>, with 0 or 1 for the flags.</summary>
    public const string Copy = "toy.copy";

    /// <summary>The command <c>toy.expire key milliseconds rule</c>: <see cref="IKeys.ExpireAsync"/>, with -1 for never.</summary>
    public const string Expire = "toy.expire";

    /// <summary>
    /// The command <c>toy.settle key</c>, which writes an unsettled head anew. Returns 0 if the head was settled already.
    /// </summary>
    public const string Settle = "toy.settle";

    /// <summary>The command <c>toy.drop key</c>: <c>DEL</c> of a collection. Any other key stays as it is.</summary>
    public const string Drop = "toy.drop";

    /// <summary>The command <c>toy.evict key</c>: <c>DEL</c> of a key in a cache, announced as <c>evicted</c>. Needs a majority.</summary>
    public const string Evict = "toy.evict";

    /// <summary><c>toy.read KEY STAMP [CONTAINER]</c> gives the log a container, and returns the one that it then has.</summary>
    public const string Read = "toy.read";

    /// <summary><c>toy.values KEYS</c> returns the small strings of several keys, for the <c>GET</c>s of a batch.</summary>
    public const string Values = "toy.values";

    /// <summary>
    /// <c>toy.write KEY WRITE</c> runs a write or an update of HTTP or .NET, with its condition, and returns its outcome.
    /// </summary>
    public const string Write = "toy.write";

    /// <summary><c>toy.sync STAMP RECORDS</c> gives the log containers with versions from outside it.</summary>
    public const string Sync = "toy.sync";

    /// <summary><c>toy.flush SCOPE</c> returns true once W owners have the log's writes, or false if some are out of reach.</summary>
    public const string Flush = "toy.flush";

    /// <summary>
    /// <c>toy.barrier</c> changes the log's stamp, and returns the position that each slot needs to have all that the log has.
    /// </summary>
    public const string Barrier = "toy.barrier";

    /// <summary>
    /// <c>toy.pause ID</c> has all that the log has written behind, and nothing later for a moment. Returns each slot's last number.
    /// </summary>
    public const string Pause = "toy.pause";

    /// <summary><c>toy.resume ID</c> ends that pause. Returns a null unless it has lasted until now.</summary>
    public const string Resume = "toy.resume";

    /// <summary><c>toy.trade TRANSFER</c> lends slots to a set log, and returns the transfer of those that it gives back.</summary>
    public const string Trade = "toy.trade";

    /// <summary>The length of the longest name of a channel or a pattern, in bytes. Matching takes time that grows with both.</summary>
    public const int ChannelBytesMax = 4096;

    public static IEnumerable<StoreCommand> All =>
        [
            .. (
                (StoreCommand[])
                    [
                        Reads(Version, 2, Watch) with
                        {
                            IsAtomic = static _ => true,
                        },
                        Reads(Await, 5, VersionOf),
                        OfSlot(Sync, 3),
                        OfSlot(Values, 2),
                        OfSlot(Flush, 2),
                        OfSlot(Barrier, 1),
                        OfSlot(Pause, 2),
                        OfSlot(Resume, 2),
                        OfSlot(Trade, 2),
                        Reads(Read, -3, static (_, request) => Errors.Unknown(request)),
                        Atomic(Write, 3, static (_, request) => Errors.Unknown(request)),
                        Atomic(Settle, 2, SettleHead),
                        Merges(Drop, 2, static (keys, request) =>
                        {
                            var key = request.Key(1);
                            return Reply.Of(keys.TypeOf(key) > KeyType.String && keys.Delete(key));
                        }),
                        Atomic(Evict, 2, static (keys, request) => Reply.Of(keys.Delete(request.Key(1)))).Announces("evicted"),
                        Reads(Look, 2, static (keys, request) => ReplyOf(keys.Look(request.Key(1)))),
                        Reads(Dump, 2, static (keys, request) => ReplyOf(keys[request.Key(1)].Content)),
                        WritesAnywhere(Copy, 5, CopyAsync) with
                        {
                            Events = EventRule.CopyOrRename,
                            KeyLast = 2,
                            FindTarget = static _ => 2,
                            IsAtomic = static request => request.Is(3, "0"u8),
                        },
                        WritesAnywhere(Expire, 4, ExpireAsync) with
                        {
                            IsAtomic = static request => !request.Is(3, "0"u8),
                        },
                    ]
            ).Select(command => command with { Users = CommandUsers.Nodes }),
            .. (
                (StoreCommand[])
                    [
                        Reads("time", 1, static (keys, _) => TimeOf(keys.Now)),
                        Reads("ping", -1, static (_, request) => request.Count > 1 ? new Reply.Bulk(request[1]) : new Reply.Simple("PONG")),
                        Reads("echo", 2, static (_, request) => new Reply.Bulk(request[1])),
                        Publishing("publish", isSharded: false),
                        Publishing("spublish", isSharded: true),
                    ]
            ).Select(command => command with { Users = CommandUsers.Scripts, KeyFirst = 0, KeyLast = 0 }),
        ];

    /// <summary>True for a request of <see cref="Await"/>.</summary>
    public static bool Awaits(Words request) => request.Is(0, "toy.await"u8);

    /// <summary>True for a request that returns the version of its key.</summary>
    public static bool AsksVersion(Words request) => request.Is(0, "toy.version"u8) || Awaits(request);

    /// <summary>Returns the reply of <c>TIME</c>.</summary>
    public static Reply TimeOf(DateTimeOffset now)
    {
        var (seconds, microseconds) = Math.DivRem((now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond, 1_000_000);
        return Reply.Of(((long[])[seconds, microseconds]).Select(part => Reply.Of(part.ToString(CultureInfo.InvariantCulture))));
    }

    /// <summary>Reads the reply of <see cref="Look"/>; null for an error.</summary>
    public static KeyLook? LookOf(Reply reply) =>
        reply is Reply.Array([Reply.Integer(var type), Reply.Integer(var expiry), Reply.Simple(var encoding), Reply.Integer(var bytes)])
            ? new KeyLook((KeyType)type, MomentOf(expiry), encoding, bytes)
            : null;

    /// <summary>Reads the reply of <see cref="Dump"/>; null for an error.</summary>
    public static KeyContent? ContentOf(Reply reply)
    {
        if (reply is not Reply.Array([Reply.Integer(var type), Reply.Integer(var expiry), Reply.Array(var parts), ..] all))
        {
            return null;
        }

        if ((KeyType)type <= KeyType.String)
        {
            var contentType = all.ElementAtOrDefault(3) as Reply.Simple;
            var encoding = all.ElementAtOrDefault(4) as Reply.Simple;
            return parts is [Reply.Bulk(var bytes)]
                ? new KeyContent(new Value(bytes, contentType?.Text, MomentOf(expiry)) { ContentEncoding = encoding?.Text })
                : default(KeyContent);
        }

        var collection = new Collection((KeyType)type);
        for (var index = 0; index + 1 < parts.Count; index += 2)
        {
            collection.Put(
                ((Reply.Bulk)parts[index]).Bytes.Span,
                ((Reply.Bulk)parts[index + 1]).Bytes.Span,
                HashCommands.ExpiryIn(all.Count > 3 ? all[3] : null, index / 2)
            );
        }

        return new KeyContent(collection, MomentOf(expiry));
    }

    /// <summary>Returns the request that changes the expiry of a key.</summary>
    public static Words ToExpire(Key key, Update.Expire expire) => Words.Of(Expire, key, NumberOf(expire.At), (int)expire.Rule);

    private static StoreCommand OfSlot(string name, int arity) =>
        Reads(name, arity, static (_, request) => Errors.Unknown(request)).WithoutKeys();

    private static StoreCommand Publishing(string name, bool isSharded) =>
        Reads(name, 3, (keys, request) => Publish(keys, request, isSharded)) with
        {
            Publishes = true,
        };

    private static Reply Watch(Keyspace keys, Words request)
    {
        keys.Watched?.Add(keys[request.Key(1)].Version, keys.Now);
        return VersionOf(keys, request);
    }

    private static Reply VersionOf(Keyspace keys, Words request) => Reply.Of(keys[request.Key(1)].Version);

    private static Reply SettleHead(Keyspace keys, Words request)
    {
        var key = keys[request.Key(1)];
        if (key.IsUnsettled)
        {
            keys.Repair(key);
        }

        return Reply.Of(key.IsUnsettled);
    }

    private static Reply ReplyOf(KeyLook look) =>
        Reply.Of([
            Reply.Of((long)look.Type),
            Reply.Of(NumberOf(look.ExpiresAt)),
            new Reply.Simple(look.Encoding ?? ""),
            Reply.Of(look.Bytes),
        ]);

    private static Reply ReplyOf(KeyContent content) =>
        Reply.Of([
            Reply.Of((long)content.Type),
            Reply.Of(NumberOf(content.ExpiresAt)),
            content.String is { } value
                ? Reply.Of([new Reply.Bulk(value.Bytes)])
                : Reply.Of(HashCommands.NamesAndValues(content.Collection?.All)),
            .. HashCommands.ExpiriesOf(content.Collection is { HasExpiring: true } hash ? hash.All : []),
            .. content.String is { } typed ? (Reply[])[ReplyOf(typed.ContentType), ReplyOf(typed.ContentEncoding)] : [],
        ]);

    private static Reply ReplyOf(string? header) => header is null ? Reply.Null.Instance : new Reply.Simple(header);

    private static ValueTask<Reply> CopyAsync(IKeys keys, Words request) =>
        keys.CopyAsync(request.Key(1), request.Key(2), replaces: request.Integer(3) == 1, moves: request.Integer(4) == 1);

    private static ValueTask<Reply> ExpireAsync(IKeys keys, Words request) =>
        keys.ExpireAsync(request.Key(1), new Update.Expire(MomentOf(request.Integer(2))) { Rule = (ExpireRule)request.Integer(3) });

    private static Reply Publish(Keyspace keys, Words request, bool isSharded)
    {
        if (request[1].Length > ChannelBytesMax)
        {
            return Errors.LongChannel;
        }

        keys.Publish(isSharded, request[1], request[2]);
        return Reply.Of(keys.ReceiversOf(new ChannelName(isSharded, request.Text(1))));
    }

    private static long NumberOf(DateTimeOffset? moment) => moment?.ToUnixTimeMilliseconds() ?? -1;

    private static DateTimeOffset? MomentOf(long number) => number < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(number);
}
