using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about watches (docs/protocols/watch.md).</summary>
internal static class WatchMutations
{
    private const string Keys = "src/Toystore.Node/Watching/FeedKeys.cs";
    private const string Announced = "src/Toystore.Node/Watching/AnnouncedExpiries.cs";
    private const string Expiries = "src/Toystore.Node/Watching/Expiries.cs";
    private const string Local = "src/Toystore.Node/Watching/LocalChanges.cs";
    private const string Scanning = "src/Toystore.Node/Watching/Watch.Scanning.cs";
    private const string Watch = "src/Toystore.Node/Watching/Watch.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "told-at-first-observation",
                "A change is reported when one owner has observed it.",
                new Edit(Keys, "HoldersOf(entry, state) < needed", "HoldersOf(entry, state) < (IsPlanted ? 1 : needed)")
            ),
            new(
                "lone-observation-not-read",
                "A change that fewer than W owners have observed is never reported.",
                new Edit(
                    Keys,
                    "if (!Covers(first.Entry.Told, first.Observed))",
                    "if (!IsPlanted && !Covers(first.Entry.Told, first.Observed))"
                )
            ),
            new(
                "cursor-is-ahead",
                "A cursor is ahead of the lowest floor.",
                new Edit(
                    Watch,
                    "_isCaughtUp ? _position.Cursor : null",
                    "_isCaughtUp ? (IsPlanted ? new HybridTime(_position.Since.Highest.Value + (10_000UL << 16)) : _position.Cursor) : null"
                )
            ),
            new(
                "gap-not-scanned",
                "A slot that has lost its stream gets another one without a scan.",
                new Edit(Scanning, "_unscanned.UnionWith(taken);", "_unscanned.UnionWith(IsPlanted ? new SlotSet() : taken);")
            ),
            new(
                "purged-keys-left-out",
                "A scan leaves out the keys that were purged after its cursor.",
                new Edit(Local, "&& next is null ?", "&& next is null && !IsPlanted ?")
            ),
            new(
                "expiry-forgotten",
                "A feed does not remember the expiries that it has announced.",
                new Edit(Announced, "_reports.Add(IdOf(key, end), default);", "_reports[IsPlanted ? 0 : IdOf(key, end)] = default;")
            ),
            new(
                "overwritten-expiry-missed",
                "An expired copy that is replaced before its timer fires is not observed.",
                new Edit(Expiries, "if (change.Expired is not { } before)", "if (IsPlanted || change.Expired is not { } before)")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstWatching + 1 }),
    ];
}
