using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Cluster;

namespace Toystore.Tests.Node.Changes;

/// <summary>A new cluster gets the defaults, and an existing one keeps what it has.</summary>
public sealed class ClusterDefaultsTests
{
    private static readonly (CommandOrder, ConflictPolicy, RedisMode?) OfNew = (
        CommandOrder.All,
        ConflictPolicy.Replace,
        RedisMode.Standalone
    );

    private static readonly (CommandOrder, ConflictPolicy, RedisMode?) OfOld = (
        CommandOrder.Slot,
        ConflictPolicy.Siblings,
        RedisMode.Cluster
    );

    [Fact]
    public void A_new_cluster_has_one_order_replaces_values_and_is_a_single_server() => AgreementWorld.RunFounded(3, static world =>
        {
            Assert.All(world.Nodes, static node => Assert.Equal(OfNew, SettingsOf(node)));
            Assert.False(new ToystoreOptions().StaleReads);
            return Task.CompletedTask;
        });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    public void Reads_and_writes_need_a_majority_of_the_copies(int copies, int majority)
    {
        var options = AgreementWorld.Options(5);
        options.N = copies;
        Assert.Equal(new Quorums(copies, majority, majority), AgreementWorld.Read(options).Topology.Quorums);
    }

    [Fact]
    public void A_policy_for_one_prefix_leaves_the_default_to_the_other_keys() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies(("cache:", "lww")));
            Assert.Equal(OfNew, SettingsOf(world[0]));
            Assert.Equal(ConflictPolicy.LastWriteWins, TopologyOf(world[0]).PolicyFor("cache:page"));
        });

    [Fact]
    public void A_cluster_keeps_the_settings_that_it_was_founded_with() => AgreementWorld.Run(3, static async world =>
        {
            var options = AgreementWorld.Options(3);
            options.InitialOrder = CommandOrder.Slot;
            options.RedisMode = RedisMode.Single;
            options.Policies.Add(new PolicyOptions { Policy = "lww" });
            await RestartAllAsync(world, AgreementWorld.Read(options));
            await RestartAllAsync(world, WithPolicies(("hits:", "counters")));
            Assert.Equal((CommandOrder.Slot, ConflictPolicy.LastWriteWins, RedisMode.Single), SettingsOf(world[0]));
            Assert.Equal(2, TopologyOf(world[0]).Policies.Rules.Length);
        });

    [Fact]
    public void A_cluster_of_an_earlier_release_keeps_its_settings_also_at_an_emptied_node() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, world.Setup with { LevelToFound = ClusterLevel.OfAccess, SettingsToFound = default });
            await RestartAllAsync(world, world.Setup);
            world.Crash(1);
            await world.StartEmptiedAsync(1);
            await world.PassAsync(20_000);
            Assert.All(world.Nodes, static node => Assert.Equal(OfOld, SettingsOf(node)));
            Assert.DoesNotContain(world[1].Log.Records, static line => line is { Id.Id: 1507, Level: LogLevel.Warning });
        });

    [Fact] // as when the Helm chart or the Aspire host stops naming them
    public void Policies_that_the_options_no_longer_name_stay_also_at_an_emptied_node() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies(("", "siblings"), ("cache:", "lww")));
            await RestartAllAsync(world, world.Setup);
            Assert.Contains(world[0].Log.Records, static line => line.Message.Contains("stay, since none", StringComparison.Ordinal));
            world.Crash(1);
            await world.StartEmptiedAsync(1);
            await world.PassAsync(20_000);
            Assert.True(world[1].HasTopology);
            Assert.Equal(ConflictPolicy.Siblings, TopologyOf(world[1]).PolicyFor("key"));
            Assert.Equal(ConflictPolicy.LastWriteWins, TopologyOf(world[1]).PolicyFor("cache:page"));
        });

    [Fact]
    public void Two_emptied_founders_with_changed_options_return_to_their_grown_cluster() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies(("", "siblings")));
            await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(20_000);
            foreach (var node in (int[])[0, 1])
            {
                world.Crash(node);
                await world.StartEmptiedAsync(node);
            }

            await world.PassAsync(20_000);
            Assert.All(world.Nodes, static node => Assert.Equal(4, TopologyOf(node).Members.Length));
        });

    [Fact]
    public void A_policy_whose_prefix_is_a_pattern_founds_no_cluster() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies(("cart:*", "siblings")));
            Assert.Contains("'cart:*' is not a pattern", world[0].Agreement.Problem, StringComparison.Ordinal);
        });

    [Fact]
    public void Naming_the_empty_prefix_replaces_all_policies() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies(("", "siblings"), ("cache:", "lww")));
            await RestartAllAsync(world, WithPolicies(("", "replace")));
            Assert.Equal(ConflictPolicy.Replace, Assert.Single(TopologyOf(world[0]).Policies.Rules.ToArray()).Policy);
        });

    [Fact]
    public void A_cluster_with_the_most_policies_still_gets_the_default() => AgreementWorld.Run(3, static async world =>
        {
            await RestartAllAsync(world, WithPolicies([.. Enumerable.Range(0, ConflictPolicies.RulesMax).Select(i => ($"{i}:", "lww"))]));
            Assert.All(world.Nodes, static node => Assert.Equal(OfNew, SettingsOf(node)));
        });

    private static NodeSetup WithPolicies(params (string Prefix, string Policy)[] policies)
    {
        var options = AgreementWorld.Options(3);
        options.Policies = [.. policies.Select(static each => new PolicyOptions { Prefix = each.Prefix, Policy = each.Policy })];
        return AgreementWorld.Read(options);
    }

    private static async Task RestartAllAsync(AgreementWorld world, NodeSetup setup)
    {
        for (var node = 0; node < world.Nodes.Count; node++)
        {
            if (world[node].Network is not null)
            {
                world.Crash(node);
            }

            await world.StartAsync(node, setup);
        }

        await world.PassAsync(20_000);
    }

    private static Topology TopologyOf(AgreementNode node) => node.Agreement.Edition!.Topology;

    private static (CommandOrder, ConflictPolicy, RedisMode?) SettingsOf(AgreementNode node)
    {
        var topology = TopologyOf(node);
        return (topology.Settings.Order, topology.PolicyFor("key"), new ToystoreOptions().RedisModeIn(topology));
    }
}
