using System.Collections.Frozen;

namespace Toystore.Core.Access;

/// <summary>
/// The table of all rights. Names, categories and uses of keys are those of Redis, so that its rules mean the same here; an end-to-end
/// test compares them with a real server. Commands that Toystore lacks are listed too, since imported rules name them.
/// </summary>
internal static class Rights
{
    // Each line has categories, and rights that are in just these.
    private const string ByCategories = """
        admin connection dangerous slow: client|kill client|list client|no-evict client|pause client|unblock client|unpause
        admin dangerous fast: lastsave role
        admin dangerous hyperloglog slow: pfselftest
        admin dangerous hyperloglog slow write: pfdebug
        admin dangerous slow: acl|deluser acl|dryrun acl|getuser acl|list acl|load acl|log acl|save acl|setuser acl|users bgrewriteaof
        admin dangerous slow: bgsave cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports
        admin dangerous slow: cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget cluster|meet
        admin dangerous slow: cluster|replicas cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot
        admin dangerous slow: cluster|slaves config|get config|resetstat config|rewrite config|set debug failover latency|doctor
        admin dangerous slow: latency|graph latency|histogram latency|history latency|latest latency|reset module|list module|load
        admin dangerous slow: module|loadex module|unload monitor psync replconf replicaof save shutdown slaveof slowlog|get slowlog|len
        admin dangerous slow: slowlog|reset sync toy|audit toy|backup toy|cluster toy|restore toy|secrets
        bitmap fast read: bitfield_ro getbit
        bitmap read slow: bitcount bitpos
        bitmap slow write: bitfield bitop setbit
        blocking connection slow: wait waitaof
        blocking fast sortedset write: bzpopmax bzpopmin
        blocking list slow write: blmove blmpop blpop brpop brpoplpush
        blocking read slow stream: xread
        blocking slow sortedset write: bzmpop
        blocking slow stream write: xreadgroup
        connection fast: sentinel asking auth echo hello ping quit readonly readwrite reset select toy.consistency
        connection slow: client|caching client|getname client|getredir client|help client|id client|info client|reply client|setname
        connection slow: client|tracking client|trackinginfo command command|count command|docs command|getkeys command|getkeysandflags
        connection slow: command|help command|info command|list client|no-touch client|setinfo
        dangerous fast keyspace write: swapdb
        dangerous keyspace read slow: keys
        dangerous keyspace slow write: flushall flushdb migrate restore restore-asking
        dangerous list read set slow sortedset: sort_ro
        dangerous list set slow sortedset write: sort
        dangerous slow: info
        fast: time
        fast hash read: hexists hget hlen hmget hstrlen hexpiretime hpexpiretime hpttl httl
        fast hash write: hdel hincrby hincrbyfloat hmset hset hsetnx hexpire hexpireat hgetdel hgetex hpersist hpexpire hpexpireat
        fast hash write: hsetex
        fast hyperloglog write: pfadd
        fast keyspace read: dbsize exists expiretime pexpiretime pttl touch ttl type
        fast keyspace write: expire expireat move persist pexpire pexpireat renamenx unlink
        fast list read: llen
        fast list write: lpop lpush lpushx rpop rpush rpushx
        fast pubsub: publish spublish
        fast read: lolwut
        fast read set: scard sismember smismember
        fast read sortedset: zcard zcount zlexcount zmscore zrank zrevrank zscore
        fast read stream: xlen
        fast read string: get mget strlen digest toy.get toy.siblings
        fast set write: sadd smove spop srem
        fast sortedset write: zadd zincrby zpopmax zpopmin zrem
        fast stream write: xack xadd xautoclaim xclaim xdel xsetid xackdel xdelex
        fast string write: append decr decrby getdel getex getset incr incrby incrbyfloat setnx delex delifeq toy.del toy.put
        fast transaction: discard multi unwatch watch
        geo read slow: geodist geohash geopos georadius_ro georadiusbymember_ro geosearch
        geo slow write: geoadd georadius georadiusbymember geosearchstore
        hash read slow: hgetall hkeys hrandfield hscan hvals
        hyperloglog read slow: pfcount
        hyperloglog slow write: pfmerge
        keyspace read slow: dump object|encoding object|freq object|idletime object|refcount randomkey scan
        keyspace slow: object|help
        keyspace slow write: copy del rename
        list read slow: lindex lpos lrange
        list slow write: linsert lmove lmpop lrem lset ltrim rpoplpush
        pubsub slow: psubscribe pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub punsubscribe
        pubsub slow: ssubscribe subscribe sunsubscribe unsubscribe
        read set slow: sdiff sinter sintercard smembers srandmember sscan sunion
        read slow: memory|usage toy|copies toy|read
        read slow sortedset: zdiff zinter zintercard zrandmember zrange zrangebylex zrangebyscore zrevrange zrevrangebylex
        read slow sortedset: zrevrangebyscore zscan zunion
        read slow stream: xinfo|consumers xinfo|groups xinfo|stream xpending xrange xrevrange
        read slow string: getrange lcs substr
        scripting slow: eval eval_ro evalsha evalsha_ro fcall fcall_ro function|dump function|help function|kill function|list
        scripting slow: function|stats script|debug script|exists script|flush script|help script|kill script|load
        scripting slow write: function|delete function|flush function|load function|restore
        set slow write: sdiffstore sinterstore sunionstore
        slow: acl acl|cat acl|genpass acl|help acl|whoami client cluster cluster|countkeysinslot cluster|getkeysinslot cluster|help
        slow: cluster|info cluster|keyslot cluster|links cluster|myid cluster|nodes cluster|shards cluster|slots config config|help
        slow: function latency latency|help memory memory|doctor memory|help memory|malloc-stats memory|purge memory|stats module
        slow: module|help object pubsub pubsub|help script slowlog slowlog|help xgroup xinfo toy
        slow sortedset write: zdiffstore zinterstore zmpop zrangestore zremrangebylex zremrangebyrank zremrangebyscore zunionstore
        slow stream: xgroup|help xinfo|help
        slow stream write: xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid xtrim
        slow string write: mset msetex msetnx psetex set setex setrange
        slow transaction: exec
        slow write: toy|add toy|remove
        """;

