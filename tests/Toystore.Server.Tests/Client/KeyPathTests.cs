using System.Text;
using CsCheck;
using Toystore.Client;
using Toystore.Core;

namespace Toystore.Tests.Client;

public sealed class KeyPathTests
{
    [Theory]
    [InlineData(".", "%2E")]
    [InlineData("..", "%2E%2E")]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("%", "%25")]
    [InlineData("%2e", "%252e")]
    [InlineData("\0", "%00")]
    [InlineData("ä €", "%C3%A4%20%E2%82%AC")]
    [InlineData("azAZ09-_~", "azAZ09-_~")]
    [InlineData("a?b#c&d=e+f", "a%3Fb%23c%26d%3De%2Bf")]
    public void A_key_is_encoded_byte_by_byte(string key, string encoded) =>
        Assert.Equal(encoded, PercentEncoding.Encode(Encoding.UTF8.GetBytes(key)));

    [Theory]
    [InlineData("cart:17.json", "/cart%3A17%2Ejson")]
    [InlineData("users/1", "/?key=users%2F1")]
    [InlineData("..", "/?key=%2E%2E")]
    [InlineData("a.", "/?key=a%2E")]
    [InlineData("a\\b", "/?key=a%5Cb")]
    [InlineData("a;b", "/?key=a%3Bb")]
    [InlineData("a+b", "/?key=a%2Bb")]
    [InlineData("%41", "/?key=%2541")]
    [InlineData("ä", "/?key=%C3%A4")]
    public void A_name_that_a_proxy_could_rewrite_goes_into_the_query(string key, string target) =>
        Assert.Equal(target, KeyPath.Target("/", "key", Encoding.UTF8.GetBytes(key)));

    [Fact]
    public void Decoding_undoes_encoding() =>
        Gen
            .Byte.Array[1, 200]
            .Sample(bytes =>
            {
                Assert.True(PercentEncoding.TryDecodeKey(PercentEncoding.Encode(bytes), out var key, out _));
                Assert.Equal(Key.From(bytes), key);
            });

    [Theory]
    [InlineData("")]
    [InlineData("%")]
    [InlineData("%4")]
    [InlineData("a%4g")]
    public void An_invalid_encoding_is_refused(string text) => Assert.False(PercentEncoding.TryDecodeKey(text, out _, out _));
}
