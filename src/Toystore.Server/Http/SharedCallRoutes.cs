using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Toystore.Calls;
using Toystore.Server.Access;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>Runs the calls of a shared connection as <see cref="KeyRoutes"/> and <see cref="CommandRoutes"/> run requests.</summary>
/// <param name="store">The store, which checks the caller's rights.</param>
/// <param name="commands">The routes of commands, on the same store.</param>
/// <param name="options">The options of the HTTP endpoint.</param>
/// <param name="rooms">The memory for large values.</param>
/// <param name="logger">The logger.</param>
internal sealed class SharedCallRoutes(IToystore store, CommandRoutes commands, HttpDoorOptions options, ValueRooms rooms, ILogger logger)
{
    /// <summary>Returns the reply to a call, and the memory that it holds until it is written. Never throws.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(SharedReply Reply, ValuePlace Room)> RunAsync(SharedCall call, CancellationToken cancellationToken)
    {
        try
        {
            switch (call)
            {
                case SharedCall.Read(var key, var read):
                    var (found, place) = await rooms.Reads.ReadAsync(store, key, read, cancellationToken);
                    return (ReplyOf(found), place);
                case SharedCall.Write(var key, null, var write):
                    return (ReplyOf(await store.DeleteAsync(key, write, CancellationToken.None)), default);
                case SharedCall.Write(var key, { } value, var write):
                    if (
                        value.Bytes.Length > options.ValueBytesMax
                        || !ContentTypes.TryTakeEncoding(value.ContentEncoding, out var encoding, out _)
                    )
                    {
                        return (new SharedReply.SendAlone(), default);
                    }

                    return (
                        ReplyOf(await store.PutAsync(key, value with { ContentEncoding = encoding }, write, CancellationToken.None)),
                        default
                    );
                default:
                    var (outcome, readBytes, room) = await commands.RunAsync(RequestOf(call), cancellationToken);
                    return (ReplyOf(outcome, readBytes), room);
            }
        }
        catch (NotAllowedException refusal)
        {
            return (Failed(Problem.Of(refusal)), default);
        }
        catch (OperationCanceledException)
        {
            return (Failed(call is SharedCall.Write ? WriteAnswer.GivenUp : Problem.Stopping), default);
        }
        catch (Exception problem)
        {
            Log.RequestFailed(logger, problem, call.GetType().Name);
            return (Failed(Problem.Internal), default);
        }
    }

    private static CommandRequest RequestOf(SharedCall call) =>
        call switch
        {
            SharedCall.OnKey(var command) => command.ToRequest(),
            SharedCall.Commands(var request) => request,
            _ => throw new UnreachableException(),
        };

    private static SharedReply ReplyOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found when found.Values.Sum(static value => (long)value.Bytes.Length) > SharedCall.ReadBytesMax =>
                new SharedReply.SendAlone(),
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

    private static SharedReply ReplyOf(WriteOutcome outcome) =>
        outcome is WriteOutcome.Done
            ? new SharedReply.Succeeded(outcome)
            : Failed(Problem.Of(outcome), WriteAnswer.WithContextOfFailure(new HeaderDictionary(), outcome));

    private static SharedReply ReplyOf(CommandOutcome outcome, long readBytes) =>
        CommandRoutes.ProblemOf(outcome) is { } problem ? Failed(problem)
        : readBytes > SharedCall.ReadBytesMax ? new SharedReply.SendAlone()
        : new SharedReply.Succeeded(outcome);

    private static SharedReply.Failed Failed(Problem problem, IHeaderDictionary? headers = null)
    {
        headers ??= new HeaderDictionary();
        headers.RetryAfter = problem.RetryAfter;
        return new SharedReply.Failed(
            problem.Status,
            [.. headers.Select(static header => (header.Key, header.Value.ToString()))],
            problem.ToJson()
        );
    }
}
