using System.Text;
using Toystore.Core;
using static Toystore.CollectionElement;

namespace Toystore.EndToEnd.Hosting;

/// <summary>The contract of every <see cref="IToystore"/> for collections. Each case has a key of its own.</summary>
internal sealed class ElementContract(IToystore store, Key key)
{
    /// <summary>Checks all cases.</summary>
    public static async Task CheckAsync(IToystore store)
    {
        await new ElementContract(store, "elements\0hash").Fields_are_any_bytes_and_are_written_over();
        await new ElementContract(store, "elements/zset").Members_are_in_the_order_of_their_scores();
        await new ElementContract(store, "elements/list").Items_keep_their_names();
        await new ElementContract(store, "elements/queue").A_removal_that_is_repeated_takes_no_later_item();
        await new ElementContract(store, new string('k', 3073)).A_key_that_is_too_long_is_refused();
        await new ElementContract(store, "elements/short").Pages_go_on_after_an_element_that_is_gone("");
        await new ElementContract(store, "elements/long").Pages_go_on_after_an_element_that_is_gone(new string('n', 20_000));
        await new ElementContract(store, "elements/large").A_page_is_bounded_in_bytes();
        await new ElementContract(store, "elements/types").A_key_has_one_type_until_it_is_replaced();
        await new ElementContract(store, "elements/expiry").The_expiry_stays_until_it_is_set_or_the_collection_replaced();
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    private static int Changed(ElementWriteOutcome outcome) => Assert.IsType<ElementWriteOutcome.Done>(outcome).Changed;

    private async Task Fields_are_any_bytes_and_are_written_over()
    {
        byte[] odd = [0xff, 0];
        Assert.Equal(3, await AddAsync(CollectionType.Hash, Field("b", "1"), new(odd, odd), Field("", "")));
        Assert.Equal(1, await AddAsync(CollectionType.Hash, Field("b", "2"), Field("a", "\"\n")));
        Assert.Equal(
            ["=", "a=\"\n", "b=2", "\u00ff\0=\u00ff\0"],
            (await AllAsync(3)).Select(field => $"{Text(field.Name)}={Text(field.Value)}")
        );
        Assert.Equal(odd, Assert.Single((await PageAsync(new() { Name = odd })).Elements).Value.ToArray());
        Assert.Single((await PageAsync(new() { Name = Bytes("") })).Elements);
        var none = await PageAsync(new() { Name = Bytes("c") });
        Assert.Equal((CollectionType.Hash, 4, 0), (none.Type, none.Count, none.Elements.Count));
        Assert.Equal(4, await RemoveAsync(odd, Bytes("a"), Bytes("b"), Bytes("c"), Bytes("")));
        Assert.IsType<ElementReadOutcome.NotFound>(await store.GetElementsAsync(key));
        Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
        Assert.Equal(0, await RemoveAsync(odd));
    }

    private async Task Members_are_in_the_order_of_their_scores()
    {
        (string, double)[] members =
        [
            ("z", double.NegativeInfinity),
            ("y", -0.1),
            ("a", 1e300),
            ("b", 1e300),
            ("c", double.PositiveInfinity),
        ];
        await AddAsync(CollectionType.SortedSet, [.. members.Reverse().Select(member => Member(member.Item1, member.Item2))]);
        Assert.Equal(members, (await AllAsync(1)).Select(member => (Text(member.Name), member.Score)));
        Assert.IsType<ElementWriteOutcome.Invalid>(await store.AddElementsAsync(key, CollectionType.SortedSet, [Member("n", double.NaN)]));
        Assert.IsType<ElementReadOutcome.Invalid>(await store.GetElementsAsync(key, new() { After = "no cursor!" }));
    }

    private async Task Items_keep_their_names()
    {
        Assert.Equal(3, await AddAsync(CollectionType.List, Item("x"), Item("y"), Item("x")));
        var items = await AllAsync(2);
        Assert.Equal(1, await RemoveAsync(items[0].Name, Bytes("no position")));
        Assert.Equal(1, await AddAsync(CollectionType.List, items[1] with { Value = Bytes("Y") }, Item("z")));
        Assert.Equal(["Y", "x", "z"], (await AllAsync(2)).Select(item => Text(item.Value)));
        Assert.Equal("x", Text(Assert.Single((await PageAsync(new() { Name = items[2].Name })).Elements).Value));
    }

    private async Task A_removal_that_is_repeated_takes_no_later_item()
    {
        await AddAsync(CollectionType.List, Item("first"));
        var name = Assert.Single(await AllAsync(1)).Name;
        Assert.Equal(1, await RemoveAsync(name));
        await AddAsync(CollectionType.List, Item("later"));
        Assert.Equal(0, await RemoveAsync(name));
    }

    private async Task A_key_that_is_too_long_is_refused() =>
        Assert.IsType<ElementWriteOutcome.Invalid>(await store.AddElementsAsync(key, CollectionType.Set, [Member("m")]));

    private async Task Pages_go_on_after_an_element_that_is_gone(string beginning)
    {
        await AddAsync(CollectionType.Set, [.. "abcde".Select(letter => Member(beginning + letter))]);
        Assert.Equal("abcde", string.Concat((await AllAsync(2)).Select(member => Text(member.Name)[^1])));
        var first = await PageAsync(new() { Limit = 2 });
        await RemoveAsync([.. first.Elements.Select(member => member.Name)]);
        Assert.Equal(
            "cde",
            string.Concat((await PageAsync(new() { After = first.Next })).Elements.Select(member => Text(member.Name)[^1]))
        );
    }

    private async Task A_page_is_bounded_in_bytes()
    {
        await AddAsync(
            CollectionType.List,
            new(default, new byte[2 << 20]),
            new(default, new byte[600_000]),
            new(default, new byte[600_000])
        );
        Assert.Single((await PageAsync(new())).Elements);
        Assert.Equal([2 << 20, 600_000, 600_000], (await AllAsync(10)).Select(item => item.Value.Length));
    }

    private async Task A_key_has_one_type_until_it_is_replaced()
    {
        Expect.Done(await store.PutAsync(key, new Value(Bytes("v"))));
        Assert.True(await store.GetElementsAsync(key) is ElementReadOutcome.Invalid { IsWrongType: true });
        Assert.True(
            await store.AddElementsAsync(key, CollectionType.Set, [Member("m")]) is ElementWriteOutcome.Invalid { IsWrongType: true }
        );
        Assert.True(await store.RemoveElementsAsync(key, [Bytes("m")]) is ElementWriteOutcome.Invalid { IsWrongType: true });
        Assert.Equal(1, Changed(await store.AddElementsAsync(key, CollectionType.Set, [Member("m")], new() { Replaces = true })));
        Assert.True(
            await store.AddElementsAsync(key, CollectionType.List, [Item("i")]) is ElementWriteOutcome.Invalid { IsWrongType: true }
        );
        Assert.True(await store.GetAsync(key) is ReadOutcome.Invalid { IsCollection: true });
        Assert.True(await store.ExistsAsync(key));
        Assert.True(await store.UpdateAsync(key, new Update.Add(1)) is WriteOutcome.Invalid { IsCollection: true });
        Assert.Equal([key], Assert.IsType<ListOutcome.Page>(await store.ListAsync(new() { Prefix = key.Memory })).Keys);
        Expect.Done(await store.DeleteAsync(key));
        Assert.IsType<ElementReadOutcome.NotFound>(await store.GetElementsAsync(key));
        Assert.Equal(1, await AddAsync(CollectionType.Set, Member("m")));
    }

    private async Task The_expiry_stays_until_it_is_set_or_the_collection_replaced()
    {
        var at = new DateTimeOffset(2100, 1, 1, 0, 0, 0, 123, TimeSpan.Zero);
        Changed(await store.AddElementsAsync(key, CollectionType.Set, [Member("a")], new() { ExpiresAt = at }));
        await AddAsync(CollectionType.Set, Member("b"));
        Assert.Equal(at, (await PageAsync(new())).ExpiresAt);
        Changed(await store.AddElementsAsync(key, CollectionType.Set, [Member("c")], new() { Replaces = true }));
        Assert.True(await PageAsync(new()) is { ExpiresAt: null, Count: 1 });
        Changed(await store.AddElementsAsync(key, CollectionType.Set, [Member("d")], new() { ExpiresAt = at.AddYears(-100) }));
        Assert.IsType<ElementReadOutcome.NotFound>(await store.GetElementsAsync(key));
    }

    private async Task<int> AddAsync(CollectionType type, params CollectionElement[] elements) =>
        Changed(await store.AddElementsAsync(key, type, elements));

    private async Task<int> RemoveAsync(params ReadOnlyMemory<byte>[] names) => Changed(await store.RemoveElementsAsync(key, names));

    private async Task<ElementReadOutcome.Page> PageAsync(ElementReadOptions options) =>
        Assert.IsType<ElementReadOutcome.Page>(await store.GetElementsAsync(key, options));

    private async Task<List<CollectionElement>> AllAsync(int limit)
    {
        var all = new List<CollectionElement>();
        string? after = null;
        do
        {
            var page = await PageAsync(new() { Limit = limit, After = after });
            Assert.InRange(page.Elements.Count, 1, limit);
            all.AddRange(page.Elements);
            Assert.InRange(all.Count, 1, page.Count);
            after = page.Next;
        } while (after is not null);

        return all;
    }
}
