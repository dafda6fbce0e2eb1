using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>The order of a listing, and its current position.</summary>
internal abstract class ListingPath : IComparer<Key>
{
    /// <summary>
    /// The value of <see cref="ListOptions.After"/> with which another listing would go on from here; null at the beginning.
    /// </summary>
    public Key? After { get; protected set; }

    /// <summary>True if no key can follow.</summary>
    public bool IsAtEnd { get; protected set; }

    /// <summary>Returns the path that a listing asks for.</summary>
    public static ListingPath Of(ListOptions options) => options.Order == ListOrder.Name ? new ByName(options) : new ByPlace(options);

    /// <summary>Returns the request for the next keys.</summary>
    public abstract PeerRequest Ask(int limit);

    /// <summary>Moves to the place right after a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="isListed">True if the page shows the key, or its group.</param>
    public abstract void GoBeyond(Key key, bool isListed);

    /// <summary>True if both keys belong to the same group, which is listed in their place.</summary>
    public virtual bool Joins(Key one, Key other) => false;

    /// <summary>Returns the group that is listed instead of a key; null if the key is listed itself.</summary>
    public virtual Key? GroupOf(Key key) => null;

    /// <inheritdoc/>
    public abstract int Compare(Key x, Key y);

    private sealed class ByPlace : ListingPath
    {
        private readonly ListOptions _options;

        public ByPlace(ListOptions options)
        {
            _options = options;
            After = options.After;
        }

        public override PeerRequest Ask(int limit) =>
            new PeerRequest.ScanKeys(_options.Prefix, After is { } last ? Slot.Of(last) : _options.From.Slot, After, limit)
            {
                From = KeyScanner.Visible(_options.From.Hash),
            };

        public override void GoBeyond(Key key, bool isListed) => After = key;

        public override int Compare(Key x, Key y) => StoreOrder.Compare(x, y);
    }

    private sealed class ByName : ListingPath
    {
        private readonly KeyGroups _groups;
        private byte[] _from = [];

        public ByName(ListOptions options)
        {
            _groups = new KeyGroups(options.Prefix, options.Delimiter);
            After = options.After;
            if (After is { } after)
            {
                GoTo(_groups.Start(after));
            }
        }

        public override PeerRequest Ask(int limit) => new PeerRequest.ScanNames(_groups.Prefix, _from, _groups.Delimiter, limit);

        public override void GoBeyond(Key key, bool isListed)
        {
            var group = _groups.Of(key);
            if (isListed && !group.IsEmpty)
            {
                After = Key.From(group);
                GoTo(KeyGroups.Beyond(group.Span));
                return;
            }

            // A key that equals its group's name cannot be the cursor, which would then skip the whole group.
            if (group.Length != key.Length)
            {
                After = key;
            }

            GoTo(KeyGroups.After(key));
        }

        public override bool Joins(Key one, Key other) => _groups.Joins(one, other);

        public override Key? GroupOf(Key key) => Key.TryCreate(_groups.Of(key), out var group) ? group : default(Key?);

        public override int Compare(Key x, Key y) => x.CompareTo(y);

        private void GoTo(byte[]? from)
        {
            _from = from ?? [];
            IsAtEnd = from is null;
        }
    }
}
