using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using System.Runtime.Loader;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Released;

/// <summary>The libraries of a release, loaded beside today's, with a second copy of the tests that is bound to them.</summary>
internal sealed class ReleasedLibraries : AssemblyLoadContext
{
    private readonly Dictionary<string, byte[]> _files = [];
    private readonly Assembly _tests;

    public ReleasedLibraries(string release)
    {
        using var file = File.OpenRead(Path.Combine(Sources.Root, "tests", "Released", release, "libraries.tgz"));
        using var archive = new TarReader(new GZipStream(file, CompressionMode.Decompress));
        while (archive.GetNextEntry() is { } entry)
        {
            _files[entry.Name] = new byte[entry.Length];
            entry.DataStream!.ReadExactly(_files[entry.Name]);
        }

        _tests = LoadFromAssemblyPath(typeof(ReleasedLibraries).Assembly.Location);
    }

    /// <summary>Returns the copy of a public static method that calls the release. Its signature must have no Toystore types.</summary>
    public T Bind<T>(T call)
        where T : Delegate
    {
        var method = _tests.GetType(call.Method.DeclaringType!.FullName!, throwOnError: true)!.GetMethod(call.Method.Name)!;
        return (method.IsGenericMethod ? method.MakeGenericMethod(call.Method.GetGenericArguments()) : method).CreateDelegate<T>();
    }

    protected override Assembly? Load(AssemblyName assemblyName) =>
        _files.TryGetValue($"{assemblyName.Name}.dll", out var bytes) ? LoadFromStream(new MemoryStream(bytes)) : null;
}
