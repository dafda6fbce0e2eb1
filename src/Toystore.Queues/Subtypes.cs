using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Toystore.Queues;

/// <summary>
/// The types of this process that derive from a type of job, or implement it. A receiver of that type takes their jobs too, and reads each
/// as the type that it has.
/// </summary>
/// <remarks>
/// Recording a job's base types was rejected: the jobs and outbox rows that are already stored have none, and a host that lacks the class
/// cannot read its job whole, so that job should wait for one that has it.
/// </remarks>
internal sealed class Subtypes
{
    private const string OnlyWhatIsKept = "A type that was trimmed cannot be deserialized, so its jobs wait.";

    private static readonly ConditionalWeakTable<Type, Subtypes> ByBase = [];

    private readonly List<Assembly> _assemblies;

    private Subtypes(Type type)
    {
        _assemblies = AreToldApart(type) ? AssembliesThatUse(type.Assembly) : [];
        All = [.. _assemblies.SelectMany(TypesIn).Select(each => AsSubtype(each, type)).OfType<Type>().Where(each => each != type)];
    }

    /// <summary>The subtypes. A generic definition stands for all of its type arguments.</summary>
    public IReadOnlyList<Type> All { get; }

    /// <summary>Returns the subtypes of a type, among the assemblies that were loaded when it was first asked for.</summary>
    public static Subtypes Of(Type type) => ByBase.GetValue(type, static type => new Subtypes(type));

    /// <summary>
    /// Returns the type of a job that was enqueued as another. A proxy counts as the class that it stands for. The class behind one of
    /// .NET's own types, such as <c>IEnumerable</c>, is an accident, and does not count.
    /// </summary>
    public static Type RealTypeOf(object job, Type declared)
    {
        if (declared != typeof(object) && !AreToldApart(declared))
        {
            return declared;
        }

        var type = job.GetType();
        while (type.Assembly.IsDynamic && type.BaseType is { } parent)
        {
            type = parent;
        }

        return type.IsAssignableTo(declared) ? type : declared;
    }

    /// <summary>Returns the classes that a type derives from, nearest first, and its interfaces, without those of .NET.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = OnlyWhatIsKept)]
    public static IEnumerable<Type> BasesOf(Type type)
    {
        List<Type> classes = [];
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
        {
            classes.Add(parent);
        }

        return classes.Concat(type.GetInterfaces()).Where(AreToldApart);
    }

    /// <summary>Returns the generic type that has a name; null if this process lacks one of its parts.</summary>
    /// <remarks>The name comes from the store, so it may only name the application's types, and plain values and collections.</remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = OnlyWhatIsKept)]
    [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = OnlyWhatIsKept)]
    public Type? FindGeneric(string name)
    {
        return Type.GetType(name, static _ => null, (_, part, _) => Own(part) ?? Plain(part), throwOnError: false);

        Type? Own(string part) => _assemblies.Select(assembly => assembly.GetType(part)).FirstOrDefault(static type => type is not null);

        static Type? Plain(string part) =>
            typeof(object).Assembly.GetType(part) is { } type
            && (type.IsValueType || type == typeof(string) || type.Namespace == typeof(List<>).Namespace)
                ? type
                : null;
    }

    private static bool AreToldApart(Type type) =>
        !type.IsSealed && type.Namespace != nameof(System) && type.Namespace?.StartsWith("System.", StringComparison.Ordinal) != true;

    // An assembly that was compiled ahead of time does not know its references.
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = OnlyWhatIsKept)]
    private static List<Assembly> AssembliesThatUse(Assembly first)
    {
        var loaded = AppDomain.CurrentDomain.GetAssemblies().Where(static assembly => !assembly.IsDynamic).ToList();
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            return [.. loaded.Where(assembly => assembly == first || assembly == Assembly.GetEntryAssembly())];
        }

        var users = loaded
            .SelectMany(static user => user.GetReferencedAssemblies().Select(used => (Used: used.Name, User: user)))
            .ToLookup(static pair => pair.Used, static pair => pair.User);
        List<Assembly> found = [first];
        for (var next = 0; next < found.Count; next++)
        {
            found.AddRange([.. users[found[next].GetName().Name].Except(found)]);
        }

        return found;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = OnlyWhatIsKept)]
    private static IEnumerable<Type> TypesIn(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException problem)
        {
            return problem.Types.OfType<Type>();
        }
    }

    // Urgent<T> : Message<T> is a subtype of Message<Mail> only as Urgent<Mail>.
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = OnlyWhatIsKept)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = OnlyWhatIsKept)]
    private static Type? AsSubtype(Type candidate, Type type)
    {
        if (candidate.IsAssignableTo(type))
        {
            return candidate;
        }

        if (!candidate.IsGenericTypeDefinition || !type.IsGenericType || !BasesOf(candidate).Any(type.HasSameMetadataDefinitionAs))
        {
            return null;
        }

        try
        {
            var closed = candidate.MakeGenericType(type.GenericTypeArguments);
            return closed.IsAssignableTo(type) ? closed : null;
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            return null; // it takes other arguments
        }
    }
}
