using Toystore.Core;

namespace Toystore.Cli.Moving;

/// <summary>The databases that an import takes, and where their keys go.</summary>
/// <param name="Only">The one database that is imported; null for all, each into the database with its number.</param>
/// <param name="Into">The database that gets the keys of <paramref name="Only"/>.</param>
internal sealed record DatabaseChoice(int? Only, int Into = 0)
{
    /// <summary>All databases.</summary>
    public static readonly DatabaseChoice All = new(Only: null);

    /// <summary>Returns the choice that <c>--db</c> and <c>--into</c> make. If only one of them is given, the other is 0.</summary>
    public static DatabaseChoice Of(int? from, int? into) => from is null && into is null ? All : new(from ?? 0, into ?? 0);

    /// <summary>Returns the database that gets the keys of one of the source; null if they are left out.</summary>
    public int? TargetOf(long database) =>
        Only is null && database < Databases.Count ? (int)database
        : database == Only ? Into
        : null;

    /// <summary>Returns the reason why the keys of a database are left out.</summary>
    public string ReasonFor(long database) =>
        Only is null
            ? $"Toystore has {Databases.Count} databases, and these keys are in database {database}. Import it with --db {database} --into NUMBER."
            : $"These keys are in database {database}, but only database {Only} was chosen. Choose no database to import all.";
}
