using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging.Abstractions;

namespace Toystore.Client;

/// <summary>A cluster for backups and restores, over HTTP.</summary>
internal sealed class BackupClient(ToystoreHttpOptions options) : IClusterBackup, IDisposable
{
    // A node may pause for a large value, so that its clients do not wait.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private readonly NodeSender _sender = new(options with { AnswerBytesMax = 1 << 30, RingInterval = null }, NullLogger.Instance);

    /// <inheritdoc/>
    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken) =>
        AskAsync("", null, Json(BackupWire.Default.BackupState), cancellationToken);

    /// <inheritdoc/>
    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken) =>
        AskAsync("", ReadOnlyMemory<byte>.Empty, Json(BackupWire.Default.BackupState), cancellationToken);

    /// <inheritdoc/>
    public Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken) =>
        AskAsync(
            "/snapshots",
            JsonSerializer.SerializeToUtf8Bytes(order, BackupWire.Default.SnapshotOrder),
            Json(BackupWire.Default.SnapshotAnswer),
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken) =>
        AskAsync(
            "/slots",
            JsonSerializer.SerializeToUtf8Bytes(query, BackupWire.Default.SlotQuery),
            static body => EntryCodec.Unpack(body, BackupWire.Default.SlotPage),
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken) =>
        AskAsync(
            "/elements",
            JsonSerializer.SerializeToUtf8Bytes(query, BackupWire.Default.PartQuery),
            static body => EntryCodec.Unpack(body, BackupWire.Default.PartPage),
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken) =>
        AskAsync(
            "/restore",
            EntryCodec.Pack(batch, BackupWire.Default.RestoreBatch),
            Json(BackupWire.Default.RestoreAnswer),
            cancellationToken
        );

    /// <inheritdoc/>
    public void Dispose() => _sender.Dispose();

    private static Func<byte[], T> Json<T>(JsonTypeInfo<T> type) =>
        body => JsonSerializer.Deserialize(body, type) ?? throw new JsonException("null");

    private async Task<T> AskAsync<T>(string path, ReadOnlyMemory<byte>? body, Func<byte[], T> read, CancellationToken cancellationToken)
    {
        var sent = await _sender.SendAsync(CallKind.Order, RequestTo, Limit, cancellationToken);
        try
        {
            return sent switch
            {
                Sent.Answered { Answer: { Status: HttpStatusCode.OK } answer } => read(answer.Body),
                Sent.Answered { Answer: { Status: HttpStatusCode.NotFound } answer } => throw new BackupException(
                    $"{answer.Node} offers no backups: check the address."
                ),
                Sent.Answered { Answer: var answer } => throw new BackupException(answer.Detail)
                {
                    IsTransient = answer.Status is >= HttpStatusCode.BadGateway or HttpStatusCode.TooManyRequests or HttpStatusCode.Gone,
                    IsRejection = answer.IsRejection,
                },
                Sent.Unanswered(var detail) => throw new BackupException(detail) { IsTransient = true },
                _ => throw new InvalidOperationException($"unknown result {sent}"),
            };
        }
        catch (JsonException problem)
        {
            throw new BackupException("The server does not speak Toystore's HTTP API: check the address.", problem);
        }

        HttpRequestMessage RequestTo(Uri node)
        {
            var request = Requests.To(node, body is null ? HttpMethod.Get : HttpMethod.Post, $"/v1/backup{path}");
            request.Content = body is { } bytes ? new ReadOnlyMemoryContent(bytes) : null;
            return request;
        }
    }
}
