using System.Text;

namespace Toystore.Core.Access;

/// <summary>
/// Something that a user may be allowed to do: a Redis command, a subcommand, or an action of Toystore's own, named like one. HTTP routes
/// and the console ask for the same rights as Redis clients do.
/// </summary>
/// <param name="index">The position in <see cref="Rights.All"/>. It differs between releases, so it is never stored or sent.</param>
/// <param name="name">The name in lower case: <c>get</c>, <c>client|list</c>.</param>
/// <param name="categories">The categories, without their <c>@</c>.</param>
internal sealed class Right(int index, string name, string[] categories)
{
    /// <summary>The position in <see cref="Rights.All"/>.</summary>
    public int Index => index;

    /// <summary>The name in lower case: <c>get</c>, <c>client|list</c>.</summary>
    public string Name => name;

    /// <summary>The categories, without their <c>@</c>.</summary>
    public IReadOnlyList<string> Categories => categories;

    /// <summary>The use that a request makes of its first key.</summary>
    public KeyUse First { get; init; }

    /// <summary>The use that a request makes of its other keys.</summary>
    public KeyUse Others { get; init; }

    /// <summary>The role that channels have in a request.</summary>
    public ChannelUse Channels { get; init; }

    /// <summary>True if a request uses the selected database even when it names no key.</summary>
    public bool UsesDatabase { get; init; }

    /// <summary>True if scripts may call the command.</summary>
    public bool IsForScripts { get; init; }

    /// <summary>True if everybody has the right, also before logging in.</summary>
    public bool IsFree { get; init; }

    /// <summary>The rights of the subcommands; empty if there are none.</summary>
    public Right[] Subcommands { get; set; } = [];

    /// <summary>Returns the right of the subcommand with this name; this right itself if there is none.</summary>
    public Right Of(ReadOnlySpan<byte> subcommand)
    {
        foreach (var right in Subcommands)
        {
            if (Ascii.EqualsIgnoreCase(subcommand, right.Name.AsSpan(name.Length + 1)))
            {
                return right;
            }
        }

        return this;
    }

    /// <inheritdoc/>
    public override string ToString() => name;
}

/// <summary>The uses of a key.</summary>
[Flags]
internal enum KeyUse
{
    /// <summary>A look at its existence, type or size, which any pattern that matches the key allows.</summary>
    Look = 0,

    /// <summary>A read of its content.</summary>
    Read = 1,

    /// <summary>A change.</summary>
    Write = 2,

    /// <summary>A change whose reply tells something of the content.</summary>
    Both = Read | Write,
}

/// <summary>The roles that channels have in a request.</summary>
internal enum ChannelUse
{
    /// <summary>The request names none that needs a right.</summary>
    None,

    /// <summary>The first argument is a channel.</summary>
    Publish,

    /// <summary>All arguments are channels.</summary>
    Listen,

    /// <summary>All arguments are patterns, each of which a rule has to name letter by letter.</summary>
    ListenToPatterns,
}
