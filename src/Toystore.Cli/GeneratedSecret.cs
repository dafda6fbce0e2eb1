using System.Security.Cryptography;
using System.Text;

namespace Toystore.Cli;

/// <summary>A new secret for a user, with 256 random bits.</summary>
internal sealed class GeneratedSecret
{
    /// <summary>The secret, as hexadecimal digits.</summary>
    public string Text { get; } = RandomNumberGenerator.GetHexString(64, lowercase: true);

    /// <summary>The rule that gives a user this secret. The rule contains only a hash.</summary>
    public string Rule => $"#{Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(Text)))}";
}
