using System.Text;

namespace Toystore.Tests.Abstractions;

public sealed class ElementJsonTests
{
    [Theory]
    [InlineData("")]
    [InlineData("a")]
    [InlineData("\"")]
    [InlineData("\u0001")]
    [InlineData("\u007f")]
    [InlineData("\U0001F600")]
    [InlineData("\0")]
    public void Bytes_take_no_more_than_their_bound(string character)
    {
        foreach (var count in (int[])[1, 1000])
        {
            var bytes = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(character, count)));
            var written = ElementJson.OfNames([bytes]).Length - ElementJson.OfNames([]).Length;
            Assert.InRange(written, bytes.Length, ElementJson.LengthBound(bytes));
        }
    }
}
