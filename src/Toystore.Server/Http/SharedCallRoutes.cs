using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Toystore.Calls;
using Toystore.Server.Access;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>The result of a call on a shared connection.</summary>
/// <param name="Reply">The reply.</param>
/// <param name="ReadBytes">The size of what the call has read; 0 for a write, whose reply cannot be fetched again.</param>
/// <param name="Room">The memory that the reply holds until it is written.</param>
internal readonly record struct CallResult(SharedReply Reply, long ReadBytes = 0, ValuePlace Room = default)
{
    /// <summary>The result of a call that has changed nothing, and needs a request of its own.</summary>
    public static CallResult SendAlone { get; } = new(new SharedReply.SendAlone());
}

/// <summary>Runs the calls of a shared connection as <see cref="KeyRoutes"/> and <see cref="CommandRoutes"/> run requests.</summary>
/// <param name="store">The store, which checks the caller's rights.</param>
/// <param name="commands">The routes of commands, on the same store.</param>
/// <param name="options">The options of the HTTP endpoint.</param>
/// <param name="rooms">The memory for large values.</param>
/// <param name="health">The node's health; null if the store is not a node.</param>
/// <param name="isNode">False for an application's own store, which keeps no receipts.</param>
/// <param name="logger">The logger.</param>
internal sealed class SharedCallRoutes(
    IToystore store,
    CommandRoutes commands,
    HttpDoorOptions options,
    ValueMemoryPools rooms,
    INodeHealth? health,
    bool isNode,
    ILogger logger
)
{
    /// <summary>Runs a call. Never throws.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<CallResult> RunAsync(SharedCall call, CancellationToken cancellationToken)
    {
        var numbered = isNode ? call.Try : null;
        try
        {
            switch (call)
            {
                case { Try.IsRepeat: true } when !isNode:
                    return new(Failed(NumberedRequests.NotRepeatable));
                case SharedCall.Read(var key, var read):
                    var (found, place) = await rooms.Reads.ReadAsync(store, key, read, cancellationToken);
                    return new(ReplyOf(found), BytesOf(found), place);
                case SharedCall.Write(var key, null, { Update: { } update } write):
                    var ofUpdate = write with { Context = null, Update = null, Try = numbered };
                    return new(ReplyOf(await store.UpdateAsync(key, update, ofUpdate, CancellationToken.None), numbered));
                case SharedCall.Write(var key, null, var write):
                    return new(ReplyOf(await store.DeleteAsync(key, write with { Try = numbered }, CancellationToken.None), numbered));
                case SharedCall.Write(var key, { } value, var write):
                    if (
                        value.Bytes.Length > options.ValueBytesMax
                        || !ContentTypes.TryTakeEncoding(value.ContentEncoding, out var encoding, out _)
                    )
                    {
                        return CallResult.SendAlone;
                    }

                    var stored = value with { ContentEncoding = encoding };
                    return new(ReplyOf(await store.PutAsync(key, stored, write with { Try = numbered }, CancellationToken.None), numbered));
                default:
                    var (outcome, readBytes, room) = await commands.RunAsync(RequestOf(call) with { Try = numbered }, cancellationToken);
                    return CommandRoutes.ProblemOf(outcome) is { } failure
                        ? new(Failed(failure, numbered: numbered), Room: room)
                        : new(new SharedReply.Succeeded(outcome), readBytes, room);
            }
        }
        catch (NotAllowedException refusal)
        {
            return new(Failed(Problem.Of(refusal)));
        }
        catch (OperationCanceledException)
        {
            return new(Failed(call is SharedCall.Write ? WriteAnswer.GivenUp : Problem.Stopping));
        }
        catch (Exception problem)
        {
            Log.RequestFailed(logger, problem, call.GetType().Name);
            return new(Failed(Problem.Internal));
        }
    }

    private static long BytesOf(ReadOutcome outcome) =>
        outcome is ReadOutcome.Found found ? found.Values.Sum(static value => (long)value.Bytes.Length) : 0;

    private static CommandRequest RequestOf(SharedCall call) =>
        call switch
        {
            SharedCall.OnKey(var command) => command.ToRequest(),
            SharedCall.Commands(var request) => request,
            _ => throw new UnreachableException(),
        };

    private SharedReply ReplyOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => new SharedReply.Succeeded(
                found with
                {
                    Values =
                    [
                        .. found.Values.Select(static value => value with { ContentType = ContentTypes.Sendable(value.ContentType) }),
                    ],
                }
            ),
            ReadOutcome.NotFound => new SharedReply.Succeeded(outcome),
            _ => Failed(Problem.Of(outcome), ReadAnswer.WithMarks(new HeaderDictionary(), outcome)),
        };

    private SharedReply ReplyOf(WriteOutcome outcome, CallTry? numbered) =>
        outcome is WriteOutcome.Done
            ? new SharedReply.Succeeded(outcome)
            : Failed(Problem.Of(outcome), WriteAnswer.WithContextOfFailure(new HeaderDictionary(), outcome), numbered);

    private SharedReply.Failed Failed(Problem problem, IHeaderDictionary? headers = null, CallTry? numbered = null)
    {
        headers ??= new HeaderDictionary();
        headers.RetryAfter = problem.RetryAfter;
        headers[CallTry.Header] = numbered?.Mark;
        return new SharedReply.Failed(
            problem.Status,
            [.. headers.Select(static header => (header.Key, header.Value.ToString()))],
            problem.At(health).ToJson()
        );
    }
}
