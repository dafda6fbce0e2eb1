using System.Reflection;

namespace Toystore.Queues;

/// <summary>The names of a type of job. A job records the first two.</summary>
/// <param name="Class">The full name of the class, which is all that workers of 0.8.0 read.</param>
/// <param name="Stable">The name that a <see cref="JobTypeAttribute"/> gives it; empty without one.</param>
internal sealed record JobTypeName(string Class, string Stable = "")
{
    private const int LengthMax = 200;

    /// <inheritdoc cref="JobTypeAttribute.FormerNames"/>
    public IReadOnlyList<string> Former { get; private init; } = [];

    /// <summary>The name by which people know the type.</summary>
    public string Shown => Stable.Length > 0 ? Stable : Class;

    /// <summary>Returns the names of a type.</summary>
    /// <exception cref="ArgumentException">The type's attribute has an invalid name, or the type is generic.</exception>
    public static JobTypeName Of(Type type)
    {
        if (type.GetCustomAttribute<JobTypeAttribute>() is not { } attribute)
        {
            return new(type.ToString());
        }

        if (type.IsGenericType)
        {
            throw new ArgumentException($"{type} is generic, so its [JobType] would name several types. Put it on a class for each.");
        }

        if (attribute.Name is not { Length: > 0 and <= LengthMax } || attribute.FormerNames?.Any(string.IsNullOrEmpty) != false)
        {
            throw new ArgumentException($"The [JobType] of {type} needs a name of 1 to {LengthMax} characters, and no empty former name.");
        }

        return new(type.ToString(), attribute.Name) { Former = attribute.FormerNames };
    }
}
