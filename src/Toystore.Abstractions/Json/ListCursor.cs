using System.Globalization;
using System.Text;

namespace Toystore;

/// <summary>The text of a listing's <c>next</c>, which comes back as the parameter <c>after</c>.</summary>
/// <remarks>
/// Programs either paste it into an address, or give it to an HTTP library, which encodes it once more. Clients also decode it to the key,
/// so it cannot be opaque. It is therefore a percent-encoding of the key that no library writes: every byte is escaped, in upper and lower
/// case by turns. <c>a:?</c> is <c>%61%3a%3F</c>, and a node that still finds this form after decoding <c>after</c> decodes it again. A key
/// that no library would escape stays as it is.
/// </remarks>
internal static class ListCursor
{
    /// <summary>Returns the cursor that continues after a key.</summary>
    public static string Of(ReadOnlySpan<byte> key)
    {
        var text = Encoding.Latin1.GetString(key);
        if (text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '~'))
        {
            return text;
        }

        return string.Concat(
            text.Select(static (letter, index) => "%" + ((int)letter).ToString(index % 2 == 0 ? "X2" : "x2", CultureInfo.InvariantCulture))
        );
    }
}
