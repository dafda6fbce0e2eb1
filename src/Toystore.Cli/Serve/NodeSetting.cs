using System.Globalization;
using Toystore.Cli.Backup;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Access;
using Toystore.Node.Backup;
using Toystore.Node.Cluster;
using Toystore.Settings;

namespace Toystore.Cli.Serve;

/// <summary>
/// A setting that goes to the options of the node as it is. A row of <see cref="All"/> is all that <c>toystore serve</c> needs for one: the
/// flag, the environment variable and the property of the cluster's file follow from its name.
/// </summary>
/// <param name="Name">The name, as in <see cref="SettingNames"/>.</param>
/// <param name="Form">The form of the value, for <c>--help</c>.</param>
/// <param name="Description">The explanation in <c>--help</c>, with the default of <see cref="ToystoreOptions"/>.</param>
/// <param name="Rule">The end of the message for a value that is not accepted: what is.</param>
/// <param name="TrySet">Sets the option from a text; false if the value is not accepted.</param>
internal sealed record NodeSetting(string Name, string Form, string Description, string Rule, Func<ToystoreOptions, string, bool> TrySet)
{
    private const int Mebi = 20;

    /// <summary>The setting for the place of backups.</summary>
    public static readonly NodeSetting BackupTo = new(
        "backup-to",
        "PLACE",
        "Where the nodes back up to: a directory that they share, or s3://BUCKET/PATH. [default: none]",
        $": it must be {Places.Forms}.",
        (options, text) =>
        {
            if (text == "none")
            {
                return true;
            }

            options.Backup.Place = Places.Of(text);
            return options.Backup.Place is not null;
        }
    );

    /// <summary>The setting for <see cref="ToystoreOptions.Timeout"/>. <c>--timeout</c> is the command line's own, as a client.</summary>
    public static readonly NodeSetting RequestTimeout = new(
        "request-timeout",
        "DURATION",
        "How long a request may take once it has begun, unless it names a timeout itself. [default: 2s]",
        ": it must be a duration from 1ms to 60s, like 500ms or 5s.",
        (options, text) =>
        {
            var isValid = DurationText.TryParse(text, out var timeout) && timeout.TotalMilliseconds is >= 1 and <= 60_000;
            if (isValid)
            {
                options.Timeout = timeout;
            }

            return isValid;
        }
    );

