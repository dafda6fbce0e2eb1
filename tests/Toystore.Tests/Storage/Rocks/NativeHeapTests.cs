using System.Runtime.InteropServices;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

[Integration]
[CollectionDefinition(nameof(NativeHeapTests), DisableParallelization = true)] // all tests share the allocator
[Collection(nameof(NativeHeapTests))]
public sealed partial class NativeHeapTests
{
    private const int BlockBytes = 256 << 10;

    [Fact]
    public async Task An_open_store_keeps_returning_freed_memory_to_the_system()
    {
        Machine.Require(NativeHeap.IsGlibc, "This test needs glibc.");
        using var temporary = new TemporaryDirectory();
        var time = new FakeTimeProvider();
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = temporary["store"] }, time);
        for (var trims = 0; trims < 2; trims++)
        {
            // Every other block stays in use, because the allocator returns the free end of an arena by itself.
            var pairs = Enumerable.Range(0, 256).Select(static _ => (Freed: Allocate(), Kept: Allocate())).ToList();
            pairs.ForEach(static pair => Marshal.FreeHGlobal(pair.Freed));
            time.Advance(NativeHeap.PauseLeast);
            var returned = pairs.Count(static pair => !IsResident(pair.Freed + (BlockBytes / 2)));
            pairs.ForEach(static pair => Marshal.FreeHGlobal(pair.Kept));

            // Other threads may have reused some of the blocks.
            Assert.InRange(returned, pairs.Count / 16, pairs.Count);
        }
    }

    [Fact]
    public async Task The_arenas_of_threads_keep_little_of_what_these_have_freed()
    {
        Machine.Require(NativeHeap.IsGlibc, "This test needs glibc.");
        using var temporary = new TemporaryDirectory();
        var time = new FakeTimeProvider();
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = temporary["store"] }, time);

        // Each thread takes 12 MiB, which ends up at the free end of its arena.
        var blocks = new nint[8][];
        using var allocated = new Barrier(blocks.Length);
        var threads = Enumerable.Range(0, blocks.Length).Select(index => new Thread(() => UseAndFree(index))).ToList();
        threads.ForEach(static thread => thread.Start());
        threads.ForEach(static thread => thread.Join());
        time.Advance(NativeHeap.PauseLeast);

        var freed = blocks.SelectMany(static each => each).ToList();
        Assert.InRange(freed.Count(static block => IsResident(block + (BlockBytes / 2))), 0, freed.Count / 4);

        void UseAndFree(int index)
        {
            blocks[index] = [.. Enumerable.Range(0, 48).Select(static _ => Allocate())];
            allocated.SignalAndWait();
            Array.ForEach(blocks[index], Marshal.FreeHGlobal);
        }
    }

    private static nint Allocate()
    {
        var block = Marshal.AllocHGlobal(BlockBytes);
        Marshal.WriteByte(block, BlockBytes / 2, 1);
        return block;
    }

    private static bool IsResident(nint address) =>
        mincore(address - (address % Environment.SystemPageSize), 1, out var state) == 0 && (state & 1) == 1;

    [LibraryImport("libc")]
    private static partial int mincore(nint page, nuint length, out byte state);
}
