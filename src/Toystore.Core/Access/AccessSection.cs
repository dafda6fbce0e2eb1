using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Access;

/// <summary>
/// The users and roles of a cluster, as a part of its topology document (docs/protocols/topology.md). So they are agreed on as members are,
/// and every node has them on its disk: it judges alone, also in a partition and right after a restart. Immutable.
/// </summary>
internal sealed class AccessSection
{
    /// <summary>The length of the longest encoding, in bytes. The section travels with every document, also while slots move.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>The length of <see cref="SessionKey.Bytes"/>.</summary>
    public const int SessionKeyBytes = 32;

    private const string Reading =
        "+@read +@connection -@admin +@transaction +@pubsub -publish -spublish +eval_ro +evalsha_ro +script|load +script|exists +info +time "
        + "+config|get +acl|whoami +cluster|info +cluster|keyslot +cluster|myid +cluster|nodes +cluster|shards +cluster|slots";

    /// <summary>The section of a cluster that never had a user or a role.</summary>
    public static readonly AccessSection Empty = new(
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal),
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal),
        isEnforced: false,
        key: null
    );

    /// <summary>The roles that every cluster has. They cannot be changed.</summary>
    public static readonly IReadOnlyList<User> BuiltIn =
    [
        RoleOf("reader", Reading),
        RoleOf("writer", $"{Reading} +@write +publish +spublish +eval +evalsha -flushall -flushdb"),
        RoleOf("operator", "~* &* +@all -acl +acl|whoami +acl|cat +acl|genpass +acl|help -toy|secrets"),
        RoleOf("admin", "~* &* +@all"),
    ];

    private readonly ImmutableSortedDictionary<string, User> _entries;
    private readonly ImmutableSortedSet<string> _removed; // names whose certificates must not pass for those of unknown users
    private readonly ConcurrentDictionary<(string Name, bool IsRole), Permit> _permits = []; // a user may be called as a built-in role is

    private AccessSection(
        ImmutableSortedDictionary<string, User> entries,
        ImmutableSortedSet<string> removed,
        bool isEnforced,
        SessionKey? key
    )
    {
        _entries = entries;
        _removed = removed;
        IsEnforced = isEnforced;
        Key = key;
        HasPasswords = entries.Values.Any(static user => user.Secrets.Exists(SecretHashes.IsDerived));
    }

    /// <summary>True from the first user on: every client has to say who it is. Removing all users does not undo that.</summary>
    public bool IsEnforced { get; }

    /// <summary>The key that signs the sessions of browsers; null only for <see cref="Empty"/>.</summary>
    public SessionKey? Key { get; }

    /// <summary>True if the secret of some user is slow to check.</summary>
    public bool HasPasswords { get; }

    /// <summary>The users, ascending by name.</summary>
    public IEnumerable<User> Users => _entries.Values.Where(static user => !user.IsRole);

    /// <summary>The roles: those built in, then the others ascending by name.</summary>
    public IEnumerable<User> Roles => BuiltIn.Concat(_entries.Values.Where(static user => user.IsRole));

    /// <summary>Returns the user with a name; null if there is none.</summary>
    public User? Find(string name) => _entries.GetValueOrDefault(name) is { IsRole: false } user ? user : null;

    /// <summary>
    /// Returns the user of a certificate with a common name: the user of that name, or else <see cref="User.Certificate"/>, unless the name
    /// was removed. Null if there is none.
    /// </summary>
    public User? FindCertified(string name) => Find(name) ?? (_removed.Contains(name) ? null : Find(User.Certificate));

    /// <summary>Returns the rights of a user or a role of this section.</summary>
    public Permit PermitOf(User user) =>
        _permits.GetOrAdd(
            (user.Name, user.IsRole),
            static (_, of) => Permit.Of(of.User, name => of.Section.FindRole(name) is { } role ? of.Section.PermitOf(role) : null),
            (Section: this, User: user)
        );

    /// <summary>Returns the section with another key for sessions. Other bytes in the key end all of them.</summary>
    public AccessSection With(SessionKey key) => new(_entries, _removed, IsEnforced, key);

    /// <summary>Returns the section after rules were applied to a user or a role, which is created if need be.</summary>
    /// <param name="name">The name.</param>
    /// <param name="isRole">True for a role.</param>
    /// <param name="rules">The rules, which name secrets by their hashes only.</param>
    /// <param name="birth">A random number, for a user that is new, or whose log-ins all end.</param>
    /// <exception cref="RuleException">The name or a rule is invalid.</exception>
    public AccessSection Set(string name, bool isRole, IReadOnlyList<string> rules, ulong birth)
    {
        var before = Changeable(name, isRole) ?? new User(name, birth) { IsRole = isRole };
        var after = before.With(rules);
        if (before.CanLogIn(hasAuthority: false) && !after.KeepsLogInsOf(before))
        {
            after = after with { Birth = birth }; // so that the sessions stay ended if the user is switched on, or gets a secret back
        }

        foreach (var word in rules.SelectMany(static rule => rule.Trim('(', ')').Split(' ')))
        {
            if (word is ['-', '%', .. var taken] && FindRole(taken) is null)
            {
                throw new RuleException($"There is no role '{taken}' to remove: choose from {NamesOf(Roles)}.");
            }
        }

        foreach (var role in after.Selectors.SelectMany(static selector => selector.Roles))
        {
            if (FindRole(role) is null || (isRole && _entries.ContainsKey(role)))
            {
                throw new RuleException($"{name} cannot have the role '{role}': choose from {NamesOf(isRole ? BuiltIn : Roles)}.");
            }
        }

        return new AccessSection(_entries.SetItem(name, after), _removed.Remove(name), IsEnforced || !isRole, Key);
    }

    /// <summary>Returns the section without a user or a role; itself if there is none.</summary>
    /// <exception cref="RuleException">It is a role that is built in, or in use.</exception>
    public AccessSection Remove(string name, bool isRole)
    {
        if (!User.IsName(name) || Changeable(name, isRole) is null)
        {
            return this;
        }

        if (Users.FirstOrDefault(user => user.Selectors.Exists(selector => selector.Roles.Contains(name))) is { } holder)
        {
            throw new RuleException($"{holder.Name} has the role {name}: remove it there first, with the rule -%{name}.");
        }

        var entries = _entries.Remove(name);
        var removed =
            !entries.ContainsKey(User.Certificate) ? Empty._removed
            : isRole ? _removed
            : _removed.Add(name);
        return new AccessSection(entries, removed, IsEnforced, Key);
    }

    /// <summary>Returns the encoding; nothing for a section without a key.</summary>
    public byte[] Encode()
    {
        if (Key is null)
        {
            return [];
        }

        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        to.Bool(IsEnforced);
        to.Bytes(Key.Bytes.Span);
        to.Number(Key.Since);
        to.Bool(Key.IsPrivate);
        to.Count(_entries.Count);
        foreach (var user in _entries.Values)
        {
            to.Bool(user.IsRole);
            to.U64(user.Birth);
            Write(to, [user.Name, .. user.Rules]);
        }

        // Removed names and logged-out sessions share a list. No name looks like a session, so every release can read the list.
        Write(to, [.. _removed.Union(Key.LoggedOut.Select(static session => session.ToString()))]);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Decodes a section. The reader fails if it is invalid.</summary>
    public static AccessSection Decode(ref ByteReader from)
    {
        var isEnforced = from.Bool();
        var key = new SessionKey(from.Take(SessionKeyBytes).ToArray(), from.Number(), from.Bool());
        var entries = Empty._entries.ToBuilder();
        for (var left = from.Count(bytesEach: 12); left > 0 && !from.HasFailed; left--)
        {
            var isRole = from.Bool();
            var birth = from.U64();
            var words = ReadWords(ref from);
            try
            {
                var name = words is [var first, ..] && User.IsName(first) ? first : throw RuleException.Syntax();
                entries[name] = new User(name, birth) { IsRole = isRole }.With(words.Skip(1), isStored: true);
            }
            catch (RuleException)
            {
                from.Require(false);
            }
        }

        var ended = ReadWords(ref from);
        var removed = Empty._removed.Union(ended.Where(static word => SessionId.Read(word) is null));
        key = key with { LoggedOut = [.. ended.Select(SessionId.Read).OfType<SessionId>()] };
        return new AccessSection(entries.ToImmutable(), removed, isEnforced, key);
    }

    private static User RoleOf(string name, string rules) => new User(name, 0) { IsRole = true }.With(rules.Split(' '));

    private static string NamesOf(IEnumerable<User> roles) => string.Join(", ", roles.Select(static role => role.Name));

    private static void Write(ByteWriter to, string[] words)
    {
        to.Count(words.Length);
        foreach (var word in words.Select(Encoding.UTF8.GetBytes))
        {
            to.Count(word.Length);
            to.Bytes(word);
        }
    }

    private static string[] ReadWords(ref ByteReader from)
    {
        var words = new string[from.Count(bytesEach: 1)];
        for (var index = 0; index < words.Length; index++)
        {
            words[index] = Encoding.UTF8.GetString(from.Take(from.Count(bytesEach: 1)));
        }

        return words;
    }

    private User? FindRole(string name) => Roles.FirstOrDefault(role => role.Name == name);

    private User? Changeable(string name, bool isRole) =>
        _entries.GetValueOrDefault(name) switch
        {
            _ when !User.IsName(name) || name is "." or ".." => throw new RuleException(
                $"A name has 1 to {User.NameCharsMax} ASCII letters, digits, '.', '_', '-' and '@'."
            ),
            _ when isRole && name is (User.Default or User.Certificate) => throw new RuleException(
                $"{name} is the name of a user: choose another."
            ),
            _ when name == User.Token => throw new RuleException(
                "The name 'token' is reserved for clients that use a node's token: choose another."
            ),
            _ when isRole && BuiltIn.Any(role => role.Name == name) => throw new RuleException(
                $"The role {name} is built in and cannot be changed: create another one with the rule +%{name}."
            ),
            { } other when other.IsRole != isRole => throw new RuleException(
                $"{name} is the name of a {(other.IsRole ? "role" : "user")}: choose another."
            ),
            var found => found,
        };
}
