namespace Toystore.Commands;

/// <summary>The commands <c>OBJECT</c> and <c>MEMORY USAGE</c>, which describe how a key is stored.</summary>
internal static class ObjectCommands
{
    private static readonly string[] Objects = ["ENCODING", "REFCOUNT", "IDLETIME", "FREQ"];

    public static IEnumerable<StoreCommand> All => [Row("object", ObjectAsync), Row("memory", MemoryAsync)];

    /// <summary>Runs a request for <c>OBJECT</c>.</summary>
    public static async ValueTask<Reply> ObjectAsync(IKeys keys, Words request)
    {
        if (request.Count != 3 || !Objects.Contains(request.Text(1).ToUpperInvariant()))
        {
            return Errors.Subcommand("OBJECT", request.Text(1));
        }

        var (look, problem) = request.TryKey(2, out var key) ? await keys.LookAsync(key) : default;
        if (problem is not null || look.Type == KeyType.None)
        {
            return problem ?? Reply.Null.Instance;
        }

        return request.Text(1).ToUpperInvariant() switch
        {
            "ENCODING" => Reply.Of(look.Encoding),
            "REFCOUNT" => Reply.One,
            "IDLETIME" => Reply.Zero,
            _ => new Reply.Error(
                "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."
            ),
        };
    }

    /// <summary>Runs a request for <c>MEMORY</c>.</summary>
    public static async ValueTask<Reply> MemoryAsync(IKeys keys, Words request)
    {
        if (!request.Is(1, "USAGE"u8) || request.Count is not (3 or 5))
        {
            return Errors.Subcommand("MEMORY", request.Text(1));
        }

        var (look, problem) = request.TryKey(2, out var key) ? await keys.LookAsync(key) : default;
        return problem ?? (look.Type != KeyType.None ? new Reply.Integer(request[2].Length + look.Bytes) : Reply.Null.Instance);
    }

    private static StoreCommand Row(string name, Func<IKeys, Words, ValueTask<Reply>> run) =>
        StoreCommand.ReadsAnywhere(name, -2, run) with
        {
            Users = CommandUsers.Scripts,
            KeyFirst = 2,
            KeyLast = 2,
        };
}
