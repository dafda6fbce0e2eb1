using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>
/// The routes <c>/v1/backup</c> and below: the node's own backups, and the calls of <c>toystore backup</c> and <c>restore</c>.
/// </summary>
internal sealed class BackupRoutes(GuardedBackup backup, ValueMemoryPools rooms)
{
    private const int QuestionBytesMax = 64 << 10;
    private const int EntriesBytesMax = 300 << 20; // a key with all its concurrent values

    public async ValueTask HandleAsync(HttpContext context, string path)
    {
        var isPost = HttpMethods.IsPost(context.Request.Method);
        var aborted = context.RequestAborted;
        var reads = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        var wire = BackupWire.Default;
        try
        {
            await (
                path switch
                {
                    "" when reads => Answer.Json(context, await backup.BackupStateAsync(aborted), wire.BackupState),
                    "" when isPost => Answer.Json(context, await backup.BeginBackupAsync(aborted), wire.BackupState),
                    "" => Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST")),
                    "/snapshots" or "/slots" or "/elements" or "/restore" when !isPost => Answer.Problem(
                        context,
                        Problem.MethodNotAllowed("POST")
                    ),
                    "/snapshots" => Answer.Json(
                        context,
                        await backup.SnapshotAsync(await ReadAsync(context, wire.SnapshotOrder), aborted),
                        wire.SnapshotAnswer
                    ),
                    "/slots" => Send(
                        context,
                        await backup.ReadSlotsAsync(await ReadAsync(context, wire.SlotQuery), aborted),
                        wire.SlotPage
                    ),
                    "/elements" => Send(
                        context,
                        await backup.ReadPartAsync(await ReadAsync(context, wire.PartQuery), aborted),
                        wire.PartPage
                    ),
                    "/restore" => RestoreAsync(context),
                    _ => Answer.Problem(context, Problem.NoSuchPath),
                }
            );
        }
        catch (BackupException problem)
        {
            await Answer.Problem(context, problem.IsTransient ? Problem.Unavailable(problem.Message) : Problem.Invalid(problem.Message));
        }
        catch (JsonException problem)
        {
            await Answer.Problem(
                context,
                Problem.Invalid($"The body is not what `toystore backup` or `toystore restore` sends: {problem.Message}")
            );
        }
    }

    private static async Task<byte[]> ReadAsync(HttpContext context, int bytesMax) =>
        await RequestBody.ReadAsync(context, bytesMax) ?? throw new BackupException($"The body has more than {bytesMax} bytes.");

    private static async Task<T> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(await ReadAsync(context, QuestionBytesMax), type) ?? throw new JsonException("It is null.");

    private static ValueTask Send<T>(HttpContext context, T message, JsonTypeInfo<T> type)
        where T : WithEntries
    {
        context.Response.ContentType = "application/octet-stream";
        return Answer.Bytes(context, EntryCodec.Pack(message, type));
    }

    private async ValueTask RestoreAsync(HttpContext context)
    {
        await backup.RequireRestoreAsync();
        using var place = await rooms.Writes.TakeAsync(
            await RequestBody.BytesAsync(context, EntriesBytesMax),
            cancellationToken: context.RequestAborted
        );
        if (!place.IsThere)
        {
            await Answer.Problem(context, Problem.NoRoomForBody);
            return;
        }

        var body = await ReadAsync(context, EntriesBytesMax);
        await Task.Yield(); // leaves this thread to its sockets
        var answer = await backup.RestoreAsync(EntryCodec.Unpack(body, BackupWire.Default.RestoreBatch), context.RequestAborted);
        await Answer.Json(context, answer, BackupWire.Default.RestoreAnswer);
    }
}
