using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Access;

/// <summary>A compiled <see cref="Selector"/>.</summary>
internal sealed class Grant
{
    private readonly bool[] _rights = new bool[Rights.All.Count];
    private readonly List<(Right Right, string Word)> _firstArguments = []; // of commands that are allowed with these only
    private readonly Pattern[] _keys;
    private readonly Pattern[] _channels;

    /// <summary>
    /// Compiles a selector, with the commands of its roles and without their patterns. <paramref name="roles"/> returns the grants of
    /// a role; null if there is none. A role that is limited to some databases adds nothing here, or its commands would reach the others.
    /// </summary>
    public Grant(Selector selector, Func<string, Grant[]?> roles)
    {
        (_keys, _channels) = PatternsOf(selector);
        foreach (var rule in selector.Commands)
        {
            Apply(rule[1..], rule[0] == '+', name => roles(name) is [{ Allowed.IsAll: true } role, ..] ? role : null);
        }

        Allowed = selector.Databases;
        IsListed = HasReadCommand || selector.Roles.SelectMany(name => roles(name) ?? []).All(static grant => grant.Allowed.IsAll);
    }

    /// <summary>Creates the grant of a role as a user has it.</summary>
    /// <param name="role">The grant of the role.</param>
    /// <param name="later">The user's rules about commands after the role. They take rights away and give them back, but add none.</param>
    /// <param name="more">The selector whose patterns count beside those of the role.</param>
    /// <param name="databases">The user's databases, which limit those of the role.</param>
    public Grant(Grant role, IEnumerable<string> later, Selector more, DatabaseSet databases)
    {
        var (keys, channels) = PatternsOf(more);
        _keys = [.. role._keys, .. keys];
        _channels = [.. role._channels, .. channels];
        role._rights.CopyTo(_rights, 0);
        _firstArguments.AddRange(role._firstArguments);
        foreach (var rule in later)
        {
            Apply(rule[1..], rule[0] == '+', static _ => null);
        }

        _firstArguments.RemoveAll(first => !role.Has(first.Right) && !role._firstArguments.Contains(first));
        _firstArguments.AddRange(role._firstArguments.Where(first => Has(first.Right)));
        for (var index = 0; index < _rights.Length; index++)
        {
            _rights[index] &= role._rights[index];
        }

        Allowed = role.Allowed.Where(databases.Has);
        IsListed = HasReadCommand;
    }

    /// <summary>The databases that the rules allow.</summary>
    public DatabaseSet Allowed { get; }

    /// <summary>True if listings show the keys that may be read. False if the commands that read them belong to another grant.</summary>
    public bool IsListed { get; }

    /// <summary>True if there is a pattern of keys or of channels, or a rule about databases.</summary>
    public bool HasLimits => _keys.Length + _channels.Length > 0 || !Allowed.IsAll;

    /// <summary>True if everything is allowed.</summary>
    public bool IsUnrestricted =>
        !_rights.Contains(false) && Allowed.IsAll && HasAllKeys(KeyUse.Both) && Array.Exists(_channels, static channel => channel.IsAll);

    private bool HasReadCommand => Rights.All.Any(right => Has(right) && right.Categories.Contains("read"));

    /// <summary>True if listings of a database show the keys that may be read.</summary>
    public bool Lists(int database) => IsListed && Allowed.Has(database);

    /// <summary>Returns the bytes with which the matches of each pattern for reading begin, if listings of a database show them.</summary>
    public IEnumerable<byte[]> ReadPrefixes(int database) =>
        _keys.Where(key => Lists(database) && key.Allows(KeyUse.Read)).Select(static key => key.Prefix);

    /// <summary>True if the right is given.</summary>
    public bool Has(Right right) => _rights[right.Index] || right.IsFree;

    /// <summary>True if the right is given for requests with this first argument.</summary>
    public bool HasWith(Right right, ReadOnlySpan<byte> argument)
    {
        foreach (var (given, word) in _firstArguments)
        {
            if (given == right && Ascii.EqualsIgnoreCase(argument, word))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the use of a whole key is allowed, with the prefix of its database.</summary>
    public bool HasKey(ReadOnlySpan<byte> key, KeyUse use) => Allowed.Has(Databases.Of(key)) && HasName(Databases.NameOf(key), use);

    /// <summary>True if one pattern matches the name of a key, and allows all of the use.</summary>
    public bool HasName(ReadOnlySpan<byte> name, KeyUse use)
    {
        foreach (var pattern in _keys)
        {
            if (pattern.Allows(use) && pattern.Matches(name))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the pattern <c>*</c> allows the use.</summary>
    public bool HasAllKeys(KeyUse use) => Array.Exists(_keys, key => key.IsAll && key.Allows(use));

    /// <summary>True if a channel matches a pattern, or if a pattern of channels is one of the grant's own.</summary>
    public bool HasChannel(ReadOnlySpan<byte> name, bool isPattern)
    {
        foreach (var pattern in _channels)
        {
            if (pattern.IsAll || (isPattern ? name.SequenceEqual(pattern.Bytes) : pattern.Matches(name)))
            {
                return true;
            }
        }

        return false;
    }

    private static (Pattern[] Keys, Pattern[] Channels) PatternsOf(Selector selector) =>
        (
            [.. selector.Keys.Select(static key => new Pattern(key.Pattern, key.Use))],
            [.. selector.Channels.Select(static channel => new Pattern(channel, KeyUse.Both))]
        );

    // A name that this release does not know allows nothing.
    private void Apply(string name, bool allows, Func<string, Grant?> roles)
    {
        if (name[0] == '%')
        {
            var role = roles(name[1..]);
            Set(Rights.All.Where(right => role?._rights[right.Index] == true), allows: true);
            _firstArguments.AddRange(role?._firstArguments ?? []);
        }
        else if (name[0] == '@')
        {
            Set(Rights.All.Where(right => name == "@all" || right.Categories.Contains(name[1..])).SelectMany(WithSubcommands), allows);
        }
        else if (Rights.Find(name) is { } right)
        {
            Set(WithSubcommands(right), allows);
        }
        else if (allows && name.Split('|') is [var command, var argument] && Rights.Find(command) is { Subcommands: [] } only)
        {
            _firstArguments.Add((only, argument));
        }

        static IEnumerable<Right> WithSubcommands(Right right) => [right, .. right.Subcommands];
    }

    private void Set(IEnumerable<Right> rights, bool allows)
    {
        foreach (var right in rights)
        {
            _rights[right.Index] = allows;
            _firstArguments.RemoveAll(first => first.Right == right);
        }
    }

    private sealed class Pattern
    {
        private readonly KeyUse _use;
        private readonly bool _isPrefix; // true if a star follows the prefix, and nothing else

        public Pattern(string text, KeyUse use)
        {
            Bytes = Encoding.UTF8.GetBytes(text);
            _use = use;
            Prefix = GlobPattern.PrefixOf(Bytes).ToArray();
            _isPrefix = Bytes.AsSpan(Prefix.Length) is [(byte)'*'];
        }

        public byte[] Bytes { get; }

        public byte[] Prefix { get; }

        public bool IsAll => _isPrefix && Prefix.Length == 0;

        public bool Allows(KeyUse use) => (_use & use) == use;

        public bool Matches(ReadOnlySpan<byte> name) => name.StartsWith(Prefix) && (_isPrefix || GlobPattern.Matches(Bytes, name));
    }
}
