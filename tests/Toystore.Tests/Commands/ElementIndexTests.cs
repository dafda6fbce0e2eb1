using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Tests.Commands;

/// <summary>Elements, and the table and the tree that hold them, compared with the collections of .NET.</summary>
public sealed class ElementIndexTests
{
    [Fact]
    public void An_element_of_any_size_keeps_its_name_its_value_and_its_expiry()
    {
        var bytes = Enumerable.Range(1, 140).Select(static number => (byte)number).ToArray();
        foreach (var expiry in (UnixTime?[])[null, new UnixTime(long.MaxValue)])
        {
            for (var length = 0; length <= bytes.Length; length++)
            {
                foreach (var cut in (int[])[0, length / 3, length])
                {
                    var name = bytes[..cut];
                    var value = bytes[cut..length];
                    var element = Element.Of(name, value, expiry);
                    Assert.Equal(name, element.Name.ToArray());
                    Assert.Equal(value, element.Value.ToArray());
                    Assert.Equal((length, expiry), (element.Length, element.ExpiresAt));
                }
            }
        }
    }

    [Fact]
    public void Elements_keep_their_own_dots_however_many_actors_wrote_them()
    {
        var elements = Enumerable.Range(0, 20_000).Select(static _ => Element.Of([], [])).ToList();
        foreach (var (index, element) in elements.Index())
        {
            element.EarlierDots = EarlierOf(index);
            element.Dot = DotOf(index);
        }

        Assert.All(elements, static (element, index) => Assert.Equal(DotOf(index), element.Dot));
        Assert.All(elements, static (element, index) => Assert.Equal(EarlierOf(index), element.EarlierDots));

        static Dot DotOf(int index) => new(new ActorId(new NodeId(1), (ulong)index / 2), new HybridTime((ulong)index));
        static Dot[]? EarlierOf(int index) => index % 3 == 0 ? [DotOf(index / 3)] : null;
    }

    [Theory]
    [InlineData(1, 1)] // a queue
    [InlineData(1, -1)] // a stack
    [InlineData(-1, 1)]
    [InlineData(7919, 104_729)] // scattered
    public void Names_and_ranks_are_right_while_a_collection_grows_and_drains(long addStep, long removeStep)
    {
        const int Names = 30_000; // three levels of the tree
        var hash = new Collection(KeyType.Hash);
        var list = new Collection(KeyType.List);
        var model = new SortedSet<Element>(Element.ByName);
        foreach (var (step, adds) in ((long, bool)[])[(addStep, true), (removeStep, false)])
        {
            for (var index = 0; index < Names; index++)
            {
                var number = ((index * step % Names) + Names) % Names;
                var element = Element.Of([(byte)(number >> 8), (byte)number], []);
                Set(element, adds);
                Set(element, !adds);
                Set(element, adds);
                if (index % 7001 == 0 || index == Names - 1)
                {
                    Compare(hash, [.. model]);
                    Compare(list, [.. model]);
                }
            }
        }

        void Set(Element element, bool isThere)
        {
            if (isThere)
            {
                model.Add(element);
            }
            else
            {
                model.Remove(element);
            }

            hash.Replace(hash.Find(element.NameSpan), isThere ? element : null);
            list.Replace(list.Find(element.NameSpan), isThere ? element : null);
        }
    }

    [Fact]
    public void A_hash_lists_its_fields_as_they_were_added_and_a_new_value_keeps_its_place()
    {
        var hash = new Collection(KeyType.Hash);
        var names = Enumerable.Range(0, 200).Select(static index => (byte)(index * 7)).ToList();
        names.ForEach(name => hash.Put([name]));
        names.Order().ToList().ForEach(name => hash.Put([name], [1]));
        Assert.Equal(names, hash.All.Select(static field => field.NameSpan[0]));
    }

    private static void Compare(Collection collection, List<Element> sorted)
    {
        var order = collection.ByName;
        var third = sorted.Count / 3;
        Assert.Equal((sorted.Count, sorted.Count), (collection.Count, order.Count));
        Assert.True(sorted.SequenceEqual(order) && sorted.SequenceEqual(collection.All.Order(Element.ByName)));
        Assert.True(sorted[third..^third].SequenceEqual(order.Range(third, sorted.Count - third)));
        foreach (var (rank, element) in sorted.Index())
        {
            var absent = Element.Of([.. element.NameSpan, 0], []);
            Assert.Same(element, order[rank]);
            Assert.Same(element, collection.Find(element.NameSpan));
            Assert.Null(collection.Find(absent.NameSpan));
            Assert.True(order.RankOf(element) == rank && order.RankOf(absent) == rank + 1);
        }
    }
}
