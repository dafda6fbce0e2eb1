using System.ComponentModel;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Released;

/// <summary>The public types of Core are released and stay, but most of them are no API for applications.</summary>
public sealed partial class CoreTypesTests
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Assembly Core = typeof(Toystore.Core.Key).Assembly;

    // The packages that applications call. They see Storage only as far as these expose it.
    private static readonly string[] Packages =
    [
        "Abstractions",
        "Caching",
        "Client",
        "Locks",
        "Node",
        "RateLimiting",
        "Server",
        "Storage.Redis",
    ];

    [Fact]
    public void Core_gains_no_public_type()
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(Sources.Root, "tests/Released/cecd115/Toystore.Core.dll")));
        var released = file.GetMetadataReader();
        var names = released.TypeDefinitions.Select(PublicName).ToHashSet();
        Assert.Empty(from type in Core.ExportedTypes where !names.Contains(type.FullName) select $"{type}: make it internal");

        string? PublicName(TypeDefinitionHandle handle)
        {
            var type = released.GetTypeDefinition(handle);
            return (type.Attributes & TypeAttributes.VisibilityMask) switch
            {
                TypeAttributes.Public => $"{released.GetString(type.Namespace)}.{released.GetString(type.Name)}",
                TypeAttributes.NestedPublic => $"{PublicName(type.GetDeclaringType())}+{released.GetString(type.Name)}",
                _ => null,
            };
        }
    }

    [Fact]
    public void IntelliSense_shows_exactly_the_types_of_Core_that_applications_can_meet()
    {
        var api = Packages.SelectMany(static package => Assembly.Load($"Toystore.{package}").ExportedTypes);
        var needed = Reachable([.. api, .. UsedByExamples()]);
        var wrong = (
            from type in Core.ExportedTypes
            let isHidden = type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never
            where !type.IsNested && isHidden == needed.Contains(type)
            select $"{(isHidden ? "Remove" : "Add")} [EditorBrowsable(EditorBrowsableState.Never)]: {type}"
        ).ToList();
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private static IEnumerable<Type> UsedByExamples()
    {
        var blocks =
            from page in Sources.Files(["."], ".md")
            from Match block in CSharpBlock().Matches(Sources.Text(page))
            select block.Value;
        var words = blocks
            .Concat(Sources.Files(["samples"], ".cs").Select(Sources.Text))
            .SelectMany(static code => TypeName().Matches(code))
            .Select(static word => word.Value)
            .ToHashSet();
        return Core.ExportedTypes.Where(type => !type.IsNested && words.Contains(type.Name));
    }

    private static HashSet<Type> Reachable(Type[] roots)
    {
        var found = new HashSet<Type>();
        var pending = new Stack<Type?>(roots);
        while (pending.TryPop(out var type))
        {
            if (type is not null && found.Add(type))
            {
                foreach (var mentioned in Mentions(type))
                {
                    pending.Push(mentioned);
                }
            }
        }

        return found;
    }

    // Properties and events count through their accessors.
    private static IEnumerable<Type?> Mentions(Type type)
    {
        if (type.HasElementType)
        {
            return [type.GetElementType()];
        }

        if (type.IsConstructedGenericType)
        {
            return [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments];
        }

        if (!type.IsVisible || !type.Assembly.FullName!.StartsWith("Toystore.", StringComparison.Ordinal))
        {
            return [];
        }

        var calls = type.GetMembers(Declared).OfType<MethodBase>().Where(static call => call.IsPublic || call.IsFamily).ToList();
        return
        [
            type.BaseType,
            type.DeclaringType,
            .. type.GetInterfaces(),
            .. type.GetNestedTypes(),
            .. type.GetFields().Select(static field => field.FieldType),
            .. calls.OfType<MethodInfo>().Select(static method => method.ReturnType),
            .. calls.SelectMany(static call => call.GetParameters()).Select(static parameter => parameter.ParameterType),
        ];
    }

    [GeneratedRegex("```csharp\n.*?```", RegexOptions.Singleline)]
    private static partial Regex CSharpBlock();

    // Not a member, a property in an initializer, or a word of a comment.
    [GeneratedRegex(@"(?<![.\w]|// .*)[A-Z]\w+\b(?! =)")]
    private static partial Regex TypeName();
}
