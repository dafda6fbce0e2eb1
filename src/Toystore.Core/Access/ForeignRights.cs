using System.Collections.Frozen;

namespace Toystore.Core.Access;

/// <summary>
/// The commands and categories that other servers have beyond <see cref="Rights"/>: Redis 6.2 to 8.8 with its modules, and Valkey 9.1.
/// Rules may name them, so that the users of those servers can be imported. Such a rule is kept, and has no effect. Accepting any name
/// instead would let a typo like <c>-flushal</c> pass, and leave the user with the right.
/// </summary>
internal static class ForeignRights
{
    private const string Names = """
        @array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk
        arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek
        arset client|capa client|import-source clusterscan cluster|cancelslotmigrations cluster|flushslot cluster|getslotmigrations
        cluster|migrateslots cluster|migration cluster|myshardid cluster|slot-stats cluster|syncslots commandlog commandlog|get
        commandlog|help commandlog|len commandlog|reset delex delifeq digest hexpire hexpireat hexpiretime hgetdel hgetex host: hotkeys
        hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl
        increx msetex post script|show stralgo trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem
        vsetattr vsim waitaof xackdel xcfgset xdelex xidmprecord xnack
        """;

    private static readonly string[] ModulePrefixes =
    [
        "bf.",
        "cf.",
        "cms.",
        "ft.",
        "_ft.",
        "json.",
        "search.",
        "tdigest.",
        "timeseries.",
        "topk.",
        "ts.",
    ];

    private static readonly FrozenSet<string> All = Names
        .Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
        .ToFrozenSet(StringComparer.Ordinal);

    /// <summary>True for such a command, subcommand or <c>@category</c>, in lower case.</summary>
    public static bool Has(string name) =>
        All.Contains(name) || Array.Exists(ModulePrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
