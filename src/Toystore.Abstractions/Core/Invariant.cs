using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Toystore.Core;

/// <summary>
/// Checks of what cannot happen, in release builds too: a node that finds itself wrong stops rather than spread the error.
/// </summary>
internal static class Invariant
{
    /// <summary>Throws <see cref="InvariantException"/> unless <paramref name="condition"/> holds.</summary>
    public static void Require(
        [DoesNotReturnIf(false)] bool condition,
        string claim,
        [CallerFilePath] string file = "",
        [CallerLineNumber] int line = 0
    )
    {
        if (!condition)
        {
            throw new InvariantException($"{claim} ({Path.GetFileName(file)}:{line})");
        }
    }
}

/// <summary>
/// The exception for something that the design rules out: a bug. The message names the claim that failed and its place in the source.
/// </summary>
internal sealed class InvariantException(string message) : Exception(message);
