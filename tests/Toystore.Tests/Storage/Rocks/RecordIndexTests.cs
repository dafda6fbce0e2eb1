using System.Runtime.InteropServices;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed unsafe class RecordIndexTests
{
    // With few keys the parts stay small, so that runs of cells wrap around their ends.
    [Theory]
    [InlineData(1_500)]
    [InlineData(40_000)]
    public void Every_entry_is_found_until_it_is_removed(int keys)
    {
        var index = new RecordIndex();
        var random = new Random(keys);
        var places = Enumerable.Range(0, keys).Select(static number => StoreKey.Data($"k{number}")).ToArray();
        var entries = new nint[keys];
        for (var step = 0; step < 300_000; step++)
        {
            var number = random.Next(keys);
            var name = new RecordName(places[number]);
            index.Prefetch([name.Hash]);
            Assert.Equal(entries[number], (nint)index.Find(name));
            if (entries[number] == 0)
            {
                index.Add((RecordEntry*)(entries[number] = (nint)RecordEntry.Allocate(name, 0)));
            }
            else if (random.Next(3) == 0)
            {
                index.Remove((RecordEntry*)entries[number]);
                NativeMemory.Free((void*)entries[number]);
                entries[number] = 0;
            }
        }

        Array.ForEach(entries, static entry => NativeMemory.Free((void*)entry));
    }
}
