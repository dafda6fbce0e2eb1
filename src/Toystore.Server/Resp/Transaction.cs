using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Node.Running;

namespace Toystore.Server.Resp;

/// <summary>The requests of a connection between <c>MULTI</c> and <c>EXEC</c>. None of them runs before <c>EXEC</c>.</summary>
/// <param name="database">The database that is selected at <c>MULTI</c>.</param>
internal sealed class Transaction(int database)
{
    private const int BytesOfWord = 16;
    private const int MemoryOfWord = 64; // beside its bytes
    private static readonly Reply Queued = new Reply.Simple("QUEUED");

    private readonly List<(Command Command, WordList Request)> _requests = [];
    private long _bytes;

    /// <summary>The requests, in their order.</summary>
    public IReadOnlyList<(Command Command, WordList Request)> Requests => _requests;

    /// <summary>The database of the next request. The connection itself selects another one only at <c>EXEC</c>.</summary>
    public int Database { get; private set; } = database;

    /// <summary>An estimate of the memory of the requests, in bytes.</summary>
    public long Memory { get; private set; }

    /// <summary>True if a request was refused, so that <c>EXEC</c> will run none.</summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>
    /// True if the transaction may be under way together with other requests of its connection, as any operation is:
    /// it is small, names all its keys, and has no commands of the endpoint but messages.
    /// </summary>
    public bool SuitsQueue =>
        ValueMemory.IsSmall(_bytes)
        && _requests.TrueForAll(static each =>
            each.Command is { IsAlone: false, IsScript: false } and ({ Store: not null } or { FollowsWrites: true })
        );

    /// <summary>True if the transaction publishes messages.</summary>
    public bool HasMessages => _requests.Exists(static each => each.Command.FollowsWrites);

    /// <summary>The end of the connection's earlier requests, which the messages wait for.</summary>
    public Task Earlier { get; set; } = Task.CompletedTask;

    /// <summary>True if a request names a key, so that <see cref="InRun"/> covers it.</summary>
    public bool Names(Key key)
    {
        foreach (var (command, request) in _requests.Where(static each => each.Command.Store is not null))
        {
            foreach (var index in command.KeysOf(request))
            {
                if (request.TryKeyInPlace(index, out var named) && named == key)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Returns its commands about keys, as the order of the connection sees them.</summary>
    public IEnumerable<RunRequest> InRun()
    {
        foreach (var (command, request) in _requests)
        {
            if (command.Store is not null)
            {
                yield return command.InRun(request) with
                {
                    Way = RunWay.Log,
                };
            }
        }
    }

    /// <summary>
    /// Returns, for each request, whether it is a part of the operation for the leader. The others run at this node once the operation is
    /// stored. So does a listing that nothing of the operation follows: it shows the same there, and holds up no leader.
    /// </summary>
    public bool[] PartsOfOperation()
    {
        var parts = new bool[_requests.Count];
        var mayJoin = _requests.Exists(static each => each.Command.Store is not null);
        var isFollowed = false;
        for (var index = parts.Length - 1; index >= 0; index--)
        {
            var (command, request) = _requests[index];
            var usesKeys =
                command.InTransaction is { } form && (form.ListsKeys ? form.IsWrite || isFollowed : request.Count > form.KeyFirst);
            parts[index] = command.Store is not null || (mayJoin && usesKeys);
            isFollowed |= parts[index];
        }

        return parts;
    }

    /// <summary>Queues a request, and returns its reply for now.</summary>
    public Reply Add(Command command, RespRequest request)
    {
        var kept = request.Kept();
        _bytes += kept.All.Sum(static word => (long)word.Length + BytesOfWord);
        if (_bytes > OperationCodec.BytesMax)
        {
            return Refuse(new Reply.Error($"ERR A transaction has at most {OperationCodec.BytesMax >> 20} MiB: split it."));
        }

        if (!IsSpoiled)
        {
            _requests.Add((command, kept));
            if (command.Selects is { } role && role.Select(kept, out var selected) is null)
            {
                Database = selected;
            }

            Memory += request.Length + (MemoryOfWord * request.Count);
        }

        return Queued;
    }

    /// <summary>Notes that a request was refused, and returns its error.</summary>
    public Reply Refuse(Reply problem)
    {
        IsSpoiled = true;
        Memory = 0;
        _requests.Clear();
        return problem;
    }
}
