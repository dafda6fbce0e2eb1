using System.Text.Json;

namespace Toystore.Cli.Dev;

/// <summary>
/// The faults that people have injected into the network of a local cluster. Members are named by their peer addresses, as the nodes know
/// each other.
/// </summary>
internal sealed record DevFaults
{
    private const int ReplaceAttemptsMax = 10_000;

    /// <summary>No faults: the network works.</summary>
    public static readonly DevFaults None = new();

    /// <summary>The cuts, each as the members on one side. All others are on the other side, also those that join later.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Cuts { get; init; } = [];

    /// <summary>The links between regions that are cut, each as the names of its two regions.</summary>
    public IReadOnlyList<IReadOnlyList<string>> CutLinks { get; init; } = [];

    /// <summary>The delay of everything that a member sends, in milliseconds.</summary>
    public IReadOnlyDictionary<string, double> LateBy { get; init; } = new Dictionary<string, double>();

    /// <summary>Reads the file that <see cref="Write"/> makes. Returns <see cref="None"/> if the file is missing or malformed.</summary>
    public static DevFaults Read(string file)
    {
        try
        {
            return !File.Exists(file) ? None
                : JsonSerializer.Deserialize<DevFaults>(TextOf(file)) is { Cuts: not null, CutLinks: not null, LateBy: not null } faults
                    ? faults
                : None;
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            return None;
        }
    }

    /// <summary>Replaces the file atomically. The nodes of the cluster apply the faults from the next message on.</summary>
    public void Write(string file)
    {
        File.WriteAllText(file + ".new", JsonSerializer.Serialize(this));
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                File.Move(file + ".new", file, overwrite: true);
                return;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException && attempt < ReplaceAttemptsMax)
            {
                Thread.Yield(); // Windows replaces no file while a node reads it
            }
        }
    }

    /// <summary>True if a cut separates the two members, so that nothing passes between them.</summary>
    public bool Separate(string one, string other) => Cuts.Any(side => side.Contains(one) != side.Contains(other));

    /// <summary>True if the link between two regions is cut.</summary>
    public bool IsLinkCut(string one, string other) => one != other && CutLinks.Any(link => link.Contains(one) && link.Contains(other));

    /// <summary>Returns these faults with the link between two regions cut or restored.</summary>
    public DevFaults WithLink(string one, string other, bool isCut)
    {
        var rest = CutLinks.Where(link => !link.Contains(one) || !link.Contains(other));
        return this with { CutLinks = isCut ? [.. rest, [one, other]] : [.. rest] };
    }

    /// <summary>Returns the members in the groups that <see cref="Cuts"/> leave, in their order; one group if there is none.</summary>
    public IReadOnlyList<IReadOnlyList<DevMember>> Sides(IEnumerable<DevMember> members) =>
        [
            .. members
                .GroupBy(member => string.Concat(Cuts.Select(side => side.Contains(member.Peer) ? '1' : '0')))
                .Select(side => side.ToList()),
        ];

    private static string TextOf(string file)
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }
}
