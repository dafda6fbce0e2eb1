using Toystore.Core.Logs;
using Toystore.Node.Logs;
using Toystore.Storage;

namespace Toystore.Tests.Node.Logs;

public sealed class LogStoreTests : IAsyncDisposable
{
    private static readonly Term First = new(1, 1, 7);
    private static readonly Term Second = new(1, 2, 9);

    private readonly MemoryStore _disk = new();

    [Fact]
    public async Task A_disk_without_segments_has_no_log() => Assert.Null(await LoadAsync());

    [Fact]
    public async Task A_later_segment_replaces_the_entries_that_it_overlaps()
    {
        var store = new LogStore(_disk, TimeProvider.System);
        await store.WriteAsync(WriteOf(First, cut: default, previous: default, 1, 2, 3));
        await store.WriteAsync(WriteOf(Second, cut: default, previous: new(First, 1), 4));
        var loaded = await LoadAsync();
        Assert.Equal(Second, loaded!.Term);
        Assert.Equal([1, 4], loaded.Piece.Entries.Select(static entry => (int)entry.Bytes.Span[0]));
    }

    [Fact]
    public async Task A_cut_deletes_the_segments_before_it()
    {
        var store = new LogStore(_disk, TimeProvider.System);
        await store.WriteAsync(WriteOf(First, cut: default, previous: default, 1));
        await store.WriteAsync(WriteOf(First, cut: default, previous: new(First, 1), 2, 3));
        await store.WriteAsync(WriteOf(First, cut: new(First, 2), previous: new(First, 3), 4));
        Assert.Equal(2, (await SegmentsAsync()).Count);
        Assert.Equal([3, 4], (await LoadAsync())!.Piece.Entries.Select(static entry => (int)entry.Bytes.Span[0]));
    }

    [Fact]
    public async Task A_log_with_a_damaged_segment_counts_as_lost_and_keeps_its_term()
    {
        var store = new LogStore(_disk, TimeProvider.System);
        await store.WriteAsync(WriteOf(First, cut: default, previous: default, 1));
        await store.WriteAsync(WriteOf(Second, cut: default, previous: new(First, 1), 2));
        var damage = new StoreBatch().Put((await SegmentsAsync())[0].Key, new byte[40]);
        await _disk.WriteAsync(damage, Durability.Fsync, CancellationToken.None);
        Assert.True(await LoadAsync() is { IsLost: true, Piece.Entries.Count: 0 } lost && lost.Term == Second);
    }

    [Fact]
    public void An_entry_whose_last_piece_is_missing_is_dropped_whole()
    {
        var pieces = EntryPieces.Split(new byte[3 << 20]).Select(static piece => new LogEntry(First, piece)).ToList();
        LogEntry[] log = [.. pieces, .. pieces[..^1], new(Second, default), new(Second, EntryPieces.Split(new byte[5]).Single())];
        var entries = EntryPieces.Join(new LogPiece(default, default, log));
        Assert.Equal([(1L, 3 << 20), (7L, 5)], entries.Select(static entry => (entry.Index, entry.Bytes.Length)));
    }

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    private static LogWrite WriteOf(Term term, LogPosition cut, LogPosition previous, params byte[] entries) =>
        LogWrite.New with
        {
            Term = term,
            Piece = new LogPiece(cut, previous, [.. entries.Select(entry => new LogEntry(term, new[] { entry }))]),
        };

    private Task<LogWrite?> LoadAsync() => new LogStore(_disk, TimeProvider.System).LoadAsync(CancellationToken.None);

    private async Task<IReadOnlyList<StoreRecord>> SegmentsAsync() =>
        (await _disk.ScanAsync(StoreArea.Votes, default, null, default, 100, 1 << 20, CancellationToken.None)).Records;
}
