using System.Text;
using Toystore.Commands;
using Toystore.Commands.Scripts;
using Toystore.Commands.Scripts.Lua;
using Toystore.Core;

namespace Toystore.Tests.Commands.Scripts;

/// <summary>What scripts do differently from those of Redis: their bounds, and what a failure leaves behind.</summary>
public sealed class ScriptTests
{
    private const string Write = "redis.call('set', 'string', 'x') redis.call('sadd', 'set', 'x') redis.call('publish', 'channel', 'x') ";
    private const string Large = "local s = ('a'):rep(1e5) ";

    private readonly Keyspace _keys = new(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(1 << 20, 1 << 30));

    public ScriptTests()
    {
        _keys.Open(new OpenKey(KeyOf("string"), default));
        _keys.Open(new OpenKey(KeyOf("set"), default));
    }

    [Theory]
    [InlineData("error('no')", "ERR user_script:1: no script: ")]
    [InlineData("error({})", "ERR unknown error script: ")]
    [InlineData("redis.call('incr', 'set')", "WRONGTYPE ")]
    [InlineData("local s = 'x' while true do s = s .. s end", "ERR The script has used more than ")]
    [InlineData("while true do end", "ERR The script has run for more than ")]
    [InlineData("local t = {} t[1] = t return t", "ERR reached lua stack limit")]
    public void A_script_that_fails_has_written_nothing(string failure, string error)
    {
        Assert.StartsWith(error, Assert.IsType<Reply.Error>(Eval(Write + failure)).Text, StringComparison.Ordinal);
        Assert.Empty(_keys.Journal);
        Assert.Equal(Reply.Zero, _keys.Run(Words.Of("exists", "string", "set")));
    }

    [Theory]
    [InlineData("return redis.error_reply('MY error')")]
    [InlineData("return redis.pcall('incr', 'set')")]
    public void A_script_that_returns_an_error_keeps_its_writes(string end)
    {
        Assert.IsType<Reply.Error>(Eval(Write + end));
        Assert.Equal(Reply.Of(2), _keys.Run(Words.Of("exists", "string", "set")));
        Assert.Single(_keys.Journal.OfType<Change.Message>());
    }

    [Fact]
    public void A_string_that_is_changed_again_and_again_is_kept_once()
    {
        _keys.Run(Words.Of("setbit", "string", 8_000_000, 1));
        Assert.Equal(
            Reply.Of(501),
            Eval("for i = 1, 500 do redis.call('setbit', 'string', i, 1) end return redis.call('bitcount', 'string')")
        );
        Assert.Equal(2, _keys.Journal.Count);
        _keys.UndoTo(1);
        Assert.Equal(Reply.One, _keys.Run(Words.Of("bitcount", "string")));
    }

