using System.Text;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class RecordTableTests : IDisposable
{
    private const int Bytes = 1 << 20;

    private readonly RecordTable _table = new(Bytes);

    public void Dispose() => _table.Clear();

    [Fact]
    public void Written_records_are_readable_and_removed_ones_are_gone()
    {
        Assert.Null(Read("k"));
        Write("k", "one");
        Assert.Equal("one", Read("k"));
        Write("k", "one that is much longer");
        Assert.Equal("one that is much longer", Read("k"));
        Write("k", null);
        Assert.Null(Read("k"));
    }

    [Fact]
    public void Deleted_records_give_their_memory_back()
    {
        _table.BeginEmpty();
        var record = new string('x', 1000);
        Write("stays", record);
        var one = _table.Bytes;
        for (var i = 0; i < 5000; i++)
        {
            Write($"k{i}", record);
            Write($"k{i - 100}", null);
        }

        Assert.InRange(_table.Bytes, 100 * one, 150 * one);
        Assert.Equal((record, "", record), (Read("stays"), Read("k4899"), Read("k4900")));
    }

    [Fact]
    public void A_record_that_grows_gives_the_memory_of_its_earlier_forms_back()
    {
        _table.BeginEmpty();
        for (var key = 0; key < 50; key++)
        {
            for (var length = 100; length <= 2000; length += 100)
            {
                Write($"k{key}", new string('x', length), isSaved: false);
            }

            Save();
        }

        Assert.InRange(_table.Bytes, 50 * 2000, 2 * 50 * 2000);
        Assert.All(Enumerable.Range(0, 50), key => Assert.Equal(2000, Read($"k{key}")?.Length));
    }

    [Fact]
    public void A_record_that_outgrows_the_table_gives_its_memory_back()
    {
        Write("k", "small");
        Write("k", new string('x', RecordTable.RecordBytesMax));
        Assert.Equal(0, _table.Bytes);
    }

    [Fact]
    public void Nothing_is_added_while_the_database_is_ahead_of_the_table()
    {
        _table.Pause(true);
        _table.Add(StoreKey.Data("k"), "old"u8, Miss("k"));
        Assert.Null(Read("k"));
    }

    [Fact]
    public void A_record_read_before_a_write_is_not_cached_after_it()
    {
        var before = Miss("k");
        Write("k", new string('x', RecordTable.RecordBytesMax));
        _table.Add(StoreKey.Data("k"), "old"u8, before);
        Assert.Null(Read("k"));
        _table.Add(StoreKey.Data("k"), "new"u8, Miss("k"));
        Assert.Equal("new", Read("k"));
    }

    [Fact]
    public void The_oldest_records_are_evicted_to_keep_the_bound_unless_they_are_unsaved_or_in_use()
    {
        Write("unsaved", "one", isSaved: false);
        Write("used", "two");
        for (var i = 0; i < 100_000; i++)
        {
            Write($"k{i}", $"v{i}");
            Assert.Equal("two", Read("used"));
            Assert.InRange(_table.Bytes, 1, Bytes);
        }

        Assert.Equal(("one", null, "v95000"), (Read("unsaved"), Read("k0"), Read("k95000")));
    }

    [Fact]
    public void Records_that_fit_are_not_evicted_for_the_entries_that_they_have_replaced()
    {
        var keys = Enumerable.Range(0, 4_500).Select(static i => $"k{i}").ToList();
        var record = new string('x', 100);
        foreach (var key in keys)
        {
            _table.Add(StoreKey.Data(key), [], Miss(key));
            Write(key, record);
        }

        Assert.All(keys, key => Assert.Equal(record, Read(key)));
    }

    [Fact]
    public void Unsaved_records_stay_when_the_others_are_forgotten()
    {
        Write("saved", "one");
        Write("unsaved", "two", isSaved: false);
        _table.ForgetSaved();
        Assert.Equal((null, "two"), (Read("saved"), Read("unsaved")));
    }

    [Fact]
    public void A_key_is_saved_once_however_often_it_was_written()
    {
        for (var length = 1; length <= 100; length++)
        {
            Write("k", new string('x', length), isSaved: false);
        }

        Assert.Equal([new string('x', 100)], Save());
        Assert.Equal(0, _table.UnsavedBytes);
        Assert.Empty(Save());
    }

    [Fact]
    public void A_record_stays_unsaved_if_it_is_written_while_it_is_saved_or_if_saving_fails()
    {
        Write("k", "one", isSaved: false);
        Assert.Equal(["one"], Save(meanwhile: () => Write("k", "two", isSaved: false)));
        Assert.Equal(["two"], Save(succeeds: false));
        Assert.Equal(["two"], Save());
        Assert.Equal(0, _table.UnsavedBytes);
    }

    [Fact]
    public void An_unsaved_record_is_not_saved_over_what_the_database_has_taken_since()
    {
        foreach (var key in (string[])["removed", "large", "dropped"])
        {
            Write(key, "old", isSaved: false);
        }

        Write("removed", null);
        Write("large", new string('x', RecordTable.RecordBytesMax));
        _table.Drop(Slot.Of("dropped"));
        Assert.Empty(Save());
        Assert.Equal((null, null, ""), (Read("removed"), Read("large"), Read("dropped")));
    }

    [Fact]
    public void The_table_of_a_new_database_reports_absent_keys_only_while_it_has_the_whole_slot()
    {
        _table.BeginEmpty();
        Write("{large}k", new string('x', RecordTable.RecordBytesMax));
        Write("{evicted}k", "one");
        Assert.Equal((null, null, "", ""), (Read("{large}k"), Read("{large}other"), Read("{evicted}other"), Read("{quiet}k")));
        for (var i = 0; i < 20_000; i++)
        {
            Write($"{{busy}}{i}", "two");
        }

        Assert.Equal((null, ""), (Read("{evicted}k"), Read("{quiet}k")));
        _table.ForgetSaved();
        Assert.Null(Read("{quiet}k"));
    }

    [Fact]
    public void A_table_without_room_knows_nothing_of_a_slot_that_was_written()
    {
        var table = new RecordTable(bytesMax: 0);
        table.BeginEmpty();
        table.Write([new StoreChange(StoreKey.Data("k"), "one"u8.ToArray(), Delete: false)], new ShardSlots(0, 1), areSaved: true);
        Assert.False(table.TryRead(StoreKey.Data("k"), [], out _, out _));
    }

    [Theory]
    [InlineData(true, new[] { 100, 100, 50 })]
    [InlineData(false, new[] { 250 })]
    public void A_slot_with_many_records_is_saved_in_pieces_where_that_is_allowed(bool mayCut, int[] pieces)
    {
        for (var i = 0; i < 250; i++)
        {
            Write($"{{hot}}{i}", "one", isSaved: false);
        }

        var found = new List<int>();
        for (var slot = 0; _table.UnsavedBytes > 0; _table.EndSaving(areSaved: true))
        {
            found.Add(0);
            slot = _table.BeginSaving(slot, Slot.Count - 1, 100, mayCut, (in _, _, _, _) => found[^1]++);
        }

        Assert.Equal(pieces, found);
    }

    [Fact]
    public void Records_are_saved_in_the_order_of_the_database()
    {
        var keys = Enumerable.Range(0, 2000).Select(static number => $"{{{number % 10}}}{number}").ToList();
        keys.ForEach(key => Write(key, key, isSaved: false));
        keys.Sort(static (left, right) => StoreOrder.Compare(left, right));
        Assert.Equal(keys, Save());
    }

    [Fact]
    public void Replacing_long_records_with_short_ones_frees_room_for_others()
    {
        var keys = Enumerable.Range(0, 300).Select(static number => $"k{number}").ToList();
        keys.ForEach(key => Write(key, new string('x', 4000)));
        keys.RemoveAll(key => Read(key) is null);
        Assert.True(_table.HasRoomForUnsaved(keys.Count + 2, 10_000));
        keys.ForEach(key => Write(key, "x", isSaved: false));
        Assert.InRange(_table.UnsavedBytes, 1, Bytes / 2); // with nothing to evict, the next write would look for room for ever
        Write("new", new string('y', 4000), isSaved: false);
        Assert.All(keys, key => Assert.Equal("x", Read(key)));
    }

    [Fact]
    public void A_key_whose_record_shrinks_and_grows_takes_no_more_memory()
    {
        Write("k", new string('x', 4000));
        var before = _table.Bytes;
        Write("k", "x", isSaved: false);
        Write("k", new string('x', 4000), isSaved: false);
        Assert.Equal(before, _table.Bytes);
    }

    [Fact]
    public void Fewer_records_are_saved_at_a_time_if_they_are_large()
    {
        for (var i = 0; i < 30; i++)
        {
            Write($"{{hot}}{i}", new string('x', 9 << 10), isSaved: false);
        }

        var saved = 0;
        _table.BeginSaving(0, Slot.Count - 1, 100, mayCut: true, (in _, _, _, _) => saved++);
        _table.EndSaving(areSaved: true);
        Assert.Equal(10, saved);
    }

    [Fact]
    public void The_records_of_a_large_slot_are_saved_near_their_neighbours_and_none_is_missed_that_comes_meanwhile()
    {
        var table = new RecordTable(64 << 20);
        var written = 0;
        var saved = new List<ulong>();
        WriteMore(20_000);
        for (; table.UnsavedBytes > 0; table.EndSaving(areSaved: true))
        {
            table.BeginSaving(0, Slot.Count - 1, 100, mayCut: true, (in _, key, _, _) => saved.Add(StoreOrder.HashOf(key).Value));
            WriteMore(written < 20_100 ? 1 : 0);
        }

        table.Clear();
        Assert.Equal((written, written), (saved.Count, saved.Distinct().Count()));
        var jumps = saved.Zip(saved.Skip(1)).Count(static pair => pair.First >> 56 != pair.Second >> 56);
        Assert.InRange(jumps, 0, written / 10);

        void WriteMore(int count)
        {
            for (var end = written + count; written < end; written++)
            {
                table.Write(
                    new StoreBatch().Put(StoreKey.Data($"{{hot}}{written}"), new byte[1]).Changes,
                    new ShardSlots(0, 1),
                    areSaved: false
                );
            }
        }
    }

    [Fact]
    public void The_unsaved_records_of_a_dropped_slot_are_not_saved_and_take_no_room()
    {
        Write("{hot}1", "one", isSaved: false);
        Assert.Equal(
            ["one"],
            Save(meanwhile: () =>
            {
                Write("{hot}1", "two", isSaved: false);
                Write("{hot}2", "two", isSaved: false);
                _table.Drop(Slot.Of("hot"));
            })
        );
        Assert.Equal(0, _table.UnsavedBytes);
        Assert.Empty(Save());
    }

    private List<string> Save(Action? meanwhile = null, bool succeeds = true)
    {
        var saved = new List<string>();
        _table.BeginSaving(0, Slot.Count - 1, int.MaxValue, mayCut: false, (in _, _, record, _) =>
            saved.Add(Encoding.ASCII.GetString(record))
        );
        meanwhile?.Invoke();
        _table.EndSaving(succeeds);
        return saved;
    }

    private void Write(string key, string? record, bool isSaved = true) =>
        _table.Write(
            [new StoreChange(StoreKey.Data(key), Encoding.ASCII.GetBytes(record ?? ""), record is null)],
            new ShardSlots(0, 1),
            isSaved
        );

    private int Miss(string key)
    {
        Assert.False(_table.TryRead(StoreKey.Data(key), [], out _, out var since));
        return since;
    }

    private string? Read(string key)
    {
        var into = new byte[RecordTable.RecordBytesMax];
        return _table.TryRead(StoreKey.Data(key), into, out var length, out _) ? Encoding.ASCII.GetString(into, 0, length) : null;
    }
}
