using System.Reflection;

namespace Toystore.Tests.Released;

/// <summary>A program of a user who has updated Toystore and compiled nothing again.</summary>
public sealed class ReleasedProgramTests
{
    [Fact]
    public async Task A_program_compiled_against_a_release_runs_with_the_libraries_of_today()
    {
        var places = typeof(ReleasedProgramTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>();
        var program = Assembly.LoadFrom(places.Single(place => place.Key == "ReleasedProgramDll").Value!);
        var run = program.GetType("ReleasedProgram.Program", throwOnError: true)!.GetMethod("RunAsync")!;
        await (Task)run.Invoke(null, [BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority, BrokenNode.Nobody().Authority])!;
    }
}
