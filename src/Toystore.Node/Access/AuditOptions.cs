using System.Text;
using Toystore.Core.Access;

namespace Toystore.Node.Access;

/// <summary>
/// Options of a node's audit log. Refusals, and changes of users and of the cluster, are always in it (docs/operations/audit.md).
/// </summary>
public sealed class AuditOptions
{
    /// <summary>
    /// The keys whose use is logged as well, by prefix: <c>read=cards/,write=cards/,write=orders/</c>. An empty prefix stands for all
    /// keys, and a prefix ends at a star, so that <c>cards/*</c> works too. None by default.
    /// </summary>
    public string Data { get; set; } = "";

    /// <summary>True to log a hash instead of each key. False by default.</summary>
    public bool HashesKeys { get; set; }

    /// <summary>
    /// True to refuse requests that the audit log cannot record. False by default: they go ahead, and missing lines are counted.
    /// </summary>
    public bool Strict { get; set; }

    /// <summary>
    /// True to send the lines to the application's log, in the category <c>Toystore.Audit</c>. False by default: they go to files in the
    /// data directory, if the node has one.
    /// </summary>
    public bool ToLog { get; set; }

    /// <summary>True if a text is valid for <see cref="Data"/>.</summary>
    internal static bool IsData(string data) => Read(data) is not null;

    /// <summary>Returns the prefixes in a text for <see cref="Data"/>, with their uses; null if it is invalid.</summary>
    internal static (byte[] Prefix, KeyUse Use)[]? Read(string data)
    {
        var rules = data.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static rule => rule.Split('=', 2)).ToList();
        return rules.TrueForAll(static rule => rule is ["read" or "write", _])
            ?
            [
                .. rules.Select(static rule =>
                    (Encoding.UTF8.GetBytes(rule[1].Split('*')[0]), rule[0] == "read" ? KeyUse.Read : KeyUse.Write)
                ),
            ]
            : null;
    }
}
