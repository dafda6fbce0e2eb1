using System.Text;
using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>A version of an element that is packed into the record of its key.</summary>
/// <param name="Dot">The dot of its write, which the head of that write has too.</param>
/// <param name="Number">The number that tells the elements of that write apart.</param>
/// <param name="Generation">The creation of the key that it belongs to.</param>
/// <param name="Name">The field, the member, or the position in a list, as Latin-1.</param>
/// <param name="Value">The value, as Latin-1.</param>
internal sealed record PackedVersion(Dot Dot, ulong Number, ulong Generation, string Name, string Value)
{
    /// <summary>The name of the item that it carries; for a counter its number.</summary>
    public string ItemName => Value.Length > 0 ? Value : Name;

    /// <summary>Returns the packed elements of a record, ascending by dot.</summary>
    public static List<PackedVersion> AllIn(Container record)
    {
        var versions = new List<PackedVersion>();
        foreach (var element in record.Packed)
        {
            var name = Encoding.Latin1.GetString(element.Name);
            var value = Encoding.Latin1.GetString(element.Value);
            versions.Add(new PackedVersion(element.Dot, element.Number, element.Generation, name, value));
        }

        return versions;
    }

    /// <summary>True if a record holds this version.</summary>
    public bool IsIn(Container record)
    {
        foreach (var element in record.Packed)
        {
            if (element.Dot == Dot && element.Number == Number)
            {
                return true;
            }
        }

        return false;
    }

    public override string ToString() => $"{ItemName} ({Dot}#{Number})";
}
