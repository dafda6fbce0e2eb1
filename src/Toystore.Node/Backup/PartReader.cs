using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Rounds;
using Toystore.Node.Routing;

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

    /// <summary>Reads a page with a strict quorum; if that fails, from the owners that answer, and marks it as in doubt.</summary>
    /// <exception cref="BackupException">The query is invalid, or the collection cannot be read now.</exception>
    public static async Task<PartPage> ReadAsync(CommandRouter commands, PartQuery query)
    {
        var options = new ElementReadOptions { After = query.After, IsRaw = true };
        var key = KeyOf(query);
        var reply = await commands.ReadUncountedAsync(ElementCommands.ToRead(key, options, isStrict: true));
        string? doubt = null;
        if (reply is Reply.Error { Cause: ErrorCause.Unavailable })
        {
            reply = await commands.ReadUncountedAsync(ElementCommands.ToRead(key, options));
            doubt = "too few owners of a collection have answered";
        }

        if (reply is Reply.Error { Cause: not ErrorCause.WrongType } error)
        {
            return error.Cause == ErrorCause.Unavailable
                ? new PartPage(null, doubt)
                : throw new BackupException($"A collection cannot be read: {error.Text}") { IsTransient = true };
        }

        return PageOf(key, query.After, reply, doubt);
    }

    /// <summary>
    /// Returns the page as it was when a snapshot began. <paramref name="live"/>: the page that <see cref="ReadAsync"/> has just returned.
    /// That page is right unless the key has changed since, in which case the snapshot has an <em>image</em> of the key's earlier state.
    /// </summary>
    /// <exception cref="BackupException">The leader is still sorting the image.</exception>
    public static async Task<PartPage> FromSnapshotAsync(CommandRouter commands, PartQuery query, long id, PartPage live)
    {
        var key = Key.From(query.Key);
        return await commands.UseSnapshotAsync(Slot.Of(key), SnapshotJobs.ToReadElements(id, key, query.After)) switch
        {
            Reply.Error => live with { HasLostSnapshot = true },
            Reply.Integer => live,
            var reply when SnapshotJobs.IsSorting(reply) => throw new BackupException("A large collection is being sorted.")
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