    [Fact]
    public void Looking_through_pending_entries_counts_as_work()
    {
        Eval("for i = 1, 2000 do redis.call('xadd', 'set', '*', 'a', i) end redis.call('xgroup', 'create', 'set', 'g', '0')");
        var polling = Eval("for i = 1, 20000 do redis.call('xpending', 'set', 'g', 'IDLE', 9, '-', '+', 1) end");
        Assert.StartsWith("ERR The script has run for more than ", Assert.IsType<Reply.Error>(polling).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Scripts_that_run_together_draw_different_numbers() =>
        Assert.NotEqual(Eval("return math.random(1e9)"), Eval("return math.random(1e9)"));

    [Theory]
    [InlineData("redis.call('get', 'other')")]
    [InlineData("redis.pcall('get', 'other')")]
    [InlineData("pcall(redis.call, 'get', 'other')")]
    [InlineData("xpcall(error, function() redis.call('get', 'other') end)")]
    [InlineData("pcall(string.gsub, 'other', '.+', function(key) return redis.call('get', key) end)")]
    public void No_script_can_catch_that_a_key_is_not_open(string source) =>
        Assert.Equal([KeyOf("other")], Assert.Throws<KeysNeededException>(() => Eval(source)).Keys);

    [Theory]
    [InlineData("for i = 1, 300 do redis.call('set', '{a}' .. i, i) end", 300)]
    [InlineData("for i = 1, 3000 do redis.call('sadd', '{a}' .. i, i) end", Keyspace.GuessesMin)]
    [InlineData("if not redis.call('get', '{a}1') then redis.call('get', '{b}1') end", 1)]
    [InlineData("return redis.call('get', '{a}1') + 1", 1)]
    [InlineData("while not redis.call('get', '{a}1') do end", 1)]
    public void One_run_finds_many_keys_of_one_slot_that_are_not_open_and_leaves_nothing(string source, int count)
    {
        var needed = Assert.Throws<KeysNeededException>(() => Eval(Write + source));
        Assert.Equal(Enumerable.Range(1, count).Select(number => KeyOf($"{{a}}{number}")), needed.Keys);
        Assert.Empty(_keys.Journal);
        Assert.Equal(2, _keys.Keys.Count);
    }

    [Fact]
    public void A_script_that_is_run_again_draws_the_same_key()
    {
        const string Source = "return redis.call('incr', 'key' .. math.random(1e9))";
        _keys.BeginOperation(7);
        _keys.Open(new OpenKey(Assert.Single(Assert.Throws<KeysNeededException>(() => Eval(Source)).Keys), default));
        _keys.BeginOperation(7);
        Assert.Equal(Reply.One, Eval(Source));
    }

    [Theory]
    [InlineData("toy.dump", "ERR Unknown Redis command called from script")]
    [InlineData("multi", "ERR This Redis command is not allowed from script")]
    public void Commands_of_nodes_and_of_connections_are_not_for_scripts(string command, string error) =>
        Assert.Equal(new Reply.Error(error), Eval($"return redis.pcall('{command}', 'string')"));

    [Fact]
    public void One_run_finds_all_patterns_that_a_script_lists()
    {
        var needed = Assert.Throws<QueryNeededException>(() =>
            Eval("redis.call('set', 'string', 'new') for i = 1, 100 do redis.call('keys', i .. ':*') end")
        );
        Assert.Equal(100, Assert.IsType<Query.AllKeys>(needed.Query).Listings.Count);
        Assert.Empty(_keys.Journal);
    }

    [Fact]
    public async Task A_flush_announces_the_keys_that_it_deletes()
    {
        _keys.NotesEvents = true;
        _keys.Run(Words.Of("set", "string", "v"));
        var needed = Assert.Throws<QueryNeededException>(() => _keys.Run(Words.Of("flushdb")));
        var listing = Assert.Single(Assert.IsType<Query.AllKeys>(needed.Query).Listings);
        await listing.ExtendAsync(1, static _ => Task.FromResult(new ListOutcome.Page([], null)));
        _keys.UseResults(needed.Results);

        Assert.Equal(Reply.Ok, _keys.Run(Words.Of("flushdb")));
        Assert.Contains(new Change.Event("string", "del"), _keys.Journal);
    }

    [Fact]
    public void A_read_only_script_publishes_nothing()
    {
        Assert.IsType<Reply.Error>(_keys.Run(Words.Of("eval_ro", "return redis.pcall('publish', 'channel', 'x')", 0)));
        Assert.Empty(_keys.Journal);
    }

    [Theory]
    [InlineData("repeat until false")]
    [InlineData("for i = 1, math.huge do end")]
    [InlineData("for _ in math.abs, 1 do end")]
    [InlineData("local function f() return f() end f()")]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("xpcall(error, function() while true do end end)")]
    [InlineData("local function f() pcall(f) pcall(f) end f()")]
    [InlineData("return ('a'):rep(40):find(('a*'):rep(20) .. 'b')")]
    [InlineData(Large + "return s:find(('a'):rep(5e4) .. 'b', 1, true)")]
    [InlineData(Large + "return s:find('%bab')")]
    [InlineData(Large + "local t = ('a'):rep(1e5) for i = 1, 1e4 do local same = s == t end")]
    [InlineData(Large + "for i = 1, 1e3 do redis.sha1hex(s) end")]
    [InlineData("local t = {} for i = 1, 1e4 do table.insert(t, 1, i) end")]
    [InlineData("local t = {} for i = 1, 1e4 do t[-i] = 1 end for i = 1, 1e4 do t[next(t)] = nil end")]
    [InlineData("for i = 1, 1e3 do redis.call('sadd', 'set', i) end for i = 1, 1e3 do redis.call('sintercard', 1, 'set') end")]
    [InlineData(
        "for i = 1, 1e3 do redis.call('sadd', 'set', i) end for i = 1, 1e3 do redis.call('sscan', 'set', 0, 'match', 'x', 'count', 1e3) end"
    )]
    [InlineData("redis.call('set', 'string', ('x'):rep(3e3)) redis.call('lcs', 'string', 'string', 'len')")]
    public void Work_is_bounded_wherever_it_is_done(string source) =>
        Assert.StartsWith(
            "ERR The script has run for more than",
            FailureOf(source, new Budget(5_000_000, long.MaxValue)),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("return #('x'):rep(2 ^ 40)")]
    [InlineData("pcall(string.rep, 'x', 1e9)")]
    [InlineData("local t = {} for i = 1, 1e6 do t[i] = i end")]
    [InlineData("local t = {} for i = 1, 1e6 do t[-i] = i end")]
    [InlineData("local f for i = 1, 1e6 do local g = f f = function() return g end end")]
    [InlineData("local function f(...) return f(1, ...) end f(('x'):rep(1e5):byte(1, -1))")]
    [InlineData(Large + "return #s:gsub('a', s)")]
    [InlineData(Large + "local t = {} for i = 1, 100 do t[i] = s end return #table.concat(t)")]
    [InlineData(Large + "local t = {} for i = 1, 100 do t[i] = s end return t")]
    [InlineData("local t = {} for i = 1, 15 do t = {t, t, t, t} end return t")]
    [InlineData("local t = {} for i = 1, 15 do t = {t, t, t, t} end return #cjson.encode(t)")]
    [InlineData("local t = {} for i = 1, 15 do t = {t, t, t, t} end return #cmsgpack.pack(t)")]
    [InlineData("for i = 1, 100 do redis.call('setrange', 'string', 1e6, 'x') redis.call('sadd', 'set', i) end")]
    public void Memory_is_counted_before_it_is_allocated(string source)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.StartsWith(
            "ERR The script has used more than 4 MiB",
            FailureOf(source, new Budget(long.MaxValue, 4 << 20)),
            StringComparison.Ordinal
        );
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
    }

