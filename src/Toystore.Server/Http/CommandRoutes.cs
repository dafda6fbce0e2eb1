using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>The routes <c>/v1/commands</c>, <c>/v1/transactions</c> and <c>/v1/channels/{name}</c>.</summary>
internal sealed class CommandRoutes(IToystore store, HttpDoorOptions options, ValueMemoryPools rooms, EventStreams streams)
{
    private const string Example = """{"command":"HINCRBY","key":"stock","arguments":["eggs",1]}""";

    private static readonly CommandOutcome NoRoom = new CommandOutcome.NotDone(
        NotDoneReason.Overloaded,
        "This node has no memory for another large value now."
    );

    private static readonly Problem InvalidChannel = Problem.Invalid(
        "Name the channel once, in percent-encoded UTF-8: after /v1/channels/, or in the query as name=. There is no other parameter."
    );

    private static readonly UnsupportedParameters NotForCommands = new(
        UnsupportedParameters.OfReads | UnsupportedParameters.OfWrites | Parameters.Expiry,
        isWrite: true,
        "Leave it out: commands use the cluster's quorums and durability. In POST /v1/transactions, add EXPIRE for an expiry, and a command with \"expect\" for a condition or to make a retry safe."
    );

    private static readonly UnsupportedParameters NotForMessages = new(
        UnsupportedParameters.OfWrites | Parameters.Expiry,
        isWrite: true,
        "Leave it out: a message is not stored, and each request publishes it again."
    );

    /// <summary>Answers a request to run a command or a transaction.</summary>
    public ValueTask HandleCommand(HttpContext context, Target target, bool isTransaction) =>
        !HttpMethods.IsPost(context.Request.Method) ? Answer.Problem(context, Problem.MethodNotAllowed("POST"))
        : NotForCommands.Check(context.Request, target) is { } refusal ? Answer.Problem(context, refusal)
        : !target.Query.IsEmpty ? Answer.Problem(context, Problem.Invalid("The only query parameter here is 'database'."))
        : WithBodyAsync(context, CollectionRoutes.BodyBytesMax(options), body => ExecuteAsync(context, body, isTransaction));

    /// <summary>Answers a request to publish to a channel, or to subscribe to it.</summary>
    public ValueTask HandleChannel(HttpContext context, Target target, ReadOnlySpan<char> nameText)
    {
        var text = nameText.IsEmpty ? null : nameText.ToString();
        if (
            !Target.TryTake(ref target, "name", ref text)
            || !target.Query.IsEmpty
            || !PercentEncoding.TryDecode(text, int.MaxValue, out var name)
            || !Utf8.IsValid(name)
        )
        {
            return Answer.Problem(context, InvalidChannel);
        }

        var channel = Encoding.UTF8.GetString(name);
        var method = context.Request.Method;
        if (HttpMethods.IsPost(method) && NotForMessages.Check(context.Request, target) is { } refusal)
        {
            return Answer.Problem(context, refusal);
        }

        return HttpMethods.IsGet(method) ? streams.AnswerAsync(context, (_, token) => store.ListenAsync(channel, token), Write)
            : HttpMethods.IsPost(method) ? WithBodyAsync(context, options.ValueBytesMax, body => PublishAsync(context, channel, body))
            : Answer.Problem(context, Problem.MethodNotAllowed("GET, POST"));
    }

    /// <summary>Returns the problem of a command that has failed; null for a reply.</summary>
    public static Problem? ProblemOf(CommandOutcome outcome) =>
        outcome is CommandOutcome.Invalid { IsDenied.Value: true } denied ? Problem.NotAllowed(denied.Problem)
        : outcome.AsFailure() is { } failure ? Problem.Of(failure)
        : null;

