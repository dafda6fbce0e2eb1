namespace Toystore.Core.Healing;

/// <summary>The number of a database's keys that show a value, in one slot or in several.</summary>
/// <param name="Database">The database.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="Expiring">The number of those that have an expiry.</param>
/// <param name="MillisecondsLeft">The sum of the times until these expire.</param>
internal readonly record struct DatabaseCount(int Database, long Keys, long Expiring, double MillisecondsLeft)
{
    /// <summary>Returns the sum of two counts.</summary>
    public DatabaseCount Plus(DatabaseCount other) =>
        new(other.Database, Keys + other.Keys, Expiring + other.Expiring, MillisecondsLeft + other.MillisecondsLeft);
}
