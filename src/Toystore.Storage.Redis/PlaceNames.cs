using System.Globalization;
using StackExchange.Redis;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Redis;

/// <summary>
/// The names of a store's data in Redis. The records of a place are one hash, whose fields are their keys, so that one command reads or
/// drops a slot:
/// <code>
/// toystore:n1:data:4711        containers of slot 4711
/// toystore:n1:hints:n3:4711    what is kept for n3
/// toystore:n1:system:0         what the node knows of itself
/// toystore:n1:writer           who writes, and its last write (<see cref="WriteScript"/>)
/// </code>
/// </summary>
internal sealed class PlaceNames(string prefix)
{
    /// <summary>The name of the key for the current writer and its last step.</summary>
    public RedisKey Writer { get; } = prefix + "writer";

    /// <summary>The pattern that matches all names of the store.</summary>
    public string Pattern { get; } = prefix + "*";

    /// <summary>Returns the name of a place.</summary>
    public RedisKey Of(in StorePlace place) =>
        place.Area switch
        {
            StoreArea.System => string.Create(CultureInfo.InvariantCulture, $"{prefix}system:{place.Slot.Index}"),
            StoreArea.Data => string.Create(CultureInfo.InvariantCulture, $"{prefix}data:{place.Slot.Index}"),
            StoreArea.Hints => string.Create(CultureInfo.InvariantCulture, $"{prefix}hints:{place.Target}:{place.Slot.Index}"),
            StoreArea.Votes => string.Create(CultureInfo.InvariantCulture, $"{prefix}votes:{place.Slot.Index}"),
            _ => throw new InvariantException($"there is no area {place.Area}"),
        };

    /// <summary>Reads the place from a name that <see cref="Of"/> made; false for any other name.</summary>
    public bool TryRead(string name, out StorePlace place)
    {
        place = default;
        var words = name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..].Split(':') : [];
        if (
            words.Length < 2
            || !ushort.TryParse(words[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var slot)
            || slot >= Slot.Count
        )
        {
            return false;
        }

        StorePlace? named = words switch
        {
            ["system", _] => new StorePlace(StoreArea.System, new Slot(slot)),
            ["data", _] => new StorePlace(StoreArea.Data, new Slot(slot)),
            ["votes", _] => new StorePlace(StoreArea.Votes, new Slot(slot)),
            ["hints", var target, _] when NodeId.TryParse(target, out var id) => StorePlace.Hints(id, new Slot(slot)),
            _ => null,
        };
        place = named.GetValueOrDefault();
        return named is not null;
    }
}
