using System.Text;
using Toystore.Commands;
using Toystore.Commands.Scripts;
using Toystore.Core;
using Toystore.Node.Publishing;

namespace Toystore.Node.Running;

/// <summary>
/// Lets a script travel to the leader by digest, once the leader has been sent the source. Safe to call from any
/// thread.
/// </summary>
/// <remarks>
/// The leader puts the sources back while it decodes a batch. So a batch has all its scripts before its first command, or is refused as a
/// whole, and then comes again with the sources. Clients cannot see or flush these sources.
/// </remarks>
internal sealed class ScriptDigests
{
    private const int SourceBytesMin = 256; // a digest would save too little
    private const int SourceBytesMax = 1 << 20; // a larger source would evict many others
    private const int SentMax = 4096;

    private static readonly ReadOnlyMemory<byte> Eval = "eval"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> EvalReadOnly = "eval_ro"u8.ToArray();

    private readonly Lock _lock = new(); // guards _sent
    private readonly HashSet<(NodeId Leader, string Digest)> _sent = [];
    private readonly ScriptSources _received = new();

    /// <summary>Returns the name under which a request travels with a digest. No operation has such a command otherwise.</summary>
    public static ReadOnlySpan<byte> NameOf(Words request) => Operation.CommandOf(request).Name == "eval" ? "evalsha"u8 : "evalsha_ro"u8;

    /// <summary>Returns the digests of the requests whose sources a leader has been sent before; null if there are none.</summary>
    public Dictionary<WordList, string>? Choose(NodeId leader, Operation[] operations)
    {
        Dictionary<WordList, string>? digests = null;
        foreach (var operation in operations)
        {
            for (var index = 0; index < operation.Commands.Count; index++)
            {
                var request = operation.Commands[index];
                if (DigestOf(request) is { } digest && !IsFirstSending(leader, digest))
                {
                    (digests ??= [])[request] = digest;
                }
            }
        }

        return digests;
    }

    /// <summary>
    /// Takes the words of a request that has arrived: keeps its source, or puts the source in place of its digest. Returns false if this
    /// node lacks the source of a digest.
    /// </summary>
    public bool TryResolve(ReadOnlyMemory<byte>[] words)
    {
        if (words is not [var name, var script, ..])
        {
            return true;
        }

        if (!name.Span.StartsWith("evalsha"u8))
        {
            if (IsWorthDigest(script) && StoreCommands.Find(name.Span) is { IsScript: true })
            {
                _received.Add(Script.DigestOfSource(script), script.Span);
            }

            return true;
        }

        var source = _received.Find(Encoding.ASCII.GetString(script.Span));
        words[0] = name.Span.EndsWith("_ro"u8) ? EvalReadOnly : Eval;
        words[1] = source;
        return source is not null;
    }

    private static bool IsWorthDigest(ReadOnlyMemory<byte> source) => source.Length is >= SourceBytesMin and <= SourceBytesMax;

    private static string? DigestOf(WordList request) =>
        Operation.CommandOf(request).IsScript && IsWorthDigest(request[1]) ? Script.DigestOfSource(request[1]) : null;

    private bool IsFirstSending(NodeId leader, string digest)
    {
        lock (_lock)
        {
            if (_sent.Count == SentMax)
            {
                _sent.Clear();
            }

            return _sent.Add((leader, digest));
        }
    }
}
