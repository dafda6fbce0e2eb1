using Toystore.Core.Placement;

namespace Toystore.Node.Cluster;

/// <summary>One of the <see cref="ClusterSettings"/>, as operators name it.</summary>
/// <param name="Name">The name.</param>
/// <param name="Values">The words for its values, in the order of their numbers.</param>
/// <param name="Read">Returns the number of its value.</param>
/// <param name="With">Returns the settings with another number.</param>
internal sealed record ClusterSetting(
    string Name,
    string[] Values,
    Func<ClusterSettings, int> Read,
    Func<ClusterSettings, int, ClusterSettings> With
)
{
    /// <summary>See <see cref="ClusterSettings.Order"/>.</summary>
    public static readonly ClusterSetting Order = new(
        "order",
        ["slot", "all"],
        static settings => (int)settings.Order,
        static (settings, value) => settings with { Order = (CommandOrder)value }
    );

    /// <summary>See <see cref="ClusterSettings.WithoutMajority"/>.</summary>
    public static readonly ClusterSetting WithoutMajority = new(
        "without-majority",
        ["merge", "refuse"],
        static settings => (int)settings.WithoutMajority,
        static (settings, value) => settings with { WithoutMajority = (WithoutMajority)value }
    );

    /// <summary>All settings.</summary>
    public static readonly IReadOnlyList<ClusterSetting> All = [Order, WithoutMajority];

    /// <summary>Returns the value of each setting, by name.</summary>
    public static IReadOnlyDictionary<string, string> Describe(ClusterSettings settings) =>
        All.ToDictionary(static setting => setting.Name, setting => setting.Values[setting.Read(settings)]);
}
