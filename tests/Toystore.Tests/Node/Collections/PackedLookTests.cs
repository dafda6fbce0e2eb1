using Toystore.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>The ways to look at a collection as a whole, none of which shows whether it is packed.</summary>
public sealed class PackedLookTests
{
    private static readonly string[] Looks =
    [
        "eval return(redis.call('memory','usage',KEYS[1])) 1 k",
        "eval return(redis.call('object','encoding',KEYS[1])) 1 k",
        "eval return(#redis.call('dump',KEYS[1])) 1 k",
        "type k",
        "copy k {k}copy",
        "rename {k}copy k",
    ];

    [Theory]
    [InlineData("hset k c 1 a 22 b 333")]
    [InlineData("sadd k 3 1 2")]
    [InlineData("zadd k 3 a 1 b 2 c")]
    [InlineData("lpush k a b c")]
    public void A_packed_collection_has_the_size_the_encoding_and_the_pages_of_one_with_records(string write) =>
        Assert.Equal(LookAfter(write, PackingLimits.None, records: 4), LookAfter(write, PackingLimits.Default, records: 1));

    private static List<string> LookAfter(string write, PackingLimits limits, int records)
    {
        var answers = new List<string>();
        Unpacked.Run(new ClusterShape(), limits, async cluster =>
        {
            await cluster.AskAsync(0, write);
            await cluster.PassAsync(100);
            Assert.Equal(records, await cluster.RecordsAsync(0));
            foreach (var look in Looks)
            {
                answers.Add(await cluster.AskAsync(1, look));
            }

            string? after = null;
            do
            {
                var page = Assert.IsType<ElementReadOutcome.Page>(
                    await cluster[2].GetElementsAsync("k", new() { Limit = 2, After = after })
                );
                answers.AddRange(
                    page.Elements.Select(static each => Convert.ToHexString((each.Value.IsEmpty ? each.Name : each.Value).Span))
                );
                after = page.Next;
            } while (after is not null);
        });
        Assert.DoesNotContain("ERR", answers);
        Assert.Equal(Looks.Length + 3, answers.Count);
        return answers;
    }
}
