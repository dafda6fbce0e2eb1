using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Toystore.EntityFrameworkCore;

/// <summary>The place of a context's outbox, by which a commit finds out whether a relay reads it.</summary>
/// <remarks>
/// Every setting of the connection counts unless it is known to be irrelevant, since a user or a search path can select another table too.
/// A needless difference makes a commit throw, whereas a missed one would strand its job.
/// </remarks>
internal sealed record DatabaseAddress(string Settings, string Database, string? Table)
{
    private static readonly string[] Irrelevant = ["password", "pwd", "persist", "application name", "timeout", "pool"];

    /// <summary>Returns the address that a context has now. An interceptor may change it when the connection opens.</summary>
    public static DatabaseAddress Of(DbContext context)
    {
        var connection = context.Database.GetDbConnection();
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        var relevant = settings
            .Keys.Cast<string>()
            .Where(static key => !Irrelevant.Any(word => key.Contains(word, StringComparison.OrdinalIgnoreCase)))
            .Order(StringComparer.OrdinalIgnoreCase)
            .Select(key => $"{key}={settings[key]}");
        var table = context.Model.FindEntityType(typeof(OutboxRow))?.GetSchemaQualifiedTableName();
        return new(string.Join(';', relevant), connection.Database, table);
    }

    /// <summary>Returns the name of the table. The settings may have secrets.</summary>
    public override string ToString() => $"{Table}";
}
