using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Tests.Core.Bytes;

/// <summary>Patterns of names.</summary>
public sealed class GlobPatternTests
{
    [Theory]
    [InlineData("*", "", true)]
    [InlineData("h?llo", "hello", true)]
    [InlineData("h?llo", "hllo", false)]
    [InlineData("h*o", "hello o", true)]
    [InlineData("h*lo*x", "hello lo ox", true)]
    [InlineData("h[ae]llo", "hallo", true)]
    [InlineData("h[^e]llo", "hello", false)]
    [InlineData("h[a-c]llo", "hbllo", true)]
    [InlineData("h[c-a]llo", "hbllo", true)]
    [InlineData("h\\*llo", "h*llo", true)]
    [InlineData("h\\*llo", "hello", false)]
    [InlineData("a[bc", "ab", true)]
    [InlineData("user:*:name", "user:1:name:", false)]
    [InlineData("", "a", false)]
    public void A_pattern_matches_all_of_a_key_or_nothing(string pattern, string key, bool matches) =>
        Assert.Equal(matches, GlobPattern.Matches(Encoding.UTF8.GetBytes(pattern), Encoding.UTF8.GetBytes(key)));

    [Fact]
    public void Many_stars_do_not_take_for_ever() =>
        Assert.False(
            GlobPattern.Matches(
                Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("a*", 50)) + "b"),
                Encoding.UTF8.GetBytes(new string('a', 4000))
            )
        );
}
