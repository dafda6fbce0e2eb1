using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Server.Resp;

/// <summary>The options of <c>CLIENT TRACKING ON</c>.</summary>
internal sealed record TrackingOptions
{
    private const int PrefixesMax = 1000;

    /// <summary>The id of the connection that gets the invalidations; 0 for this one.</summary>
    public long Redirect { get; init; }

    /// <summary>True if all keys with the prefixes are invalidated, whether or not they were read.</summary>
    public bool IsBroadcast { get; init; }

    /// <summary>The prefixes of a broadcast.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Prefixes { get; init; } = [];

    /// <summary>True if only reads after <c>CLIENT CACHING YES</c> are tracked.</summary>
    public bool OptsIn { get; init; }

    /// <summary>True if reads after <c>CLIENT CACHING NO</c> are not tracked.</summary>
    public bool OptsOut { get; init; }

    /// <summary>True if the client is not told of its own writes.</summary>
    public bool HasNoLoop { get; init; }

    /// <summary>Reads the options of a request, with the errors of Redis.</summary>
    /// <exception cref="CommandException">They are wrong.</exception>
    public static TrackingOptions Read(Words request)
    {
        var options = new TrackingOptions();
        var prefixes = new List<ReadOnlyMemory<byte>>();
        for (var index = 3; index < request.Count; index++)
        {
            switch (request.Text(index).ToUpperInvariant(), index + 1 < request.Count)
            {
                case ("REDIRECT", true):
                    options =
                        options.Redirect == 0
                            ? options with
                            {
                                Redirect = request.Integer(++index),
                            }
                            : throw new CommandException("ERR A client can only redirect to a single other client");
                    break;
                case ("PREFIX", true):
                    prefixes.Add(request.Word(++index).ToArray());
                    break;
                case ("BCAST", _):
                    options = options with { IsBroadcast = true };
                    break;
                case ("OPTIN", _):
                    options = options with { OptsIn = true };
                    break;
                case ("OPTOUT", _):
                    options = options with { OptsOut = true };
                    break;
                case ("NOLOOP", _):
                    options = options with { HasNoLoop = true };
                    break;
                default:
                    throw new CommandException(Errors.Syntax);
            }
        }

        return options with
        {
            Prefixes = prefixes,
        };
    }

    /// <summary>Returns these options on top of those that a connection has.</summary>
    /// <exception cref="CommandException">They contradict each other.</exception>
    public TrackingOptions After(TrackingOptions? earlier)
    {
        var all = (earlier?.Prefixes ?? []).Concat(IsBroadcast && Prefixes.Count == 0 ? [default] : Prefixes).DistinctBy(TextOf).ToList();
        var problem =
            !IsBroadcast && Prefixes.Count > 0 ? "PREFIX option requires BCAST mode to be enabled"
            : earlier is not null && earlier.IsBroadcast != IsBroadcast
                ? "You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode."
            : IsBroadcast && (OptsIn || OptsOut) ? "OPTIN and OPTOUT are not compatible with BCAST"
            : OptsIn && OptsOut ? "You can't use both OPTIN and OPTOUT"
            : (OptsIn && earlier?.OptsOut == true) || (OptsOut && earlier?.OptsIn == true)
                ? "You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode."
            : all.Count > PrefixesMax || all.Exists(static prefix => prefix.Length > Key.BytesMax)
                ? $"A client has at most {PrefixesMax} prefixes of {Key.BytesMax} bytes."
            : Overlap(all, existing: earlier?.Prefixes.Count ?? 0);
        return problem is null ? this with { Prefixes = all } : throw new CommandException($"ERR {problem}");
    }

    /// <summary>Returns a prefix as Latin-1 text.</summary>
    public static string TextOf(ReadOnlyMemory<byte> prefix) => System.Text.Encoding.Latin1.GetString(prefix.Span);

    // Returns the error if one prefix begins with another; otherwise null. The connection had the first `existing` of them before.
    private static string? Overlap(List<ReadOnlyMemory<byte>> prefixes, int existing)
    {
        var sorted = prefixes.Select(TextOf).Index().OrderBy(static each => each.Item, StringComparer.Ordinal).ToList();
        foreach (var (shorter, longer) in sorted.Zip(sorted.Skip(1)))
        {
            if (longer.Item.StartsWith(shorter.Item, StringComparison.Ordinal))
            {
                var (first, second) = shorter.Index < longer.Index ? (shorter, longer) : (longer, shorter);
                var overlap =
                    first.Index < existing
                        ? $"'{Errors.Shown(second.Item)}' overlaps with an existing prefix '{Errors.Shown(first.Item)}'"
                        : $"'{Errors.Shown(first.Item)}' overlaps with another provided prefix '{Errors.Shown(second.Item)}'";
                return $"Prefix {overlap}. Prefixes for a single client must not overlap.";
            }
        }

        return null;
    }
}
