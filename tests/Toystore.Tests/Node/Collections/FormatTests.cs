using CsCheck;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Collections;
using Toystore.Node.Running;

namespace Toystore.Tests.Node.Collections;

/// <summary>The keys of elements, the positions of lists, and operations between nodes.</summary>
public sealed class FormatTests
{
    private static readonly Gen<byte[]> Bytes = Gen.Int[-2, 2].Select(near => (byte)near).Array[1, 12];

    private static readonly Operation Sample = new([Asking.WordsOf("hset k f v"), Asking.WordsOf("get k")])
    {
        IsTransaction = true,
        Watched = [("k", -5)],
        Foreign =
        [
            ("other", Reply.Of([Reply.One, new Reply.Double(0.5), new Reply.Either(Reply.Ok, new Reply.Set([Reply.Null.Instance]))])),
        ],
    };

    [Fact]
    public void An_element_is_in_the_slot_of_its_collection_whichever_that_is()
    {
        var slots = new HashSet<Slot>();
        for (var number = 0; slots.Count < Slot.Count; number++)
        {
            Key key = $"key{number}";
            var record = new ElementRecords(key).KeyOf(Element.Of("{name}"u8, default));
            Assert.True(Slot.Of(record) == Slot.Of(key) && ElementKeys.TryGetCollection(record, out var found) && found == key);
            slots.Add(Slot.Of(key));
        }
    }

    [Fact]
    public void The_longest_name_in_the_longest_key_has_a_record() =>
        Assert.All([512, 513, 100_000], length =>
            Assert.InRange(
                new ElementRecords(new string('k', ElementRules.KeyBytesMax)).KeyOf(Element.Of(new byte[length], default)).Length,
                1,
                Key.BytesMax
            )
        );

    [Fact]
    public void There_is_a_position_between_any_two() =>
        Gen.Select(Bytes, Bytes)
            .Where((one, other) => one[^1] != 0 && other[^1] != 0 && one.AsSpan().SequenceCompareTo(other) < 0)
            .Sample(
                (low, high) =>
                {
                    var keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(1, 1));
                    var between = ListPosition.Between(keys, low, high);
                    return low.AsSpan().SequenceCompareTo(between) < 0 && between.AsSpan().SequenceCompareTo(high) < 0;
                }
            );

    [Fact]
    public void A_list_keeps_its_order_and_short_positions_when_one_place_gets_all_inserts()
    {
        var keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(1000, long.MaxValue));
        keys.Open(new OpenKey("l", default));
        keys.Run(Asking.WordsOf("rpush l first last"));
        var pushed = keys.Find("l", KeyType.List)!.All.ToList();
        for (var item = 0; item < 3000; item++)
        {
            keys.Run(Asking.WordsOf($"linsert l after first {item}"));
        }

        Assert.Equal(
            $"[first {string.Join(' ', Enumerable.Range(0, 3000).Reverse())} last]",
            Asking.Text(keys.Run(Asking.WordsOf("lrange l 0 -1")))
        );
        Assert.All(keys.Find("l", KeyType.List)!.All, item => Assert.InRange(item.Name.Length, 1, ListPosition.BytesMax));
        Assert.All(pushed, item => Assert.Same(item, keys.Find("l", KeyType.List)!.Find(item.Name.Span)));
    }

    [Fact]
    public void A_string_that_a_transaction_changes_repeatedly_counts_once_towards_its_memory_limit()
    {
        var keys = new Keyspace(
            DateTimeOffset.UnixEpoch,
            new NodeRandom(new Random(1)),
            new KeyspaceLimits(1000, CollectionBytesMax: 5000)
        );
        keys.Open(new OpenKey("a", default));
        keys.Open(new OpenKey("b", default));
        Assert.DoesNotContain("OOM", Run(bit => $"setbit a {7000 + bit} 1"), StringComparison.Ordinal);
        Assert.Contains("OOM", Run(bit => $"setbit {"ab"[bit % 2]} {7000 + bit} 1"), StringComparison.Ordinal);
        keys.UndoTo(0);
        Assert.Equal((0, Reply.Zero), (keys.ReplacedBytes, keys.Run(Asking.WordsOf("exists a b"))));

        string Run(Func<int, string> request) =>
            Asking.Text(keys.RunAll([.. Enumerable.Range(0, 50).Select(request).Select(Asking.WordsOf)]));
    }

    [Fact]
    public void A_collection_that_has_its_share_of_the_memory_shrinks_but_does_not_grow()
    {
        var keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(100, CollectionBytesMax: 200));
        keys.Open(new OpenKey("s", default));
        string[] requests = ["sadd s a", "sadd s b c d", "sadd s a b", "srem s a", "smembers s"];
        Assert.Equal(["1", "OOM", "1", "1", "[b]"], requests.Select(request => Asking.Text(keys.Run(Asking.WordsOf(request)))));
    }

    [Fact]
    public void Operations_are_decoded_as_they_were_encoded()
    {
        var bytes = OperationCodec.Encode([Sample]);
        var batch = OperationCodec.DecodeOperations(bytes)!;
        Assert.Equal((true, ("k", -5)), (batch[0].IsTransaction, (batch[0].Watched[0].Key.ToString(), batch[0].Watched[0].Version)));
        Assert.Equal(bytes.ToArray(), OperationCodec.Encode(batch).ToArray());
    }

    [Fact]
    public void Damaged_operations_are_refused_or_are_operations_that_can_run()
    {
        var whole = OperationCodec.Encode([Sample]).ToArray();
        Assert.All(Enumerable.Range(0, whole.Length), length => Assert.Null(OperationCodec.DecodeOperations(whole.AsMemory(0, length))));
        Gen.Select(Gen.Int[0, whole.Length - 1], Gen.Byte)
            .Sample(
                (at, value) =>
                    OperationCodec.DecodeOperations((byte[])[.. whole[..at], value, .. whole[(at + 1)..]]) is not { } batch
                    || batch.All(operation => operation.Commands.All(request => Operation.CommandOf(request).Takes(request.Count))),
                iter: 5000
            );
    }

    [Theory]
    [InlineData(1.1, "1.1000000000000001")]
    [InlineData(-3, "-3")]
    [InlineData(1e17, "1e+17")]
    [InlineData(1e16, "10000000000000000")]
    [InlineData(0.0001, "0.0001")]
    [InlineData(0.00001, "1.0000000000000001e-05")]
    [InlineData(double.NegativeInfinity, "-inf")]
    public void A_number_is_written_as_redis_writes_it(double number, string text) => Assert.Equal(text, Doubles.Text(number));
}
