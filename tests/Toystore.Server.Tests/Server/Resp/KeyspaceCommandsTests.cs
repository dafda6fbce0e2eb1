using System.Buffers;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Server.Access;
using Toystore.Server.Resp;
using CommandException = Toystore.Commands.CommandException;
using ErrorCause = Toystore.Commands.ErrorCause;
using Errors = Toystore.Commands.Errors;
using Reply = Toystore.Commands.Reply;

namespace Toystore.Tests.Server.Resp;

public sealed class KeyspaceCommandsTests
{
    private readonly ScriptedToystore _store = new();
    private readonly RespSession _session = new(1, new EndpointAccess([], null, TimeProvider.System).Of(default, null));

    [Fact]
    public async Task A_pattern_whose_beginning_is_longer_than_a_key_matches_nothing()
    {
        _store.NextList = new ListOutcome.Invalid("A prefix has at most 4096 bytes.");
        Assert.Same(Reply.Array.Empty, await AskAsync("keys", new string('k', Key.BytesMax + 1) + "*"));
    }

    [Theory]
    [InlineData("keys *")]
    [InlineData("dbsize")]
    public async Task A_listing_goes_no_further_when_its_client_has_left(string request)
    {
        _store.NextList = new ListOutcome.Page(["k"], "k"); // for ever
        _session.HasLeft = true;
        Assert.IsType<Reply.Error>(await AskAsync(request.Split(' ')));
        Assert.Equal(1, _store.Calls);
    }

    [Fact]
    public async Task Keys_stops_listing_when_its_reply_is_too_large()
    {
        _store.NextList = new ListOutcome.Page([.. Enumerable.Repeat((Key)new string('k', 4000), 100)], "k"); // for ever
        var refused = await Assert.ThrowsAsync<CommandException>(() => AskAsync("keys", "*"));
        Assert.StartsWith("ERR The result would take more than 1 MiB", refused.Message, StringComparison.Ordinal);
        Assert.Equal(3, _store.Calls);
    }

    // Such as a pipe into nc, which closes its side at once.
    [Fact]
    public async Task A_single_page_is_answered_even_after_the_client_has_left()
    {
        _store.NextList = new ListOutcome.Page(["k"], null);
        _session.HasLeft = true;
        Assert.Single(Assert.IsType<Reply.Array>(await AskAsync("keys", "*")).Items);
    }

    [Fact]
    public async Task RANDOMKEY_returns_a_transient_error_if_its_search_does_not_finish()
    {
        _store.NextList = new ListOutcome.Page([], "k");
        Assert.Equal(ErrorCause.Transient, Assert.IsType<Reply.Error>(await AskAsync("randomkey")).Cause);
    }

    [Fact]
    public async Task A_listing_that_fails_says_why()
    {
        _store.NextList = new ListOutcome.Overloaded(TimeSpan.Zero);
        Assert.Equal(Errors.Overloaded, await AskAsync("dbsize"));
        _store.NextList = new ListOutcome.Unavailable("1 of R = 2 owners answered.");
        Assert.Equal("CLUSTERDOWN 1 of R = 2 owners answered.", Assert.IsType<Reply.Error>(await AskAsync("keys", "*")).Text);
    }

    [Fact]
    public async Task The_size_is_what_the_owners_count()
    {
        _store.NextList = new ListOutcome.Page([], null) { Counts = new([new(0, 123_456, 0, 0)], HasExpiries: true) };
        Assert.Equal(new Reply.Integer(123_456), await AskAsync("dbsize"));
    }

    [Fact]
    public async Task Counting_a_slot_reads_few_keys_of_the_next_ones()
    {
        _store.NextList = new ListOutcome.Page(["a", "b", "c"], "c");
        Assert.Equal(Reply.One, await new KeyspaceCommands(_store).CountInSlotAsync(_session, Slot.Of("a")));
        Assert.Equal(64, _store.LastList!.Limit);
    }

    private async Task<Reply> AskAsync(params string[] words)
    {
        using var reader = new RespReader(1 << 20);
        var bytes = new ReadOnlySequence<byte>(
            Encoding.ASCII.GetBytes($"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}")
        );
        using var request = reader.Read(ref bytes, isStranger: false)!;
        return await new KeyspaceCommands(_store) { ReplyBytesMax = 1 << 20 }
            .All.Single(command => command.Name == words[0])
            .RunAsync(_session, request);
    }
}