    [Fact]
    public void A_script_whose_time_is_up_ends_at_its_next_command_whatever_it_catches()
    {
        var time = new FakeTimeProvider(DateTimeOffset.MinValue) { AutoAdvanceAmount = TimeSpan.FromTicks(1) };
        var keys = new Keyspace(_keys.Now, _keys.Random, new KeyspaceLimits(1 << 20, 1 << 30)) { Until = (100, time) };
        keys.Open(new OpenKey(KeyOf("set"), default));
        var reply = keys.Run(Words.Of("eval", "redis.call('sadd', 'set', 'x') while true do pcall(redis.pcall, 'scard', 'set') end", 0));
        Assert.StartsWith("TRYAGAIN The script's request timed out", Assert.IsType<Reply.Error>(reply).Text, StringComparison.Ordinal);
        Assert.InRange(time.GetTimestamp(), 100, 102);
        Assert.Empty(keys.Journal);
    }

    [Theory]
    [InlineData("error(('x'):rep(3e6), 0)")]
    [InlineData("error({err = ('x'):rep(3e6)})")]
    public void A_long_error_is_cut_before_it_is_converted(string source)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.InRange(FailureOf(source, new Budget(long.MaxValue, 8 << 20)).Length, 64 << 10, 65 << 10);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
    }

    [Fact]
    public void Appending_to_a_string_again_and_again_does_not_copy_it_each_time() =>
        Assert.Equal(
            Reply.Of(200_000),
            Run("local s = '' for i = 1, 2e4 do s = s .. '0123456789' end return #s", new Budget(5_000_000, 4 << 20))
        );

    [Theory]
    [InlineData("local function f() return 1 + f() end f()", "", "stack overflow")]
    [InlineData("local function f() return (('a'):gsub('a', f)) end f()", "", "stack overflow")]
    [InlineData("return setmetatable({}, {__index = function(t, k) return t[k + 1] end})[1]", "", "stack overflow")]
    [InlineData("local t = {} setmetatable(t, {__tostring = tostring}) return tostring(t)", "", "stack overflow")]
    [InlineData(Large + "return s:find(('a?'):rep(1e5))", "", "stack overflow")]
    [InlineData(@"return cmsgpack.unpack(('\145'):rep(1e6))", "", "stack overflow")]
    [InlineData("return ", "(", "too many syntax levels")]
    [InlineData("return ", "{", "too many syntax levels")]
    [InlineData("return 1", "+1", "too many syntax levels")]
    [InlineData("return _G", "._G", "too many syntax levels")]
    [InlineData("", "do ", "too many syntax levels")]
    public void Recursion_ends_with_an_error_even_on_a_small_stack(string source, string repeated, string error) =>
        Assert.Contains(error, ErrorOnSmallStack(source + string.Concat(Enumerable.Repeat(repeated, 100_000))), StringComparison.Ordinal);

    [Fact]
    public void Recursion_through_a_very_deep_expression_ends_with_an_error_on_a_small_stack() =>
        Assert.Contains(
            "stack overflow",
            ErrorOnSmallStack($"local function f() return f(){string.Concat(Enumerable.Repeat("+1", 990))} end f()"),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_source_that_is_too_long_is_refused() =>
        Assert.Contains(
            "the source has more than",
            Assert.IsType<Reply.Error>(Eval(new string(' ', Parser.SourceBytesMax + 1))).Text,
            StringComparison.Ordinal
        );

    [Fact]
    public void Nothing_that_a_script_can_reach_from_the_globals_can_be_changed()
    {
        const string CountReadOnlyTables = """
            local seen, count = {}, 0
            local function visit(t)
                if type(t) ~= 'table' or seen[t] then return end
                seen[t], count = true, count + 1
                assert(not pcall(rawset, t, 1, 1) and not pcall(setmetatable, t, {}) and not pcall(table.insert, t, 1))
                visit(getmetatable(t))
                for _, value in pairs(t) do visit(value) end
            end
            visit(_G)
            visit(getmetatable(''))
            return count
            """;
        Assert.Equal(Reply.Of(12), Eval(CountReadOnlyTables));
    }

    [Fact]
    public void A_second_run_finds_nothing_of_the_first()
    {
        const string Source =
            "local found = #ARGV + (redis.call('get', 'string') == false and 0 or 10) ARGV[1] = 1 redis.setresp(3) return found";
        Assert.Equal([Reply.Zero, Reply.Zero], [Eval(Source), Eval(Source)]);
    }

    [Fact]
    public void Fields_are_visited_in_the_order_in_which_they_were_added() =>
        Assert.Equal(
            "zyxwvutsrqponm",
            Encoding.ASCII.GetString(
                Assert
                    .IsType<Reply.Bulk>(
                        Eval(
                            "local t, s = {}, '' for c = 122, 109, -1 do t[string.char(c)] = 1 end for k in pairs(t) do s = s .. k end return s"
                        )
                    )
                    .Bytes.Span
            )
        );

    private static Key KeyOf(string name) => Words.Of(name).Key(0);

    private Reply Eval(string source) => _keys.Run(Words.Of("eval", source, 0));

    private Reply Run(string source, Budget budget) =>
        new ScriptRun(_keys, budget, mayWrite: true).Run(Script.Of(Encoding.ASCII.GetBytes(source)), Words.Of("eval", source, 0), 0);

    private string FailureOf(string source, Budget budget) => Assert.Throws<CommandException>(() => Run(source, budget)).Message;

    private string ErrorOnSmallStack(string source)
    {
        Reply? reply = null;
        var thread = new Thread(() => reply = Eval(source), maxStackSize: 256 << 10);
        thread.Start();
        thread.Join();
        return Assert.IsType<Reply.Error>(reply).Text;
    }
}
