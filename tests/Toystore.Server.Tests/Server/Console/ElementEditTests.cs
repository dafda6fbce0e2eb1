using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Server;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>Editing an element in place, outside database 0.</summary>
public sealed class ElementEditTests : IAsyncLifetime
{
    private readonly Key _key = Key.From(Databases.Join(3, "k"u8.ToArray()));
    private ToystoreTestNode _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await ToystoreTestNode.StartAsync(null, Cancel);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("HSET a 1 b 2", "HSET a 5", true, "HGET b", "9")]
    [InlineData("HSET a 1 b 2", "HSET b 5", false, "HGET b", "5")]
    [InlineData("HSET a 1 b 2", "HDEL b", false, "HKEYS", "[a]")]
    [InlineData("HSET a 1 b 2", "HEXPIREAT 9000000000 FIELDS 1 b", true, "HEXPIRETIME FIELDS 1 b", "[Number { Value = 9000000000 }]")]
    [InlineData("ZADD 0 a 0.1 b", "ZADD 5 a", true, "ZSCORE b", "9")]
    [InlineData("ZADD 0 a inf b", "ZADD 5 a", true, "ZSCORE b", "9")]
    [InlineData("ZADD 0 a 0.1 b", "ZADD 5 b", false, "ZSCORE b", "5")]
    [InlineData("RPUSH x x x", "LPUSH x", true, "LRANGE 0 -1", "[x, x, 9, x]")]
    [InlineData("RPUSH x x x", "LSET 1 y", false, "LRANGE 0 -1", "[x, y, x]")]
    [InlineData("RPUSH x x x x", "LPOP 2", false, "LRANGE 0 -1", "[x, x]")]
    public async Task An_edit_is_saved_only_if_its_element_is_unchanged(
        string create,
        string meanwhile,
        bool isSaved,
        string read,
        string result
    )
    {
        await RunAsync(create);
        var shown = Assert.IsType<ElementReadOutcome.Page>(await _node.Store.GetElementsAsync(_key, null, Cancel));
        await RunAsync(meanwhile);
        Assert.True(ElementText.TryRead(shown.Type, "", "9", out var edited, out _));
        var outcome = await ElementEdit.SaveAsync(_node.Store, _key, shown.Type, shown.Elements[1], edited, Cancel);
        Assert.IsType(isSaved ? typeof(CommandOutcome.Many) : typeof(CommandOutcome.ConditionFailed), outcome);
        Assert.Equal(result, await RunAsync(read));
    }

    [Fact]
    public async Task An_edit_never_changes_an_equal_item_that_has_moved_to_its_index()
    {
        await RunAsync("RPUSH x x x");
        var shown = Assert.IsType<ElementReadOutcome.Page>(await _node.Store.GetElementsAsync(_key, null, Cancel));
        var store = new InterruptedStore(_node.Store, () => RunAsync("LMOVE k LEFT RIGHT"));
        var outcome = await ElementEdit.SaveAsync(store, _key, shown.Type, shown.Elements[1], CollectionElement.Item("9"), Cancel);
        Assert.IsType<CommandOutcome.ConditionFailed>(outcome);
        Assert.Equal("[x, x, x]", await RunAsync("LRANGE 0 -1"));

        await ElementEdit.SaveAsync(_node.Store, _key, shown.Type, shown.Elements[1], CollectionElement.Item("9"), Cancel);
        Assert.Equal("[9, x, x]", await RunAsync("LRANGE 0 -1"));
    }

    [Fact]
    public void Editing_is_offered_only_to_a_user_who_can_save()
    {
        Assert.True(IsAllowed("+@read +@write +@transaction ~*"));
        Assert.False(IsAllowed("+@read +@write ~*"));
        Assert.False(IsAllowed("+@all -hget ~*"));

        bool IsAllowed(string rules) =>
            ElementEdit.IsAllowed(Permit.Of(new User("u", 0).With(rules.Split(' ')), static _ => null), _key, CollectionType.Hash);
    }

    [Fact]
    public void Any_bytes_survive_the_editor_even_if_they_begin_like_a_key_of_another_database()
    {
        byte[] value =
        [
            .. _key.Span,
            .. Enumerable.Range(0, 70_000).Select(static each => (byte)each),
            .. Encoding.UTF8.GetBytes("é\ufffd\\x41"),
        ];
        Assert.True(KeyName.TryReadBytes(KeyName.OfBytes(value), out var typed));
        Assert.Equal(value, typed);
    }

    private async Task<string> RunAsync(string command)
    {
        var words = command.Split(' ');
        return (await _node.Store.ExecuteAsync(KeyCommand.Of(words[0], _key, words[1..]), Cancel)).ToString();
    }

    private sealed class InterruptedStore(IToystore store, Func<Task> beforeCommit) : DelegatingToystore(store)
    {
        public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
        {
            await beforeCommit();
            return await base.RunAsync(request, cancellationToken);
        }
    }
}
