namespace Toystore.Commands.Streams;

/// <summary>A subcommand of <c>XGROUP</c> or <c>XINFO</c>, whose key follows its name.</summary>
/// <param name="Name">The name, in lower case.</param>
/// <param name="Arity">The number of words, as in <see cref="StoreCommand.Arity"/>.</param>
/// <param name="Usage">The arguments, for <c>HELP</c>.</param>
/// <param name="Run">The action.</param>
internal sealed record Subcommand(string Name, int Arity, string Usage, Func<Keyspace, Words, Reply> Run)
{
    /// <summary>Returns a command that only reads, with these subcommands and <c>HELP</c>.</summary>
    public static StoreCommand Parent(string name, params Subcommand[] subcommands)
    {
        var title = name.ToUpperInvariant();
        var help = Reply.Of(subcommands.Select(each => new Reply.Simple($"{title} {each.Name.ToUpperInvariant()} {each.Usage}")));
        var table = subcommands
            .Append(new Subcommand("help", 2, "", (_, _) => help))
            .ToDictionary(each => each.Name, StringComparer.OrdinalIgnoreCase);
        return StoreCommand.Reads(name, -2, Dispatch) with { KeyFirst = 2, KeyLast = 2 };

        Reply Dispatch(Keyspace keys, Words request) =>
            !table.TryGetValue(request.Text(1), out var found) ? Errors.Subcommand(title, request.Text(1))
            : request.Count == found.Arity || (found.Arity < 0 && request.Count >= -found.Arity) ? found.Run(keys, request)
            : Errors.Arity($"{name}|{found.Name}");
    }
}
