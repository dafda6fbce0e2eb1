using System.Text.Json;
using CsCheck;
using Toystore.Core;

namespace Toystore.Tests.Core;

public sealed class KeyJsonConverterTests
{
    [Fact]
    public void Text_stays_readable_and_other_keys_are_Base64()
    {
        const string Json = """["cart:17","base64:AP8=","base64:YmFzZTY0Og==",null]""";
        Key[] keys = ["cart:17", Key.From(new byte[] { 0, 255 }), "base64:", default];
        Assert.Equal(Json, JsonSerializer.Serialize(keys));
        Assert.Equal(keys, JsonSerializer.Deserialize<Key[]>(Json));
    }

    [Fact]
    public void Every_key_round_trips_as_a_value_and_as_a_dictionary_key() =>
        Gen.OneOf(Gen.Byte.Array[1, 8].Select(static bytes => Key.From(bytes)), Gen.String[1, 8].Select(static text => Key.From(text)))
            .Sample(static key =>
            {
                var map = new Dictionary<Key, Key?> { [key] = key };
                Assert.Equal(map, JsonSerializer.Deserialize<Dictionary<Key, Key?>>(JsonSerializer.Serialize(map)));
            });

    [Theory]
    [InlineData("\"\"")]
    [InlineData("\"base64:\"")]
    [InlineData("\"base64:!\"")]
    [InlineData("\"\\ud800\"")]
    [InlineData("17")]
    [InlineData("{}")]
    public void Anything_else_is_a_JsonException(string json) => Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<Key>(json));
}
