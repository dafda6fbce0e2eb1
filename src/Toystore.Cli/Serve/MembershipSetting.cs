using System.Globalization;
using Toystore.Node;
using Toystore.Settings;

namespace Toystore.Cli.Serve;

/// <summary>
/// A setting of the membership protocol. Like all settings, it can be a flag, an environment variable or a property of the cluster's file.
/// </summary>
/// <param name="Name">The name, as in <see cref="SettingNames"/>.</param>
/// <param name="Option">The name of the property in <see cref="MembershipOptions"/>.</param>
/// <param name="Form">The form of the value, for <c>--help</c>.</param>
/// <param name="Description">The explanation in <c>--help</c>.</param>
/// <param name="TrySet">Sets the option from a text; false if the text is malformed. The range is checked later, together with the other
/// options.</param>
internal sealed record MembershipSetting(
    string Name,
    string Option,
    string Form,
    string Description,
    Func<MembershipOptions, string, bool> TrySet
)
{
    private const string Time = "DURATION";

    /// <summary>All settings of membership. Their defaults are given for the networks local / lan / wan.</summary>
    public static readonly IReadOnlyList<MembershipSetting> All =
    [
        Length(
            "probe-interval",
            nameof(MembershipOptions.ProbeInterval),
            "How often a member is probed. [default: 1s / 1s / 5s]",
            (options, time) => options.ProbeInterval = time
        ),
        Length(
            "probe-timeout",
            nameof(MembershipOptions.ProbeTimeout),
            "The timeout of a probe; at most a third of the interval. [default: 200ms / 300ms / 1.5s]",
            (options, time) => options.ProbeTimeout = time
        ),
        Count(
            "probe-helpers",
            nameof(MembershipOptions.Helpers),
            "How many members are asked to probe a member that does not answer, 0 to 8. [default: 1 / 3 / 3]",
            (options, count) => options.Helpers = count
        ),
        Factor(
            "suspicion-factor",
            nameof(MembershipOptions.SuspicionFactor),
            "The shortest suspicion, in probe intervals per power of ten of members, 1 to 20. [default: 3 / 4 / 6]",
            (options, number) => options.SuspicionFactor = number
        ),
        Factor(
            "suspicion-max-factor",
            nameof(MembershipOptions.SuspicionMaxFactor),
            "The longest suspicion, as a multiple of the shortest, 1 to 20. [default: 6]",
            (options, number) => options.SuspicionMaxFactor = number
        ),
        Count(
            "suspicion-confirmations",
            nameof(MembershipOptions.Confirmations),
            "How many confirmations by other members reduce a suspicion to the shortest, 0 to 8. [default: 3]",
            (options, count) => options.Confirmations = count
        ),
        Count(
            "local-health-max",
            nameof(MembershipOptions.LocalHealthMax),
            "How much a node that doubts its own health slows down its probes, 0 to 20. [default: 8]",
            (options, count) => options.LocalHealthMax = count
        ),
        Length(
            "gossip-interval",
            nameof(MembershipOptions.GossipInterval),
            "How often gossip is sent; at most the probe interval. [default: 100ms / 200ms / 500ms]",
            (options, time) => options.GossipInterval = time
        ),
        Count(
            "gossip-targets",
            nameof(MembershipOptions.GossipTargets),
            "How many members get each round of gossip, 1 to 16. [default: 3 / 3 / 4]",
            (options, count) => options.GossipTargets = count
        ),
        Count(
            "gossip-retransmits",
            nameof(MembershipOptions.Retransmits),
            "How often each member repeats a piece of gossip, per power of ten of members, 1 to 20. [default: 2 / 4 / 4]",
            (options, count) => options.Retransmits = count
        ),
        Length(
            "gossip-to-the-dead",
            nameof(MembershipOptions.GossipToTheDead),
            "How long a member that was declared dead still gets gossip about it. [default: 15s / 30s / 60s]",
            (options, time) => options.GossipToTheDead = time
        ),
        Count(
            "gossip-packet-limit",
            nameof(MembershipOptions.PacketBytesMax),
            "The largest gossip packet in bytes, 1200 to 65507. [default: 1400]",
            (options, count) => options.PacketBytesMax = count
        ) with
        {
            Form = "BYTES",
        },
        Length(
            "push-pull-interval",
            nameof(MembershipOptions.PushPullInterval),
            "How often two members exchange their full membership state. [default: 15s / 30s / 60s]",
            (options, time) => options.PushPullInterval = time
        ),
        Length(
            "heal-interval",
            nameof(MembershipOptions.HealInterval),
            "How often dead members are contacted again. [default: 5s]",
            (options, time) => options.HealInterval = time
        ),
    ];

    /// <summary>Returns the message for a malformed value.</summary>
    public string Malformed(Setting setting) =>
        $"{setting.Origin} is '{setting.Text}': it must be {(Form == Time ? "a duration like 250ms, 2s or 1m" : "a number")}.";

    private static MembershipSetting Length(string name, string option, string description, Action<MembershipOptions, TimeSpan> set) =>
        Of<TimeSpan>(name, option, Time, description, set, static text =>
            DurationText.TryParse(text, out var time) || text is "0" or "0s" or "0ms" ? time : null
        );

    private static MembershipSetting Count(string name, string option, string description, Action<MembershipOptions, int> set) =>
        Of<int>(name, option, "NUMBER", description, set, static text =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null
        );

    private static MembershipSetting Factor(string name, string option, string description, Action<MembershipOptions, double> set) =>
        Of<double>(name, option, "NUMBER", description, set, static text =>
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null
        );

    private static MembershipSetting Of<T>(
        string name,
        string option,
        string form,
        string description,
        Action<MembershipOptions, T> set,
        Func<string, T?> parse
    )
        where T : struct => new(name, option, form, description, (options, text) =>
        {
            if (parse(text) is not { } value)
            {
                return false;
            }

            set(options, value);
            return true;
        });
}