    /// <summary>All such settings, in the order of <c>--help</c>.</summary>
    public static readonly IReadOnlyList<NodeSetting> All =
    [
        OneOf(
            "durability",
            "What a quorum write survives: power loss (fsync), or a crash of the process (os). The log always syncs. [default: fsync]",
            ["fsync", "os"],
            (options, choice) => options.Durability = choice == 1 ? WriteDurability.Os : WriteDurability.Fsync
        ),
        RequestTimeout,
        OneOf(
            "stale-reads",
            "If a read cannot get R answers, answer it from the reachable owners, although the answer may be stale. [default: off]",
            ["off", "on"],
            (options, choice) => options.StaleReads = choice == 1
        ),
        OneOf(
            "initial-order",
            "Whether the Redis commands of a new cluster are promised to be atomic and ordered within each slot, or across all. "
                + "`toystore cluster set` changes it later. [default: all]",
            ClusterSetting.Order.Values,
            (options, choice) => options.InitialOrder = (CommandOrder)choice
        ),
        OneOf(
            "initial-without-majority",
            "Whether a new cluster lets plain and merging Redis writes go on without a majority. "
                + "`toystore cluster set` changes it later. [default: merge]",
            ClusterSetting.WithoutMajority.Values,
            (options, choice) => options.InitialWithoutMajority = (WithoutMajority)choice
        ),
        OneOf(
            "redis-mode",
            "How the node presents itself to Redis clients: as a node of a Redis Cluster, or as a single server with sixteen databases. "
                + "standalone also serves cluster clients; single says nothing of clusters. "
                + "A new cluster is standalone. [default: the cluster's]",
            ["cluster", "standalone", "single"],
            (options, choice) => options.RedisMode = (RedisMode)choice
        ),
        OneOf(
            "redis-master",
            "The master that Sentinels and CLUSTER name. spread: one that depends on the client's address. hub: the log's leader for all "
                + "clients, as is needed behind NAT. [default: spread]",
            ["spread", "hub"],
            (options, choice) => options.RedisMasterIsHub = choice == 1
        ),
        Number(
            "sentinel-port",
            "PORT",
            "The port on which the node answers as a Redis Sentinel, on the host of its Redis address. [default: none]",
            1,
            ushort.MaxValue,
            (options, port) => options.SentinelPort = port
        ),
        new(
            "sentinel-name",
            "NAME",
            "The name under which that Sentinel lists the master. [default: mymaster]",
            ": it must be one word.",
            (options, name) =>
            {
                options.SentinelName = name;
                return name.Length > 0 && !name.Any(char.IsWhiteSpace);
            }
        ),
        OneOf(
            "damaged-store",
            "What to do if the store's files are damaged. refuse: do not start. refill: set them aside, and restore everything from the "
                + "other owners. cut: discard the log from the damage on. [default: refuse]",
            ["refuse", "refill", "cut"],
            (options, choice) => options.DamagedStore = (DamagedStoreKind)choice
        ),
        Number("value-limit", "BYTES", "The largest value in bytes. [default: 16777216]", 1, 64 << Mebi, (options, bytes) =>
            options.ValueBytesMax = bytes
        ),
        Number(
            "block-cache",
            "MIB",
            FormattableString.Invariant(
                $"The memory for the store's blocks and unwritten records, about a sixteenth of the machine's. [default: {new ToystoreOptions().BlockCacheBytes >> Mebi}]"
            ),
            8,
            1 << 20,
            (options, size) => options.BlockCacheBytes = (long)size << Mebi
        ),
        Number(
            "record-cache",
            "MIB",
            FormattableString.Invariant(
                $"The memory for recently used small records, up to an eighth of the machine's. [default: {new ToystoreOptions().RecordCacheBytes >> Mebi}]"
            ),
            0,
            1 << 20,
            (options, size) => options.RecordCacheBytes = (long)size << Mebi
        ),
        Number(
            "disk-reserve",
            "MIB",
            "The disk space to leave free, so that deletes still work when the disk is full. [default: 256]",
            0,
            1 << 20,
            (options, size) => options.FreeBytesReserve = (long)size << Mebi
        ),
        Number("hint-limit", "MIB", "The most hint data to keep for one unreachable owner. [default: 1024]", 1, 1 << 20, (options, size) =>
            options.HintBytesMax = (long)size << Mebi
        ),
        Length("hint-age", "How long to keep hints that did not count towards W. [default: 24h]", mayBeNever: false, (options, length) =>
            options.HintAgeMax = length!.Value
        ),
        Length(
            "remove-after",
            "How long a member may stay dead before it is removed and the others restore its copies; 0: never. [default: 24h]",
            mayBeNever: true,
            (options, length) => options.RemoveAfter = length
        ),
        Number(
            "scrub-rate",
            "MIB",
            "How much of the disk to read per second to verify it, with a day between passes; 0: off. [default: 8]",
            0,
            4096,
            (options, size) => options.ScrubBytesPerSecond = (long)size << Mebi
        ),
        Length(
            "access-age",
            "If a majority of the members has not answered for this long, admit only tokens and users with the flag offline; 0: never. "
                + "[default: 0]",
            mayBeNever: true,
            (options, length) => options.AccessAge = length
        ),
        new(
            "audit",
            "RULES",
            "The prefixes of the keys whose use is recorded in the audit log: read=cards/,write=cards/. [default: none]",
            ": it must look like read=cards/,write=orders/.",
            (options, text) =>
            {
                options.Audit.Data = text == "none" ? "" : text;
                return AuditOptions.IsData(options.Audit.Data);
            }
        ),
        OneOf("audit-keys", "How the audit log shows keys. [default: plain]", ["plain", "hash"], (options, choice) =>
            options.Audit.HashesKeys = choice == 1
        ),
        OneOf(
            "audit-to",
            "Where the audit log goes: files in the data directory, or the node's log. [default: files]",
            ["files", "log"],
            (options, choice) => options.Audit.ToLog = choice == 1
        ),
        OneOf("audit-strict", "Refuse requests that the audit log cannot record. [default: off]", ["off", "on"], (options, choice) =>
            options.Audit.Strict = choice == 1
        ),
        OfFile(
            "peer-certificate",
            "The certificate that this node presents to the other nodes (PEM, with its chain). It can be renewed while the node runs. "
                + "[default: no TLS]",
            (options, path) => options.PeerCertificate = path
        ),
        OfFile("peer-key", "The private key of --peer-certificate. [default: in the same file]", (options, path) => options.PeerKey = path),
        OfFile(
            "peer-ca",
            "The CAs of the other nodes' certificates (PEM). They can be renewed while the node runs. [default: none]",
            (options, path) => options.PeerAuthority = path
        ),
        OneOf(
            "peer-names",
            "node: a node's certificate must contain its id. any: no name is needed, so one certificate can serve all nodes. "
                + "[default: node]",
            ["node", "any"],
            (options, choice) => options.PeerNames = (PeerNamesKind)choice
        ),
        OneOf(
            "peer-tls",
            "TLS between nodes that have a certificate. accept: accept TLS, but connect without it. prefer: connect with TLS where that "
                + "works. require: use only TLS. Take a running cluster through these in order. [default: require]",
            ["accept", "prefer", "require"],
            (options, choice) => options.PeerTls = (PeerTlsMode)choice
        ),
        OfFile("disk-key", "The key that encrypts the secrets in the store: 32 bytes in Base64. [default: none]", (options, path) =>
            options.DiskKey = path
        ),
        OfFile(
            "old-disk-key",
            "The disk key of the previous start, needed to change or remove that key. [default: none]",
            (options, path) => options.OldDiskKey = path
        ),
        BackupTo,
        Length(
            "backup-every",
            "The time between two backups to that location; 0: on request only. [default: 1h]",
            mayBeNever: true,
            (options, length) => options.Backup.Every = length
        ),
        new("backup-keep", "RULE", $"Which backups to keep there. [default: {KeepRule.Usual}]", $": {KeepRule.Form}.", (options, text) =>
        {
            options.Backup.Keep = text;
            return KeepRule.Read(text) is not null;
        }),
        OfFile("backup-key", "The key that encrypts the backups: 32 bytes in Base64. [default: none]", (options, path) =>
            options.Backup.Key = path
        ),
    ];

