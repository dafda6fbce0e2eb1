using Toystore.Simulation.Agreement;
using Toystore.Simulation.Membership;
using HuntOptions = Toystore.Simulation.Mutations.CampaignOptions;

namespace Toystore.Simulation.Programs;

/// <summary>The program's actions, which tests can replace.</summary>
/// <param name="Run">Runs a seed.</param>
/// <param name="MeasureIdle">Lets a cluster do nothing for an hour.</param>
/// <param name="Hunt">Plants bugs and hunts them; the exit code.</param>
internal sealed record ProgramActions(RunSeed Run, Func<IdleFigures> MeasureIdle, Func<HuntOptions, CancellationToken, Task<int>> Hunt)
{
    /// <summary>Runs the named experiments of the membership protocol with a seed, up to so many members.</summary>
    public Action<TextWriter, IReadOnlyCollection<string>, ulong, int> MeasureSwim { get; init; } = SwimReport.Run;

    /// <summary>Measures how a topology gets around in a cluster of so many members, with a seed.</summary>
    public Action<TextWriter, ulong, int> MeasureTopology { get; init; } = JoinReport.Run;
}
