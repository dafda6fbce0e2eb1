namespace Toystore.Core.Access;

/// <summary>
/// The rights of a user, compiled with those of its roles. A check is one lookup and, for most patterns, one comparison of a prefix; it
/// allocates nothing. Immutable.
/// </summary>
internal sealed class Permit
{
    /// <summary>The permit that allows everything.</summary>
    public static readonly Permit Everything = Of(new User("", 0).With(["~*", "&*", "+@all"]), static _ => null);

    private readonly Grant[] _grants;

    private Permit(string userName, Grant[] grants)
    {
        UserName = userName;
        _grants = grants;
        IsUnrestricted = Array.Exists(grants, static grant => grant.IsUnrestricted);
        ShownWhole = DatabaseSet.All.Where(database =>
            Array.Exists(grants, grant => grant.Lists(database) && grant.HasAllKeys(KeyUse.Read))
        );
        ShownInPart = DatabaseSet.All.Where(database =>
            !ShownWhole.Has(database) && Array.Exists(grants, grant => grant.ReadPrefixes(database).Any())
        );
    }

    /// <summary>The name of the user or role, for errors.</summary>
    public string UserName { get; }

    /// <summary>The compiled selectors, then the roles that have limits. A request is allowed if one of them allows all of it.</summary>
    public ReadOnlySpan<Grant> Grants => _grants;

    /// <summary>True if everything is allowed.</summary>
    public bool IsUnrestricted { get; }

    /// <summary>True if a pattern for reading matches every key of every database.</summary>
    public bool ReadsAll => ShownWhole.IsAll;

    /// <summary>The databases of which listings show every key.</summary>
    public DatabaseSet ShownWhole { get; }

    /// <summary>The databases of which listings show only the keys that match a pattern.</summary>
    public DatabaseSet ShownInPart { get; }

    /// <summary>Compiles the rights of a user. <paramref name="roles"/> returns the permit of a role; null if there is none.</summary>
    public static Permit Of(User user, Func<string, Permit?> roles) =>
        new(
            user.Name,
            [
                .. user.Selectors.Select(selector => new Grant(selector, name => roles(name)?._grants)),
                .. user.Selectors.SelectMany(selector => selector.Roles.SelectMany(name => roles(name)?.TakenBy(selector, name) ?? [])),
            ]
        );

    /// <summary>True if the right is given, whatever the keys.</summary>
    public bool May(Right right)
    {
        foreach (var grant in _grants)
        {
            if (grant.Has(right))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the right is given for this use of a key.</summary>
    public bool May(Right right, ReadOnlySpan<byte> key, KeyUse use)
    {
        foreach (var grant in _grants)
        {
            if (grant.Has(right) && grant.HasKey(key, use))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the right is given for whole keys of a database, whatever their names.</summary>
    public bool MayIn(Right right, int database) => Array.Exists(_grants, grant => grant.Has(right) && grant.Allowed.Has(database));

    /// <summary>True if the right is given for this use of all keys of all databases.</summary>
    public bool MayAll(Right right, KeyUse use) => DatabaseSet.All.Where(database => MayAll(right, use, database)).IsAll;

    /// <summary>True if the right is given for this use of all keys of one database.</summary>
    public bool MayAll(Right right, KeyUse use, int database) =>
        Array.Exists(_grants, grant => grant.Has(right) && grant.Allowed.Has(database) && grant.HasAllKeys(use));

    /// <summary>True if the right is given for a channel, or for a pattern of channels if it is about these.</summary>
    public bool MayUseChannel(Right right, byte[] name) =>
        Array.Exists(_grants, grant => grant.Has(right) && grant.HasChannel(name, right.Channels == ChannelUse.ListenToPatterns));

    /// <summary>True if a listing may show a key, since a pattern for reading matches it.</summary>
    public bool Shows(ReadOnlySpan<byte> key)
    {
        foreach (var grant in _grants)
        {
            if (grant.IsListed && grant.HasKey(key, KeyUse.Read))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns the prefixes within <paramref name="prefix"/> that all shown keys have one of. None of them begins with another.
    /// </summary>
    public List<byte[]> ShownWithin(ReadOnlyMemory<byte> prefix)
    {
        var found = new List<byte[]>();
        var database = Databases.OfPrefix(prefix.Span);
        var prefixes = _grants.SelectMany(grant => grant.ReadPrefixes(database)).Select(own => Databases.Join(database, own).ToArray());
        foreach (var own in prefixes.OrderBy(static own => own.Length))
        {
            var both =
                prefix.Span.StartsWith(own) ? prefix.ToArray()
                : own.AsSpan().StartsWith(prefix.Span) ? own
                : null;
            if (both is not null && !found.Exists(shorter => both.AsSpan().StartsWith(shorter)))
            {
                found.Add(both);
            }
        }

        return found;
    }

    // The patterns and databases of a role hold for its own commands only, so they stay in grants of their own. The selector's patterns
    // join those outside the role's parentheses: the role may have only channels, and the user the keys. Its databases limit them all.
    private IEnumerable<Grant> TakenBy(Selector selector, string name)
    {
        var later = selector.Commands.SkipWhile(rule => rule != $"+%{name}").Where(static rule => rule[1] != '%').ToList();
        return
        [
            .. _grants[0].HasLimits ? [new Grant(_grants[0], later, selector, selector.Databases)] : (Grant[])[],
            .. _grants[1..].Select(grant => new Grant(grant, later, Selector.None, selector.Databases)),
        ];
    }
}
