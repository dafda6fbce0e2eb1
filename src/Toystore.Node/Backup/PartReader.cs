using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Requests;

namespace Toystore.Node.Backup;

/// <summary>Reads a collection from the cluster in the form that backups store.</summary>
internal static class PartReader
{
    /// <summary>Reads a page with a strict quorum; if that fails, from the owners that answer, and marks it as in doubt.</summary>
    /// <exception cref="BackupException">The query is invalid, or the collection cannot be read now.</exception>
    public static async Task<PartPage> ReadAsync(ICommandRunner commands, PartQuery query)
    {
        var options = new ElementReadOptions { After = query.After, IsRaw = true };
        if ((Key.TryCreate(query.Key, out var key) ? Router.Problem(key) ?? ElementRules.Check(options) : "That is no key.") is { } invalid)
        {
            throw new BackupException(invalid);
        }

        var (reply, doubt) = (await commands.RunAsync(ElementCommands.ToRead(key, options, isStrict: true)), default(string));
        if (reply is Reply.Error { Cause: ErrorCause.Unavailable })
        {
            (reply, doubt) = (
                await commands.RunAsync(ElementCommands.ToRead(key, options)),
                "too few owners of a collection have answered"
            );
        }

        if (reply is Reply.Error { Cause: not ErrorCause.WrongType } error)
        {
            return error.Cause == ErrorCause.Unavailable
                ? new PartPage(null, doubt)
                : throw new BackupException($"A collection cannot be read: {error.Text}") { IsTransient = true };
        }

        if (ElementCommands.PageOf(reply, isRaw: true) is not { } page)
        {
            return new PartPage(null, doubt);
        }

        var entry = new BackupEntry(
            key,
            [],
            new CollectionPart(page.Type, page.ExpiresAt, page.Elements, query.After is null, page.Next is null)
        );
        return new PartPage(page.Next, doubt) { Entries = [entry] };
    }
}