    private static NodeSetting OfFile(string name, string description, Action<ToystoreOptions, string> set) =>
        new(name, "FILE", description, ": it must be the path of a file.", (options, text) =>
        {
            set(options, text);
            return text.Length > 0;
        });

    private static NodeSetting OneOf(string name, string description, string[] words, Action<ToystoreOptions, int> set) =>
        new(name, string.Join('|', words), description, $": it must be one of {string.Join(", ", words)}.", (options, text) =>
        {
            var choice = Array.FindIndex(words, word => word.Equals(text, StringComparison.OrdinalIgnoreCase));
            if (choice >= 0)
            {
                set(options, choice);
            }

            return choice >= 0;
        });

    private static NodeSetting Number(
        string name,
        string form,
        string description,
        int least,
        int most,
        Action<ToystoreOptions, int> set
    ) => new(name, form, description, FormattableString.Invariant($": it must be a whole number, {least} to {most}."), (options, text) =>
        {
            var isNumber =
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most;
            if (isNumber)
            {
                set(options, number);
            }

            return isNumber;
        });

    private static NodeSetting Length(string name, string description, bool mayBeNever, Action<ToystoreOptions, TimeSpan?> set) =>
        new(
            name,
            "DURATION",
            description,
            $"; it must be a duration from 1m to 30d{(mayBeNever ? ", or 0 for never" : "")}.",
            (options, text) =>
            {
                var isNever = mayBeNever && text == "0";
                var length = TimeSpan.Zero;
                var isLength =
                    isNever
                    || (DurationText.TryParse(text, out length) && length >= TimeSpan.FromMinutes(1) && length <= TimeSpan.FromDays(30));
                if (isLength)
                {
                    set(options, isNever ? null : length);
                }

                return isLength;
            }
        );
}
