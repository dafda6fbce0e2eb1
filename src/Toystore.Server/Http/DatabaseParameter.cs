using System.Globalization;
using Microsoft.AspNetCore.Http;
using Toystore.Core;

namespace Toystore.Server.Http;

/// <summary>The parameter <c>?database=</c> or <c>Toystore-Database</c>, which all routes for keys take.</summary>
internal static class DatabaseParameter
{
    /// <summary>The answer to a request whose parameter is invalid.</summary>
    public static readonly Problem Invalid = Problem.Invalid($"Name the database once, as a number from 0 to {Databases.Count - 1}.");

    private const string Name = "database";
    private const string Header = "Toystore-Database";

    /// <summary>Reads the database, which is 0 by default, and removes it from the target. Returns false if it is invalid.</summary>
    public static bool TryTake(HttpRequest request, ref Target target, out int database)
    {
        database = 0;
        string? text = request.Headers[Header];
        if (!Target.TryTake(ref target, Name, ref text))
        {
            return false;
        }

        return text is null
            || (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out database) && database < Databases.Count);
    }
}
