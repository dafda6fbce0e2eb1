using System.Globalization;
using Toystore.Commands;
using Toystore.Core.Placement;

namespace Toystore.Server.Resp;

/// <summary>
/// Commands that Redis does not have: for concurrent values, for contexts, and for the number of owners that a request asks.
/// </summary>
internal sealed class ToyCommands(IToystore store, Func<CommandTable> commands)
{
    private static readonly ReadOptions AllValues = new() { Policy = ConflictPolicy.Siblings };

    public IEnumerable<Command> All =>
        [
            new("toy.get", 2, GetAsync) { KeyFirst = 1, KeyLast = 1 },
            new("toy.siblings", 2, SiblingsAsync) { KeyFirst = 1, KeyLast = 1 },
            new("toy.put", -3, PutAsync)
            {
                KeyFirst = 1,
                KeyLast = 1,
                Writes = true,
            },
            new("toy.del", -2, DeleteAsync)
            {
                KeyFirst = 1,
                KeyLast = 1,
                Writes = true,
            },
            new("toy.consistency", -3, ConsistencyAsync) { IsAlone = true, Writes = true },
        ];

    // The reply is [context, value, value ...]. The context goes back with the write that replaces these values.
    private async ValueTask<Reply> GetAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        return await store.GetAsync(key, AllValues with { R = session.R, IsNoTouch = session.IsNoTouch }) switch
        {
            ReadOutcome.Found found => new Reply.Array([
                Reply.Of(found.Context.Text),
                .. found.Values.Select(value => new Reply.Bulk(value.Bytes)),
            ]),
            ReadOutcome.NotFound { Context: { } context } => new Reply.Array([Reply.Of(context.Text)]),
            ReadOutcome.NotFound => Reply.NullArray.Instance,
            var problem => Errors.Of(problem),
        };
    }

    private async ValueTask<Reply> SiblingsAsync(RespSession session, RespRequest request) =>
        await GetAsync(session, request) switch
        {
            Reply.Array(var all) => new Reply.Array([.. all.Skip(1)]),
            Reply.NullArray => Reply.Array.Empty,
            var problem => problem,
        };

    private ValueTask<Reply> PutAsync(RespSession session, RespRequest request) =>
        WriteAsync(session, request, new Value(request.Take(2)), words: 3);

    private ValueTask<Reply> DeleteAsync(RespSession session, RespRequest request) => WriteAsync(session, request, null, words: 2);

    // Replies with the context of a client that has seen this write.
    private async ValueTask<Reply> WriteAsync(RespSession session, RespRequest request, Value? value, int words)
    {
        var hasContext = request.Count == words + 2 && request.Is(words, "CONTEXT"u8);
        if (request.Count > words && !hasContext)
        {
            return Errors.Syntax;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var options = new WriteOptions
        {
            Policy = ConflictPolicy.Siblings,
            W = session.W,
            Context = hasContext ? new ContextToken(request.Text(words + 1)) : null,
        };
        var outcome = value is { } given ? await store.PutAsync(key, given, options) : await store.DeleteAsync(key, options);
        return outcome is WriteOutcome.Done done ? Reply.Of(done.Context.Text) : Errors.Of(outcome);
    }

    // TOY.CONSISTENCY r w applies to the connection from now on. With a command after it, it applies to that command only.
    private async ValueTask<Reply> ConsistencyAsync(RespSession session, RespRequest request)
    {
        if (!TryCount(request, 1, out var r) || !TryCount(request, 2, out var w))
        {
            return new Reply.Error("ERR R and W must be 1 to the number of copies, or 0 for the cluster's default");
        }

        if (request.Count == 3)
        {
            session.NoteCopies(session.W);
            session.R = r;
            session.W = w;
            return Reply.Ok;
        }

        using var inner = RespRequest.Of(Enumerable.Range(3, request.Count - 3).Select(index => request[index]), request.Database);
        inner.Tracked = request.Tracked;
        var (command, problem) = commands().Find(inner);
        if (command is null)
        {
            return problem!;
        }

        if (command is { IsAlone: true } or { Selects: not null })
        {
            return new Reply.Error($"ERR {command.Name} asks no owners of a key");
        }

        if ((session.Caller.Refusal(command, inner) ?? session.Caller.LogUse(command, inner)) is { } refusal)
        {
            return refusal;
        }

        var isOperation =
            command.Store is { } row && (row.NeedsLeader?.Invoke(inner) == true || session.Keys.Paths.MisusesLocalKey(row, inner));
        if (isOperation)
        {
            command = command.Queued ?? command;
        }

        session.NoteCopies(command.Writes ? w : null);
        var before = (session.R, session.W);
        session.R = r;
        session.W = w;
        try
        {
            var reply = await command.RunAsync(session, inner);
            if (reply is Reply.Long many)
            {
                reply = await many.Others.WholeAsync(many.First); // it is read for these owners, and from the inner request
            }

            return reply is Reply.Bulk(var bytes) ? new Reply.Bulk(bytes.ToArray()) : reply; // it may stand in the memory of the inner request
        }
        finally
        {
            (session.R, session.W) = before;
        }
    }

    private static bool TryCount(RespRequest request, int index, out int? count)
    {
        var isCount = int.TryParse(request[index].Span, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        count = number == 0 ? null : number;
        return isCount;
    }
}