    // Each line has the use of the first key, that of the others, and rights. Any other right only looks at its keys.
    private const string ByUses = """
        R R: bitcount bitfield_ro bitpos dump eval_ro evalsha_ro expiretime fcall_ro geodist geohash geopos georadius_ro
        R R: georadiusbymember_ro geosearch get getbit getrange hget hgetall hkeys hmget hrandfield hscan hvals lcs lindex lpos lrange
        R R: mget pexpiretime pfcount pfdebug pttl sdiff sinter sintercard smembers smismember srandmember sscan substr sunion ttl
        R R: xinfo|consumers xinfo|groups xinfo|stream xpending xrange xread xreadgroup xrevrange zcount zdiff zinter zintercard zlexcount
        R R: zmscore zrandmember zrange zrangebylex zrangebyscore zrank zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore
        R R: zunion sort_ro digest hexpiretime hpexpiretime hpttl httl toy.get toy.siblings toy|copies toy|read
        W W: append del expire expireat geoadd hdel hmset hset hsetnx linsert lpush lpushx lrem lset ltrim mset msetnx persist pexpire
        W W: pexpireat pfadd psetex restore restore-asking rpush rpushx sadd setex setnx setrange srem unlink xack xadd xautoclaim xclaim
        W W: xdel xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid xsetid xtrim zadd zrem zremrangebylex
        W W: zremrangebyrank zremrangebyscore set toy.del toy.put toy|add toy|remove
        W W: hexpire hexpireat hpersist hpexpire hpexpireat hsetex msetex xackdel xdelex delex
        RW RW: blmpop blpop brpop bzmpop bzpopmax bzpopmin decr decrby eval evalsha fcall getdel getex getset hincrby hincrbyfloat incr
        RW RW: incrby incrbyfloat lmpop lpop move rpop setbit spop zincrby zmpop zpopmax zpopmin bitfield migrate delifeq hgetdel hgetex
        RW W: blmove brpoplpush lmove rename renamenx rpoplpush smove
        RW R: pfmerge
        W R: bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore zunionstore
        R W: copy georadius georadiusbymember sort
        """;