    /// <summary>
    /// Runs a request, and takes room for its reply until the client has that. <c>ReadBytes</c> is the size of the reply; 0 for a write.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(CommandOutcome Outcome, long ReadBytes, ValuePlace Room)> RunAsync(
        CommandRequest request,
        CancellationToken cancellationToken
    )
    {
        var (padded, isWrite) = CostOf(request);
        using var padding = await rooms.Writes.TakeAsync(Math.Min(padded, options.ValueBytesMax), cancellationToken: cancellationToken);
        CommandOutcome outcome;
        try
        {
            outcome = padding.IsThere ? await CallStoreAsync(request, cancellationToken) : NoRoom;
        }
        catch (OperationCanceledException) when (isWrite && !cancellationToken.IsCancellationRequested)
        {
            outcome = new CommandOutcome.Unknown(WriteAnswer.GivenUp.Detail); // a client would repeat it after a refusal
        }

        // The reply to a write is sent whatever its size, since it may hold what was popped.
        var readBytes = isWrite ? 0 : BytesOf(outcome);
        var room = await rooms.Reads.TakeAsync(2 * readBytes, cancellationToken: cancellationToken);
        return (room.IsThere ? outcome : NoRoom, readBytes, room);
    }

    private static long BytesOf(CommandOutcome reply) =>
        reply is CommandOutcome.Many(var items) ? items.Sum(BytesOf) : (reply as CommandOutcome.Text)?.Bytes.Length ?? 0;

    private static void Write(IBufferWriter<byte> to, ChannelEvent happened)
    {
        to.Write("data: "u8);
        to.Write(CommandJson.Of(happened).Span);
    }

    private static (long PaddedBytes, bool IsWrite) CostOf(CommandRequest request)
    {
        try
        {
            var parsed = ParsedRequest.Of(request);
            return (parsed.PaddedBytes, parsed.IsWrite);
        }
        catch (CommandException)
        {
            return default; // the store reports the problem
        }
    }

    // An application's own store may implement only ExecuteAsync.
    private ValueTask<CommandOutcome> CallStoreAsync(CommandRequest request, CancellationToken cancellationToken) =>
        request is { IsOnOneKey: true, Commands: [{ Expected: null, ContentType: null } only] }
            ? store.ExecuteAsync(
                new KeyCommand(only.Name, Key.From(Databases.Join(request.Database, only.Arguments[0])), [.. only.Arguments.Skip(1)])
                {
                    Try = request.Try,
                },
                cancellationToken
            )
            : store.RunAsync(request, cancellationToken);

    private async ValueTask WithBodyAsync(HttpContext context, int bytesMax, Func<byte[], ValueTask> handle)
    {
        if (RequestBody.IsTooLarge(context.Request, bytesMax))
        {
            await Answer.Problem(context, Problem.BodyTooLarge(bytesMax, options.ValueBytesMax));
            return;
        }

        using var place = await rooms.Writes.TakeAsync(
            await RequestBody.BytesAsync(context, bytesMax),
            cancellationToken: context.RequestAborted
        );
        if (!place.IsThere)
        {
            await Answer.Problem(context, Problem.NoRoomForBody);
        }
        else if (await RequestBody.ReadAsync(context, bytesMax) is { } body)
        {
            await handle(body);
        }
        else
        {
            await Answer.Problem(context, Problem.BodyTooLarge(bytesMax, options.ValueBytesMax));
        }
    }

    private async ValueTask ExecuteAsync(HttpContext context, byte[] body, bool isTransaction)
    {
        using var turn = await rooms.Operations.TakeAsync(body.Length);
        if (!turn.IsThere)
        {
            await Answer.Problem(context, Problem.NoRoomForBody);
            return;
        }

        var request = isTransaction ? CommandJson.ReadTransaction(body, out var problem) : CommandJson.ReadCommand(body, out problem);
        if (request is null)
        {
            var example = isTransaction ? $$"""{"commands":[{{Example}}]}""" : Example;
            var invalid = Problem.Invalid($"{problem.Detail} Send, for example, {example}.");
            await Answer.Problem(context, problem.IsTooLarge ? Problem.TooManyWords : invalid);
            return;
        }

        var (outcome, _, room) = await RunAsync(request with { Try = NumberedRequests.Of(context) }, context.RequestAborted);
        using (room)
        {
            if (ProblemOf(outcome) is { } failure)
            {
                await Answer.Problem(context, failure);
            }
            else
            {
                await CollectionRoutes.Json(context, CommandJson.Of(outcome));
            }
        }
    }

    private async ValueTask PublishAsync(HttpContext context, string channel, byte[] message)
    {
        try
        {
            var receivers = await store.PublishAsync(channel, message, context.RequestAborted);
            await CollectionRoutes.Json(context, CommandJson.Of(new CommandOutcome.Number(receivers)));
        }
        catch (ToystoreException failure)
        {
            await Answer.Problem(context, Problem.Of(failure));
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }
}
