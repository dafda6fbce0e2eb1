using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Toystore.Core.Access;

/// <summary>
/// The forms in which secrets are kept. A generated secret has 256 random bits, so its SHA-256 gives nothing away: <c>#</c> and 64
/// hexadecimal digits, as in Redis. A password that somebody chose is guessed from such a hash in minutes, so it is derived slowly:
/// <c>$pbkdf2-sha256$600000$salt$hash</c>.
/// </summary>
internal static class SecretHashes
{
    /// <summary>The length of a generated secret, in hexadecimal digits.</summary>
    public const int GeneratedChars = 64;

    private const string Scheme = "pbkdf2-sha256";
    private const int Iterations = 600_000;
    private const int IterationsMax = 2_000_000;
    private const int SaltBytes = 16;

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>True if a secret has the form of a generated one.</summary>
    public static bool LooksGenerated(ReadOnlySpan<byte> secret) => secret.Length == GeneratedChars && !secret.ContainsAnyExcept(Digits);

    /// <summary>True for the hash of a password that takes about 0.1 s to check.</summary>
    public static bool IsDerived(string hash) => hash[0] == '$';

    /// <summary>Returns the quick hash of a secret.</summary>
    public static string Quick(ReadOnlySpan<byte> secret) => $"#{Convert.ToHexStringLower(SHA256.HashData(secret))}";

    /// <summary>
    /// Returns the parameters with which the passwords of a user are derived. All its passwords share their salt, so that a rule can remove
    /// one by naming it, and a log-in takes as long with several as with none.
    /// </summary>
    public static string RecipeFor(ClusterId cluster, string user) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"${Scheme}${Iterations}${Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{cluster} {user}"))[..SaltBytes])}$"
        );

    /// <summary>Returns the parameters with which a derived hash was made.</summary>
    public static string RecipeOf(string hash) => hash[..(hash.LastIndexOf('$') + 1)];

    /// <summary>Derives the hash of a password, which takes about 0.1 s.</summary>
    public static string Derive(string recipe, ReadOnlySpan<byte> password)
    {
        var parts = recipe.Split('$');
        var iterations = int.Parse(parts[2], CultureInfo.InvariantCulture);
        var salt = Convert.FromHexString(parts[3]);
        return recipe
            + Convert.ToHexStringLower(
                Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes)
            );
    }

    /// <summary>Returns a text if it is a hash of either form.</summary>
    /// <exception cref="RuleException">It is none.</exception>
    public static string Checked(string hash) =>
        hash.Split('$') switch
        {
            [['#', .. var digits]] when IsHex(digits, SHA256.HashSizeInBytes) => hash,
            ["", Scheme, var count, var salt, var digits]
                when int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
                    && iterations is > 0 and <= IterationsMax
                    && IsHex(salt, SaltBytes)
                    && IsHex(digits, SHA256.HashSizeInBytes) => hash,
            _ => throw new RuleException(
                "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
            ),
        };

    private static bool IsHex(string text, int bytes) => text.Length == 2 * bytes && text.All(char.IsAsciiHexDigitLower);
}
