using CsCheck;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Eviction;

namespace Toystore.Tests.Node.Eviction;

public sealed class CacheIndexTests
{
    private static readonly UnixTime Now = new(1_000_000);

    [Fact]
    public void A_bounded_sample_measures_small_and_large_records_within_three_percent()
    {
        var recordsMax = new CacheMemory().SampleRecords;
        var sample = new SizeSample(recordsMax);
        var records = Enumerable
            .Range(0, 200_000)
            .Select(static key => Record($"k{key}", key % 10_000 == 0 ? 1 << 20 : 50 + (key % 300)))
            .ToList();
        records.ForEach(record => sample.SetKey(KeyId.Of(record.Key), record));
        Assert.InRange(sample.Count, recordsMax / 3, recordsMax);
        Assert.InRange((double)sample.BytesIn(SlotSet.All()) / records.Sum(static record => record.Bytes), 0.97, 1.03);

        records.ForEach(record => sample.Forget(KeyId.Of(record.Key)));
        Assert.Equal((0, true), (sample.BytesIn(SlotSet.All()), sample.IsTooCoarse));
    }

    [Fact]
    public void An_element_counts_once_its_head_is_read_even_if_that_is_not_in_the_sample()
    {
        var index = new CacheIndex(new(SampleRecords: 4), new RecentReads());
        var head = Record("list", 1) with { HasHead = true };
        foreach (var record in Enumerable.Range(0, 100).Select(static key => Record($"k{key}", 1000)).Append(head))
        {
            index.NoteWritten(record.Key, record, Now);
        }

        index.NoteWritten(head.Key, Record(Key.From((byte[])[.. ElementKeys.PrefixOf(head.Key), 0, 1]), 1 << 20), Now);
        var before = BytesOf(index);
        Assert.Equal(head.Key, Assert.Single(index.BeginRead()));
        index.NoteFound(head.Key, head, Now);
        Assert.Equal(1 << 20, BytesOf(index) - before);
    }

    [Fact]
    public void A_scan_does_not_bring_back_a_key_that_was_deleted_meanwhile()
    {
        var index = new CacheIndex(new(), new RecentReads());
        index.BeginRead();
        index.NoteWritten("k", Record("k", 0), Now);
        index.NoteFound("k", Record("k", 100), Now);
        Assert.Equal(0, BytesOf(index));
    }

    [Fact]
    public void A_key_that_is_written_again_during_its_eviction_still_counts()
    {
        var index = new CacheIndex(new(), new RecentReads());
        index.NoteWritten("k", Record("k", 100), Now);
        var evicted = Assert.Single(index.ShareOf(SlotSet.All(), 1).Oldest).Own!;
        index.NoteWritten("k", Record("k", 200), Now);
        index.NoteGone(evicted);
        Assert.Equal(200, BytesOf(index));
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(9000, 10)]
    [InlineData(-9000, 0)]
    public void The_times_of_an_answer_are_shifted_only_if_its_clock_is_off(int ahead, int expected)
    {
        var theirs = new UnixTime(Now.Milliseconds + ahead);
        var answer = new SurveyAnswer(theirs, [], [(new KeyId(7), theirs)], 1, []);
        var read = SurveyAnswer.Decode(answer.Encode().Span, Now, new(Now.Milliseconds + 10))!;
        Assert.Equal(Now.Milliseconds + expected, Assert.Single(read.Reads).At.Milliseconds);
    }

    [Fact]
    public void Random_bytes_are_decoded_without_an_exception() =>
        Gen.OneOf(Gen.Byte, Gen.Byte[0, 2])
            .Array[0, 60]
            .Sample(static bytes =>
            {
                _ = SurveyQuestion.Decode(bytes);
                _ = SurveyAnswer.Decode(bytes, Now, Now);
            });

    private static CacheRecord Record(Key key, long bytes) => new(key, bytes, Now, ShownKeys.Never, HasHead: false);

    private static long BytesOf(CacheIndex index) => index.ShareOf(SlotSet.All(), 0).Bytes;
}
