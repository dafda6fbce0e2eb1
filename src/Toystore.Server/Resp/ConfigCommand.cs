using System.Globalization;
using System.Text;
using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>
/// The command <c>CONFIG</c>, with the settings of Redis that clients ask for. Those of notifications and tracking can be changed. Any
/// other setting accepts the value that it has, because programs set what they rely on when they start.
/// </summary>
internal sealed class ConfigCommand(InfoCommand info, ServerRole role, Notifications notifications, Tracker tracker)
{
    private const string Fixed = "A node's settings are fixed at its start: toystore serve --help";
    private const string OfCaches = "Only marked caches evict: toystore cluster cache set --db NUMBER SIZE";

    private static readonly (string Name, long Bytes)[] MemoryUnits =
    [
        ("b", 1),
        ("k", 1000),
        ("kb", 1 << 10),
        ("m", 1_000_000),
        ("mb", 1 << 20),
        ("g", 1_000_000_000),
        ("gb", 1 << 30),
    ];

    public Command Command =>
        new("config", -2, (_, request) => RunAsync(request))
        {
            Subcommands =
            [
                ("GET <pattern> [...]", "Return settings that clients ask for."),
                ("RESETSTAT", "Reset the statistics of INFO."),
                ("SET <name> <value> [...]", "Change notify-keyspace-events or tracking-table-max-keys at this node."),
            ],
        };

    private (string Name, string Value)[] SettingsOf(int database) =>
        [
            ("appendonly", "yes"),
            ("cluster-enabled", role.IsCluster ? "yes" : "no"),
            ("databases", role.DatabaseCount.ToString(CultureInfo.InvariantCulture)),
            ("maxmemory", info.MaxMemoryOf(database).Bytes.ToString(CultureInfo.InvariantCulture)),
            ("maxmemory-policy", info.MaxMemoryOf(database).Policy),
            (Notifications.Setting, notifications.Flags),
            ("replica-read-only", "no"),
            ("save", ""),
            ("slave-read-only", "no"),
            ("slowlog-log-slower-than", "10000"),
            ("slowlog-max-len", "128"),
            ("timeout", "0"),
            (Tracker.Setting, tracker.NamesMax.ToString(CultureInfo.InvariantCulture)),
        ];

    private async ValueTask<Reply> RunAsync(RespRequest request) =>
        (request.Text(1).ToUpperInvariant(), request.Count) switch
        {
            ("GET", > 2) => Get(request),
            ("SET", > 3) => request.Count % 2 == 0 ? await SetAsync(request) : Errors.Syntax,
            ("RESETSTAT", 2) => ResetStatistics(),
            ("REWRITE", 2) => new Reply.Error($"ERR {Fixed}"),
            ("GET" or "SET" or "RESETSTAT" or "REWRITE", _) => Errors.Arity($"config|{request.Text(1)}"),
            _ => Errors.Subcommand("CONFIG", request.Text(1)),
        };

    // As in Redis, case does not matter, and a whole name comes back as the client wrote it.
    private Reply.Map Get(RespRequest request)
    {
        var matcher = new NameMatcher();
        var found = new OrderedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var settings = SettingsOf(request.Database);
        for (var index = 2; index < request.Count; index++)
        {
            var asked = request.Text(index);
            var pattern = Encoding.Latin1.GetBytes(asked.ToLowerInvariant());
            foreach (var (name, value) in settings.Where(setting => matcher.Matches(pattern, Encoding.Latin1.GetBytes(setting.Name))))
            {
                found.TryAdd(AreSame(name, asked) ? asked : name, value);
            }
        }

        return new Reply.Map([.. found.SelectMany(static setting => (Reply[])[Reply.Of(setting.Key), Reply.Of(setting.Value)])]);
    }

    // Changes nothing unless every pair is accepted.
    private async ValueTask<Reply> SetAsync(RespRequest request)
    {
        var wanted = new Dictionary<string, string>();
        for (var index = 2; index < request.Count; index += 2)
        {
            var asked = request.Text(index);
            var value = request.Text(index + 1);
            var (name, present) = Array.Find(SettingsOf(request.Database), setting => AreSame(setting.Name, asked));
            if (name is null)
            {
                return new Reply.Error($"ERR Unknown option or number of arguments for CONFIG SET - '{Errors.Shown(asked)}'. {Fixed}");
            }

            if (!wanted.TryAdd(name, value))
            {
                return Failed(asked, "duplicate parameter");
            }

            var isPresent = AreSame(value, present) || (name == "maxmemory" && IsSize(value, info.MaxMemoryOf(request.Database).Bytes));
            if (!isPresent && name is not (Notifications.Setting or Tracker.Setting))
            {
                var advice = name is "maxmemory" or "maxmemory-policy" ? OfCaches : Fixed;
                return Failed(asked, $"can't set immutable config, which is '{present}'. {advice}");
            }
        }

        var namesMax = 0L;
        if (
            wanted.TryGetValue(Tracker.Setting, out var digits)
            && !long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out namesMax)
        )
        {
            return Failed(Tracker.Setting, "argument couldn't be parsed into an integer");
        }

        if (wanted.TryGetValue(Notifications.Setting, out var flags) && await notifications.SetAsync(flags) is Reply.Error problem)
        {
            return problem;
        }

        if (digits is not null)
        {
            tracker.NamesMax = namesMax;
        }

        return Reply.Ok;
    }

    private Reply ResetStatistics()
    {
        info.Reset();
        return Reply.Ok;
    }

    private static bool IsSize(string text, long bytes) =>
        Array.Exists(MemoryUnits, unit => bytes % unit.Bytes == 0 && AreSame(text, $"{bytes / unit.Bytes}{unit.Name}"));

    private static bool AreSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static Reply.Error Failed(string name, string reason) =>
        new($"ERR CONFIG SET failed (possibly related to argument '{name}') - {reason}");
}
