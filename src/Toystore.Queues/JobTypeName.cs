using System.Reflection;
using System.Runtime.CompilerServices;

namespace Toystore.Queues;

/// <summary>
/// The names of a type of job. A job records the first two. Those of a generic type or an array are made of the names of its parts, as in
/// <c>Shop.Envelope`1[refund]</c>.
/// </summary>
/// <param name="Class">The full name of the class.</param>
/// <param name="Stable">The name that a <see cref="JobTypeAttribute"/> gives it; empty without one.</param>
internal sealed record JobTypeName(string Class, string Stable = "")
{
    private const int LengthMax = 200;

    private static readonly ConditionalWeakTable<Type, JobTypeName> ByType = [];

    /// <inheritdoc cref="JobTypeAttribute.FormerNames"/>
    public IReadOnlyList<string> Former { get; private init; } = [];

    /// <summary>The name by which people know the type.</summary>
    public string Shown => Stable.Length > 0 ? Stable : Class;

    /// <summary>All names under which jobs of the type may be stored.</summary>
    public IEnumerable<string> All => Former.Append(Class).Append(Shown).Distinct();

    /// <summary>Returns the names of a type.</summary>
    /// <exception cref="ArgumentException">The attribute of the type, or of a type argument, has an invalid name.</exception>
    public static JobTypeName Of(Type type) => ByType.GetValue(type, Create);

    /// <summary>
    /// True if a job that records these names is of this type. A stable name decides if both have one, since another type may have got the
    /// old name of a class. The scripts have the same rule.
    /// </summary>
    public bool Covers(JobTypeName job) =>
        (job.Stable.Length > 0 && All.Contains(job.Stable)) || ((job.Stable.Length == 0 || Stable.Length == 0) && All.Contains(job.Class));

    private static JobTypeName Create(Type type)
    {
        if (type.IsSZArray)
        {
            return Combine(type, [type.GetElementType()!], static parts => $"{parts[0]}[]");
        }

        if (type.IsConstructedGenericType)
        {
            Type[] parts = [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments];
            return Combine(type, parts, static names => $"{names[0]}[{string.Join(',', names[1..])}]");
        }

        var name = type.IsGenericTypeDefinition ? type.FullName! : type.ToString();
        if (type.GetCustomAttribute<JobTypeAttribute>() is not { } attribute)
        {
            return new(name);
        }

        if (attribute.Name is not { Length: > 0 and <= LengthMax } || attribute.FormerNames?.Any(string.IsNullOrEmpty) != false)
        {
            throw new ArgumentException($"The [JobType] of {type} needs a name of 1 to {LengthMax} characters, and no empty former name.");
        }

        return new(name, attribute.Name) { Former = attribute.FormerNames };
    }

    private static JobTypeName Combine(Type type, Type[] parts, Func<string[], string> join)
    {
        var names = Array.ConvertAll(parts, Of);
        var className = type.ToString();
        if (Array.TrueForAll(names, static part => part.Stable.Length == 0))
        {
            return new(className);
        }

        IEnumerable<string[]> spellings =
        [
            [],
        ];
        foreach (var part in names)
        {
            spellings = spellings.SelectMany(before => part.All.Select(name => (string[])[.. before, name]));
        }

        var stable = join(Array.ConvertAll(names, static part => part.Shown));
        return new(className, stable) { Former = [.. spellings.Select(join).Except([className, stable])] };
    }
}
