using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;

namespace Toystore.Node.Backup;

/// <summary>Reads a collection from the cluster in the form that backups store.</summary>
internal static class PartReader
{
    /// <summary>Returns the key of a query.</summary>
    /// <exception cref="BackupException">The query is invalid.</exception>
    public static Key KeyOf(PartQuery query)
    {
        var invalid = Key.TryCreate(query.Key, out var key)
            ? RequestRules.Check(key) ?? ElementRules.Check(new ElementReadOptions { After = query.After, IsRaw = true })
            : "That is not a valid key.";
        return invalid is null ? key : throw new BackupException(invalid);
    }

    /// <summary>Reads a page as it is now. A page of a collection that is out of reach has no entry, and a doubt.</summary>
    /// <exception cref="BackupException">The query is invalid, or the collection cannot be read now.</exception>
    public static async Task<PartPage> ReadAsync(CommandRouter commands, PartQuery query)
    {
        var options = new ElementReadOptions { After = query.After, IsRaw = true };
        var key = KeyOf(query);
        return await commands.ReadUncountedAsync(ElementCommands.ToRead(key, options, isStrict: true)) switch
        {
            Reply.Error { Cause: ErrorCause.Unavailable } => new PartPage(
                null,
                "the leader or the owners of a collection are out of reach"
            ),
            Reply.Error { Cause: not ErrorCause.WrongType } error => throw new BackupException($"A collection cannot be read: {error.Text}")
            {
                IsTransient = true,
            },
            var reply => PageOf(key, query.After, reply, doubt: null),
        };
    }

    /// <summary>Returns the page in a reply to the question for the elements after a cursor.</summary>
    public static PartPage PageOf(Key key, string? after, Reply reply, string? doubt)
    {
        if (ElementCommands.PageOf(reply, isRaw: true) is not { } page)
        {
            return new PartPage(null, doubt);
        }

        var entry = new BackupEntry(
            key,
            [],
            new CollectionPart(page.Type, page.ExpiresAt, page.Elements, after is null, page.Next is null)
        );
        return new PartPage(page.Next, doubt) { Entries = [entry] };
    }
}
