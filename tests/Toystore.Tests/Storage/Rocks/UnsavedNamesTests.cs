using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class UnsavedNamesTests : IDisposable
{
    private readonly RecordTable _table = new(64 << 20);
    private readonly List<Key> _saved = [];
    private readonly UnsavedNames _names;

    public UnsavedNamesTests()
    {
        _table.BeginEmpty();
        _names = new UnsavedNames(_table, new Lock(), run =>
            _saved.AddRange(Enumerable.Range(0, run.Count).Select(index => Key.From(run[index][1..].ToArray())))
        );
    }

    public void Dispose() => _table.Clear();

    [Fact]
    public void Unsaved_names_are_due_at_512_KiB_reach_their_limit_at_4_MiB_and_are_taken_in_order()
    {
        var keys = Enumerable.Range(0, 4096).Select(number => (Key)$"{number * 7 % 4096}".PadRight(1023)).ToList(); // 1 KiB as a name
        for (var count = 1; count <= keys.Count; count++)
        {
            Create(keys[count - 1]);
            Assert.Equal((count >= 512, count >= 4096), (_names.AreDue, _names.AreTooMany));
        }

        _names.SaveFresh();
        Assert.Equal(keys.Order(), _saved);
        Assert.Equal((false, false), (_names.AreDue, _names.AreTooMany));
        _names.SaveFresh();
        _names.SaveAll(Tombstones.Save);
        Assert.Equal(keys.Count, _saved.Count);
    }

    [Fact]
    public void A_run_waits_for_four_others_and_then_only_the_names_of_values_are_saved()
    {
        Create("value");
        Create("tombstone", tombstones: 1);
        Create("gone");
        Remove("gone");
        for (var run = 0; run < 4; run++)
        {
            _names.SaveOldest();
        }

        Assert.Empty(_saved);
        Assert.Equal<Key>(["tombstone", "value"], Find("a", max: 10));
        _names.SaveOldest();
        Assert.Equal<Key>(["value"], _saved);
        Assert.Equal<Key>(["tombstone"], Find("a", max: 10));
        _names.SaveAll(Tombstones.Save);
        Assert.Equal<Key>(["value", "tombstone"], _saved);
        Assert.Empty(Find("a", max: 10));
    }

    [Fact]
    public void The_first_names_of_all_runs_are_found()
    {
        foreach (var run in new[] { "bfh", "acg", "dez" })
        {
            foreach (var letter in run)
            {
                Create($"{letter}");
            }

            _names.SaveOldest();
        }

        Remove("c");
        Assert.Equal<Key>(["b", "d", "e"], Find("b", max: 3));
        Assert.Equal<Key>(["g", "h"], Find("g", max: 3));
    }

    [Fact]
    public void A_search_walks_over_the_name_of_a_purged_key_only_once()
    {
        foreach (var letter in "abcde")
        {
            Create($"{letter}");
        }

        _names.SaveOldest();
        Remove("b");
        Remove("d");
        Assert.Equal<Key>(["a", "c", "e"], Find("a", max: 10));
        Assert.Equal(3, _names.Searched);
        Create("d");
        _names.SaveOldest();
        Assert.Equal<Key>(["a", "c", "d", "e"], Find("a", max: 10));
    }

    private SortedSet<Key> Find(string from, int max) =>
        _names.Find([StoreKeyBytes.Names, .. ((Key)from).Span], [StoreKeyBytes.Names, (byte)'z'], max);

    private void Create(Key key, int tombstones = 0)
    {
        using var adding = _names.Add([StoreKey.Data(key)]);
        Write(new StoreBatch().Put(StoreKey.Data(key), new byte[1], default(TreeChange) with { Tombstones = tombstones }));
    }

    private void Remove(Key key) => Write(new StoreBatch().Delete(StoreKey.Data(key)));

    private void Write(StoreBatch batch) => _table.Write(batch.Changes, new ShardSlots(0, 1), areSaved: false);
}
