using Toystore.Calls;
using Toystore.Core;

namespace Toystore;

/// <summary>One Redis command or a transaction of several, for <see cref="IToystore.RunAsync"/>.</summary>
/// <param name="Commands">The commands, in the order in which they run. Exactly one, unless <see cref="IsTransaction"/> is set.</param>
public sealed record CommandRequest(IReadOnlyList<ToystoreCommand> Commands)
{
    /// <summary>
    /// True to run the commands atomically. Nothing is written if one of them fails, or does not return its
    /// <see cref="ToystoreCommand.Expected"/> reply. Blocking commands do not wait in a transaction.
    /// </summary>
    public bool IsTransaction { get; init; }

    /// <summary>The database of the keys, from 0 to 15.</summary>
    public int Database { get; init; }

    /// <summary>The user whose rights apply to the commands that scripts call; null if these may do everything.</summary>
    internal string? User { get; init; }

    /// <summary>The keys that a transaction watches, with their versions. Its outcome is nothing if one has changed.</summary>
    internal IReadOnlyList<(Key Key, long Version)>? Watched { get; init; }

    /// <summary>True for a <see cref="KeyCommand"/>, which may use no other key than its first argument.</summary>
    internal bool IsOnOneKey { get; init; }

    /// <inheritdoc cref="WriteOptions.Try"/>
    internal CallTry? Try { get; init; }

    /// <inheritdoc cref="ReadOptions.IsNoTouch"/>
    internal bool IsNoTouch { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Join("; ", Commands);
}

/// <summary>A Redis command with any number of keys, in any position.</summary>
/// <param name="Name">The name of the command, such as <c>XREADGROUP</c>.</param>
/// <param name="Arguments">All arguments, including the keys. The bytes are not copied: never change them.</param>
public sealed record ToystoreCommand(string Name, IReadOnlyList<ReadOnlyMemory<byte>> Arguments)
{
    /// <summary>
    /// The reply that the command must return for its transaction to commit: <see cref="CommandOutcome.Nothing"/>, a
    /// <see cref="CommandOutcome.Number"/> or a <see cref="CommandOutcome.Text"/>. Null accepts any reply.
    /// </summary>
    public CommandOutcome? Expected { get; init; }

    /// <summary>For a <c>SET</c> in a transaction, the <see cref="Value.ContentType"/> to store; null for none.</summary>
    public string? ContentType { get; init; }

    /// <summary>Creates a command whose arguments are keys, strings, numbers or bytes.</summary>
    /// <exception cref="ArgumentException">An argument has another type.</exception>
    public static ToystoreCommand Of(string name, params IEnumerable<object> arguments) =>
        new(name, [.. arguments.Select(KeyCommand.BytesOf)]);

    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', [Name, .. Arguments.Select(static each => Printable.Of(each.Span))]);
}