    // The commands with the flag noscript. It holds for all their subcommands except HELP.
    private const string NotForScripts = """
        noscript: acl auth bgrewriteaof bgsave client config debug discard eval eval_ro evalsha evalsha_ro exec failover fcall fcall_ro
        noscript: function hello latency module monitor multi psubscribe psync punsubscribe quit replconf replicaof reset role save script
        noscript: sentinel shutdown slaveof ssubscribe subscribe sunsubscribe sync unsubscribe unwatch watch
        noscript: toy toy.consistency toy.del toy.get toy.put toy.siblings
        """;

    /// <summary>All rights.</summary>
    public static readonly IReadOnlyList<Right> All = Read();

    /// <summary>The names of the categories, without their <c>@</c>, in alphabetical order.</summary>
    public static readonly IReadOnlyList<string> Categories =
    [
        .. All.SelectMany(static right => right.Categories).Distinct().Order(StringComparer.Ordinal),
    ];

    private static readonly FrozenDictionary<string, Right> ByName = All.ToFrozenDictionary(
        static right => right.Name,
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Returns the right with a name; null if there is none.</summary>
    public static Right? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Returns the right with a name that the table has.</summary>
    public static Right Of(string name) => Find(name) ?? throw new InvariantException($"the table of rights has {name}");

    private static List<Right> Read()
    {
        var uses = Rows(ByUses).ToDictionary(static row => row.Name, static row => Array.ConvertAll(row.Head, UseOf));
        var notForScripts = Rows(NotForScripts).Select(static row => row.Name).ToHashSet();
        var all = Rows(ByCategories)
            .Select(
                (row, index) =>
                    new Right(index, row.Name, row.Head)
                    {
                        First = uses.GetValueOrDefault(row.Name)?[0] ?? KeyUse.Look,
                        Others = uses.GetValueOrDefault(row.Name)?[1] ?? KeyUse.Look,
                        IsFree = row.Name is "auth" or "hello" or "quit" or "reset",
                        IsForScripts =
                            row.Name.EndsWith("|help", StringComparison.Ordinal) || !notForScripts.Contains(row.Name.Split('|')[0]),
                        UsesDatabase =
                            row.Name is "dbsize" or "flushdb" or "keys" or "randomkey" or "scan"
                            || row.Name.StartsWith("eval", StringComparison.Ordinal),
                        Channels = row.Name switch
                        {
                            "publish" or "spublish" => ChannelUse.Publish,
                            "subscribe" or "ssubscribe" => ChannelUse.Listen,
                            "psubscribe" => ChannelUse.ListenToPatterns,
                            _ => ChannelUse.None,
                        },
                    }
            )
            .ToList();
        foreach (var family in all.Where(static right => right.Name.Contains('|')).GroupBy(static right => right.Name.Split('|')[0]))
        {
            all.Find(right => right.Name == family.Key)!.Subcommands = [.. family];
        }

        return all;
    }

    private static IEnumerable<(string[] Head, string Name)> Rows(string table) =>
        table
            .Split('\n', StringSplitOptions.TrimEntries)
            .Select(static line => line.Split(": "))
            .SelectMany(static parts => parts[1].Split(' '), static (parts, name) => (parts[0].Split(' '), name));

    private static KeyUse UseOf(string letters) =>
        (letters.Contains('R') ? KeyUse.Read : KeyUse.Look) | (letters.Contains('W') ? KeyUse.Write : KeyUse.Look);
}
