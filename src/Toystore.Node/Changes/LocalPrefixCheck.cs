using System.Text;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Quorum;

namespace Toystore.Node.Changes;

/// <summary>
/// Looks for collections under a prefix that is to become local, so that each region serves its keys by itself. Collections need global
/// keys, so a single one prevents the change (regions.md, rule 6).
/// </summary>
/// <remarks>
/// A collection that is created between this check and the change stays stored, repaired and backed up. Its commands are refused until the
/// prefix is global again.
/// </remarks>
internal static class LocalPrefixCheck
{
    /// <summary>Returns the reason why a prefix cannot become local; null if there is none. Lists its keys in all databases.</summary>
    public static async Task<string?> FindObjectionAsync(Router router, string prefix, CancellationToken cancellationToken)
    {
        for (var database = 0; database < Databases.Count; database++)
        {
            var options = new ListOptions
            {
                Prefix = Databases.Join(database, Encoding.UTF8.GetBytes(prefix)),
                Limit = ListOptions.LimitMax,
            };
            do
            {
                var listed = await router.ListAsync(options, cancellationToken);
                if (listed is not ListOutcome.Page { Keys: ListedKeys keys } page)
                {
                    return Unchecked(ToystoreException.Of(listed));
                }

                foreach (var (key, _, _) in keys.Listed.Where(static each => each.Values == 0 || each.Container.Has(ValueKind.Collection)))
                {
                    var read = await router.GetAsync(key, null, cancellationToken);
                    if (read is ReadOutcome.Unavailable or ReadOutcome.Overloaded)
                    {
                        return Unchecked(ToystoreException.Of(key, read));
                    }

                    if (read is ReadOutcome.Invalid { IsCollection: true })
                    {
                        return $"The prefix \"{prefix}\" cannot become local: {Key.From(Databases.NameOf(key).ToArray())} in database {database} "
                            + "is a collection, which needs a global key. Rename or delete the collections, or choose a longer prefix.";
                    }
                }

                options = options with { After = page.Next };
            } while (options.After is not null);
        }

        return null;

        string Unchecked(ToystoreException cause) => $"The prefix \"{prefix}\" could not be checked for collections. {cause.Message}";
    }
}
