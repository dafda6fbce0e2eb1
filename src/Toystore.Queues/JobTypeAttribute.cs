namespace Toystore.Queues;

/// <summary>
/// Gives a type of job a stable name, so that its class can be renamed or moved while jobs wait. Without one, the full name of the class
/// identifies the type. The names of a generic type's arguments are part of its own.
/// </summary>
/// <param name="name">The stable name, 1 to 200 characters.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Interface | AttributeTargets.Enum, Inherited = false)]
public sealed class JobTypeAttribute(string name) : Attribute
{
    /// <summary>The stable name.</summary>
    public string Name => name;

    /// <summary>
    /// The names under which jobs of this type may still be waiting: earlier stable names, and the full names that the class had before it
    /// had a stable one.
    /// </summary>
#pragma warning disable CA1819 // an attribute can take no other collection
    public string[] FormerNames { get; set; } = [];
#pragma warning restore CA1819
}
