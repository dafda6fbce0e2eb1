using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Toystore.Tests.Released;

/// <summary>
/// The libraries of a release, loaded beside today's, with a program of <c>tests/Released/Programs</c> that is compiled against them. The
/// program implements an interface of its test that names no Toystore type, so it does not matter which of today's assemblies has what.
/// </summary>
internal sealed class ReleasedLibraries : AssemblyLoadContext
{
    /// <summary>The last release, whose client and workers must work with today's.</summary>
    public const string Last = "0.10.0";

    /// <summary>The release before that. Its clients and workers run beside those of the last one during an upgrade.</summary>
    public const string Previous = "0.9.0";

    private const string Usings = """
        global using System; global using System.Linq; global using System.Threading; global using System.Threading.Tasks;
        global using Microsoft.Extensions.DependencyInjection; global using Microsoft.Extensions.Hosting; global using Toystore;
        """;

    // Compiling takes a while, so the tests of a run share each program.
    private static readonly ConcurrentDictionary<(string Release, string Program), Lazy<Type>> Programs = new();

    // All that this test project has, but for Toystore.
    private static readonly MetadataReference[] Others =
    [
        .. from file in ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
        where !IsOurs(Path.GetFileName(file)) || file == typeof(ReleasedLibraries).Assembly.Location
        select MetadataReference.CreateFromFile(file),
    ];

    private readonly Dictionary<string, byte[]> _files = [];

    private ReleasedLibraries(string folder)
    {
        using var file = File.OpenRead(Path.Combine(folder, "libraries.tgz"));
        using var archive = new TarReader(new GZipStream(file, CompressionMode.Decompress));
        while (archive.GetNextEntry() is { } entry)
        {
            _files[entry.Name] = new byte[entry.Length];
            entry.DataStream!.ReadExactly(_files[entry.Name]);
        }
    }

    /// <summary>Returns an object of the class that has the name of the program's file.</summary>
    public static T Create<T>(string repository, string release, string program)
    {
        var folder = Path.Combine(repository, "tests", "Released");
        var source = Path.Combine(folder, "Programs", $"{program}.cs");
        var type = Programs.GetOrAdd((release, program), _ =>
            new(() => new ReleasedLibraries(Path.Combine(folder, release)).Compile(source))
        );
        return (T)Activator.CreateInstance(type.Value)!;
    }

    // A library that the archive lacks must not be replaced by today's.
    protected override Assembly? Load(AssemblyName assemblyName) =>
        assemblyName.Name == typeof(ReleasedLibraries).Assembly.GetName().Name || !IsOurs(assemblyName.Name!) ? null
        : _files.TryGetValue($"{assemblyName.Name}.dll", out var bytes) ? LoadFromStream(new MemoryStream(bytes))
        : throw new FileNotFoundException($"The release's archive has no {assemblyName.Name}.");

    private static bool IsOurs(string name) => name.StartsWith("Toystore", StringComparison.OrdinalIgnoreCase);

    private Type Compile(string source)
    {
        var name = Path.GetFileNameWithoutExtension(source);
        var compilation = CSharpCompilation.Create(
            $"Released{name}",
            [CSharpSyntaxTree.ParseText(Usings), CSharpSyntaxTree.ParseText(File.ReadAllText(source), path: source)],
            [.. Others, .. _files.Values.Select(static bytes => MetadataReference.CreateFromImage(bytes))],
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Annotations)
        );
        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(static each => each.Severity == DiagnosticSeverity.Error)));
        image.Position = 0;
        return LoadFromStream(image).GetType(name, throwOnError: true)!;
    }
}
