using Toystore.Node.Collections;
using Toystore.Node.Commands;

namespace Toystore.Server.Resp;

/// <summary>The requests of a connection between <c>MULTI</c> and <c>EXEC</c>. None of them runs before <c>EXEC</c>.</summary>
internal sealed class Transaction
{
    private const int BytesOfWord = 16;
    private static readonly Reply Queued = new Reply.Simple("QUEUED");

    private readonly List<(Command Command, WordList Request)> _requests = [];
    private long _bytes;

    /// <summary>The requests, in their order.</summary>
    public IReadOnlyList<(Command Command, WordList Request)> Requests => _requests;

    /// <summary>True if a request was refused, so that <c>EXEC</c> will run none.</summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>Queues a request, and returns its reply for now.</summary>
    public Reply Add(Command command, RespRequest request)
    {
        if (command is { IsForListeners: true, IsAlone: true })
        {
            return Refuse(new Reply.Error("ERR Command not allowed inside a transaction"));
        }

        var kept = request.Kept();
        _bytes += kept.All.Sum(static word => (long)word.Length + BytesOfWord);
        if (_bytes > JobCodec.BytesMax)
        {
            return Refuse(new Reply.Error($"ERR A transaction has at most {JobCodec.BytesMax >> 20} MiB: make several of it."));
        }

        if (!IsSpoiled)
        {
            _requests.Add((command, kept));
        }

        return Queued;
    }

    /// <summary>Notes that a request was refused, and returns its error.</summary>
    public Reply Refuse(Reply problem)
    {
        IsSpoiled = true;
        _requests.Clear();
        return problem;
    }
}
