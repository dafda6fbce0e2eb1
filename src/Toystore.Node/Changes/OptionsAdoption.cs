using Microsoft.Extensions.Logging;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>
/// Compares this node's options with the topology: warns of differences, and puts in force the options that all members have.
/// </summary>
internal sealed class OptionsAdoption(
    NodeSetup setup,
    KnownTopology known,
    RegisterSurvey survey,
    TopologyProposer proposer,
    OwnProposal proposal,
    ILogger logger,
    CancellationToken stopping
)
{
    /// <summary>Warns operators who have changed options that these are not in force yet.</summary>
    public void WarnOfDifferences()
    {
        var options = setup.Topology;
        var edition = known.Newest!.Edition;
        var differences =
            setup.Joins ? OptionsDifference.Of(setup.Member, edition.Topology)
            : options.Fingerprint == edition.Options ? []
            : OptionsDifference.Of(options, edition.Topology);
        if (differences.Count > 0)
        {
            logger.OptionsDiffer(known.Newest.Decree.Epoch, string.Join(" ", differences));
        }
    }

    /// <summary>Warns of initial settings that this node was given, and that the cluster was not founded with.</summary>
    /// <remarks>The founder whose proposal wins decides these. A node that has the defaults takes the cluster's without a word.</remarks>
    public void WarnOfInitialSettings(Topology topology)
    {
        var actual = ClusterSetting.Describe(topology.Settings);
        var defaults = ClusterSetting.Describe(setup.DefaultSettings);
        foreach (var (name, wanted) in ClusterSetting.Describe(setup.SettingsToFound).Except(actual).Except(defaults))
        {
            logger.OptionsDiffer(
                topology.Epoch,
                $"The cluster has {name} {actual[name]}, but this node's initial value is {wanted}. To change it, run `toystore cluster set {name} {wanted}`."
            );
        }
    }

    /// <summary>
    /// Proposes the options that all members were started with, if they are new and move no data. Only the first member does.
    /// </summary>
    public async Task AdoptAsync()
    {
        var options = setup.Topology;
        var edition = known.Newest!.Edition;
        var hasNewOptions = !setup.Joins && options.Fingerprint != edition.Options;
        if (!hasNewOptions || !CanAdopt(options, edition.Topology))
        {
            return;
        }

        var mayPropose = proposer.RefusalBeforeRaise is null && edition.Topology.Members[0].Id == setup.Self && !proposal.IsUnderway;
        if (!mayPropose)
        {
            return;
        }

        var words = await survey.HearAsync(stopping);
        if (
            edition
                .Topology.MemberIds()
                .All(member => words.TryGetValue(member, out var word) && (word.Options == options.Fingerprint || word.Options == 0))
        )
        {
            proposal.Track(ProposeAsync(options, edition));
        }
    }

    private async Task ProposeAsync(Topology options, Edition edition)
    {
        try
        {
            var what =
                $"Options that all members have. {string.Join(" ", OptionsDifference.Of(edition.Topology, edition.Topology.WithSettingsOf(options), "before", "now"))}";
            await proposer.ChangeAsync(
                what,
                newest =>
                    newest.Options == options.Fingerprint || !CanAdopt(options, newest.Topology)
                        ? TopologyVerdict.Settled.Instance
                        : new TopologyVerdict.Next(newest.Topology.WithSettingsOf(options)) { Options = options.Fingerprint },
                stopping
            );
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    private static bool CanAdopt(Topology options, Topology inForce) =>
        PlacementComparison.AreAlike(options, inForce) && !options.Policies.ConflictsWith(inForce.Regions).Any();
}
