using Toystore.Commands;

namespace Toystore.Tests.Commands;

/// <summary>Which writes to sorted sets and to the bits of strings are refused on the smaller side of a partition.</summary>
public sealed class AtomicRequestTests
{
    [Theory]
    [InlineData("ZADD k NX 1 m")]
    [InlineData("ZADD k CH xx 1 m")]
    [InlineData("ZADD k GT 1 m")]
    [InlineData("ZADD k LT 1 m")]
    [InlineData("ZADD k INCR 1 m")]
    [InlineData("ZINCRBY k 1 m")]
    [InlineData("ZPOPMIN k")]
    [InlineData("BZPOPMAX k 0")]
    [InlineData("ZMPOP 1 k MIN")]
    [InlineData("GEOADD k NX 1 1 m")]
    [InlineData("SETBIT k 0 1")]
    [InlineData("BITFIELD k GET u8 0 INCRBY u8 0 1")]
    [InlineData("BITOP OR k other k")]
    [InlineData("PFADD k item")]
    [InlineData("PFMERGE k other")]
    public void A_write_that_depends_on_what_it_reads_is_atomic(string request) => Assert.True(IsAtomic(request));

    [Theory]
    [InlineData("ZADD k 1 NX")]
    [InlineData("ZADD k CH 1 m")]
    [InlineData("ZREMRANGEBYSCORE k 1 2")]
    [InlineData("GEOADD k 1 1 m")]
    [InlineData("BITFIELD k GET u8 0")]
    [InlineData("BITOP OR k other")]
    public void Writes_that_merge_are_not_atomic(string request) => Assert.False(IsAtomic(request));

    private static bool IsAtomic(string text)
    {
        var request = Words.Of(text.Split(' '));
        return StoreCommands.Find(request.Word(0))!.IsAtomic(request);
    }
}
