using System.Globalization;

namespace Toystore.Core.Access;

/// <summary>A set of <see cref="Databases"/>, as Valkey's rules <c>alldbs</c>, <c>resetdbs</c> and <c>db=0,1</c> name it.</summary>
/// <param name="Bits">A bit for each database, the lowest for database 0.</param>
internal readonly record struct DatabaseSet(int Bits)
{
    /// <summary>The empty set.</summary>
    public static DatabaseSet None => default;

    /// <summary>The set of all databases.</summary>
    public static DatabaseSet All => new((1 << Databases.Count) - 1);

    /// <summary>True if no database is missing.</summary>
    public bool IsAll => this == All;

    /// <summary>The rule that names this set.</summary>
    public string Rule =>
        IsAll ? "alldbs"
        : this == None ? "resetdbs"
        : $"db={string.Join(',', Enumerable.Range(0, Databases.Count).Where(Has))}";

    /// <summary>Parses numbers with commas between them. A database that only other servers have is left out.</summary>
    /// <exception cref="RuleException">The text is not such a list.</exception>
    public static DatabaseSet Parse(string list) => All.Where(list.Split(',').Select(NumberOf).ToHashSet().Contains);

    /// <summary>True if the set has a database, from 0 to 15.</summary>
    public bool Has(int database) => (Bits & (1 << database)) != 0;

    /// <summary>Returns the databases of this set that meet a condition.</summary>
    public DatabaseSet Where(Func<int, bool> condition) =>
        new(Enumerable.Range(0, Databases.Count).Where(Has).Where(condition).Sum(static database => 1 << database));

    private static int NumberOf(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw RuleException.Syntax();
}
