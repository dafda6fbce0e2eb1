using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>A compiled script. It never changes, and holds nothing of any run.</summary>
/// <param name="Digest">The SHA-1 of the source, in lower-case hexadecimal digits.</param>
/// <param name="Main">The function that the source is the body of.</param>
/// <param name="DeclaresWrites">True if the source begins with <c>#!lua</c>, false if also with the flag <c>no-writes</c>, or null.</param>
internal sealed record Script(string Digest, LuaFunction Main, bool? DeclaresWrites)
{
    /// <summary>The name of a script in its errors.</summary>
    public const string Chunk = "user_script";

    // The cache is emptied when its sources, with some room for each entry, reach this size. Their trees are some 20 times as large.
    private const int CachedBytesMax = 2 << 20;

    // This also limits the cache to 2,048 scripts. Programs that put their arguments into the source never run one twice.
    private const int EntryBytes = 1024;

    // The nodes of a process share this cache, which is harmless: it only saves the time of a function that depends on nothing else.
    private static readonly ConcurrentDictionary<LuaString, Script> Cache = new();
    private static long _cachedBytes;

    /// <summary>True if the source has the name of a command that lists keys, as a string of its own.</summary>
    public bool NamesListing { get; private init; }

    /// <summary>Returns the script of a source, which is compiled unless it was lately.</summary>
    /// <exception cref="CommandException">The source has a mistake.</exception>
    public static Script Of(ReadOnlyMemory<byte> source)
    {
        if (Cache.TryGetValue(LuaString.Of(source), out var script))
        {
            return script;
        }

        script = Compile(source);
        if (Interlocked.Add(ref _cachedBytes, EntryBytes + source.Length) > CachedBytesMax)
        {
            Cache.Clear();
            Volatile.Write(ref _cachedBytes, EntryBytes + source.Length);
        }

        return Cache[LuaString.Of(source.ToArray())] = script;
    }

    /// <summary>Returns the digest of a source without compiling it. That is quick if it was compiled lately.</summary>
    public static string DigestOfSource(ReadOnlyMemory<byte> source) =>
        Cache.TryGetValue(LuaString.Of(source), out var script) ? script.Digest : DigestOf(source.Span);

    /// <summary>Returns the SHA-1 of bytes, in lower-case hexadecimal digits.</summary>
#pragma warning disable CA5350 // The protocol names scripts by SHA-1; nothing is protected by it.
    public static string DigestOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA1.HashData(bytes));
#pragma warning restore CA5350

    private static Script Compile(ReadOnlyMemory<byte> source)
    {
        var shebang = source.Span.StartsWith("#!"u8) ? source.Span.IndexOf((byte)'\n') : 0;
        var declaresWrites = shebang switch
        {
            < 0 or > Parser.SourceBytesMax => throw new CommandException("ERR Invalid script shebang"),
            0 => default(bool?),
            _ => DeclaresWritesIn(Encoding.Latin1.GetString(source.Span[..shebang])),
        };
        try
        {
            return new Script(
                DigestOf(source.Span),
                Parser.Compile(LuaString.Of(source[shebang..]), Chunk, ScriptGlobals.Table),
                declaresWrites
            )
            {
                NamesListing = HasListingName(source.Span),
            };
        }
        catch (LuaException error)
        {
            throw new CommandException(ScriptReplies.Line($"ERR Error compiling script (new function): {error.Value.AsString}"));
        }
    }

    private static bool HasListingName(ReadOnlySpan<byte> source)
    {
        foreach (var between in source.SplitAny("'\""u8))
        {
            if (StoreCommands.Find(source[between]) is { ListsKeys: true })
            {
                return true;
            }
        }

        return false;
    }

    // The other flags allow or forbid what does not exist here.
    private static bool DeclaresWritesIn(string shebang)
    {
        var words = shebang.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        if (words[0] != "#!lua")
        {
            throw new CommandException($"ERR Unexpected engine in script shebang: {words[0]}");
        }

        var writes = true;
        foreach (var option in words[1..])
        {
            var flags = option.Split('=', 2) is ["flags", var list]
                ? list
                : throw new CommandException($"ERR Unknown lua shebang option: {option}");
            foreach (var flag in flags.Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                writes &= flag switch
                {
                    "no-writes" => false,
                    "allow-oom" or "allow-stale" or "no-cluster" or "allow-cross-slot-keys" => true,
                    _ => throw new CommandException($"ERR Unexpected flag in script shebang: {flag}"),
                };
            }
        }

        return writes;
    }
}
