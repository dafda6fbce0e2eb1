using System.Reflection;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Tests.Node.Collections;

/// <summary>The memory that collections really take, added up object by object, and the cache's estimate of it.</summary>
public sealed class CollectionMemoryTests
{
    private const int Count = 10_000;
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Func<object, object> Clone = typeof(object)
        .GetMethod(nameof(MemberwiseClone), Own)!
        .CreateDelegate<Func<object, object>>();

    // Each # stands for ten digits.
    [Theory]
    [InlineData("hset k # #", 82)]
    [InlineData("hsetex k ex 99 fields 1 # #", 100)]
    [InlineData("sadd k #", 74)]
    [InlineData("zadd k # #; zrank k #", 92)]
    [InlineData("rpush k ##", 91)]
    [InlineData("xadd k * f ##", 107)]
    [InlineData("rpush k ####################", 315)]
    public void An_element_stays_within_its_budget_and_the_estimate_is_within_a_twentieth(string requests, int bytesMax)
    {
        var cached = Fill(requests, Count);
        var bytes = BytesOf(cached);
        Assert.InRange(bytes / Count, 0, bytesMax);
        Assert.InRange(cached.Memory, 0.95 * bytes, 1.05 * bytes);
    }

    [Theory]
    [InlineData("hset k # #")]
    [InlineData("zadd k # #; zrank k #")]
    [InlineData("rpush k ##")]
    public void A_collection_gives_back_the_memory_of_removed_elements(string requests)
    {
        var cached = Fill(requests, Count);
        var full = BytesOf(cached);
        foreach (var element in cached.Collection.All.Where(static (_, index) => index % 50 > 0).ToList())
        {
            cached.Collection.Replace(element, null);
        }

        var bytes = BytesOf(cached);
        Assert.InRange(bytes, 0, full / 30);
        Assert.InRange(cached.Memory, 0.9 * bytes, 1.1 * bytes);
    }

    [Theory]
    [InlineData("hset k # #")]
    [InlineData("zadd k # #; zrank k #")]
    [InlineData("xadd k * f ##")]
    public void A_tiny_collection_is_not_underestimated(string requests)
    {
        var cached = Fill(requests, 1);
        var bytes = BytesOf(cached);
        Assert.InRange(cached.Memory, bytes, 1.5 * bytes);
    }

    private static CachedCollection Fill(string requests, int count)
    {
        var keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(1000, 1 << 30));
        keys.Open(new OpenKey("k", default));
        for (var index = 0; index < count; index++)
        {
            foreach (var request in requests.Replace("#", $"{index * 7919 % count:D10}", StringComparison.Ordinal).Split("; "))
            {
                Assert.Null((keys.Run(Asking.WordsOf(request)) as Reply.Error)?.Text);
            }
        }

        var collection = keys["k"].Content.Collection!;
        collection.OpenAs = null;
        foreach (var (index, element) in collection.All.Index())
        {
            element.Dot = new Dot(new ActorId(new NodeId(1), (ulong)index % 3), new HybridTime((ulong)index));
        }

        var cached = new CachedCollection("k", [1], collection, since: 0);
        cached.Entry = new(default!);
        return cached;
    }

    private static long BytesOf(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        Visit(root);

        // The lower of two, since the runtime may allocate for itself the first time.
        return seen.Sum(static each => Math.Min(BytesOfClone(each), BytesOfClone(each)));

        void Visit(object? value)
        {
            if (value is null or System.Collections.IComparer or Task || (value is not ValueType && !seen.Add(value)))
            {
                return;
            }

            if (value is Array items and not (byte[] or int[]))
            {
                items.Cast<object>().ToList().ForEach(Visit);
            }

            for (var type = value.GetType(); type is { IsPrimitive: false }; type = type.BaseType)
            {
                Array.ForEach(type.GetFields(Own), field => Visit(field.GetValue(value)));
            }
        }
    }

    private static long BytesOfClone(object value)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        GC.KeepAlive(Clone(value));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
