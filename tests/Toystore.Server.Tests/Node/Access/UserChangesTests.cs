using Microsoft.AspNetCore.Http;
using Toystore.Core.Access;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Server.Access;
using Toystore.Server.Http;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Changes;

namespace Toystore.Tests.Node.Access;

/// <summary>Users at several nodes, in virtual time, over wires that are cut.</summary>
public sealed class UserChangesTests
{
    private static readonly string Hash = $"#{new string('a', 64)}";
    private static readonly UserChange Admin = new("ada", ["on", Hash, "+%admin"]);

    [Fact]
    public void A_removed_user_is_out_at_every_reachable_node_within_a_second_and_at_the_others_when_they_are_back() =>
        AgreementWorld.RunFounded(9, async world =>
        {
            await OrderAsync(world, 0, Admin, new("bob", ["on", Hash, "+%admin"]));
            var callers = world.Nodes.ConvertAll(node => CallerAt(node, "bob"));
            Assert.All(callers, static caller => Assert.True(caller.IsIn));
            Part(world, 8);
            var removing = OrderAsync(world, 3, new UserChange("bob", null));
            await world.PassAsync(1000);
            Assert.Equal([8], callers.Index().Where(static each => each.Item.IsIn).Select(static each => each.Index));
            Assert.StartsWith("bob is removed. n9 has not heard of it yet", (await removing).Summary, StringComparison.Ordinal);
            world.Heal();
            await world.PassAsync(30_000);
            await OrderAsync(world, 0, new UserChange("bob", ["on", Hash, "+%admin"]));
            Assert.DoesNotContain(callers, static caller => caller.IsIn); // this is another bob
        });

    [Fact]
    public void A_log_out_ends_one_session_at_every_node_and_outlasts_a_restart() => AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            Assert.True(await world[0].Parts.Cluster.LogOutAsync(Session(1)));
            await OrderAsync(world, 0, new UserChange("bob", ["on"]), new UserChange("bob", null));
            world.Crash(2);
            await world.StartAsync(2);
            await world[2].Agreement.Loaded;
            Assert.All(world.Nodes, static node => Assert.Equal((false, true), (Honours(node, 1), Honours(node, 2))));
        });

    [Fact]
    public void A_log_out_at_an_isolated_node_holds_there_at_once_and_elsewhere_after_the_partition() =>
        AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            Part(world, 2);
            Assert.False(await world[2].Parts.Cluster.LogOutAsync(Session(1)));
            await world.PassAsync(60_000);
            Assert.Equal([true, true, false], world.Nodes.Select(static node => Honours(node, 1)));
            world.Heal();
            await world.PassAsync(60_000);
            Assert.All(world.Nodes, static node => Assert.Equal((false, true), (Honours(node, 1), Honours(node, 2))));
            Assert.Empty(world[2].Access.Now.PendingLogOuts);
        });

    [Fact]
    public void More_log_outs_than_the_list_holds_end_all_sessions() => AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            var signer = world[0].Access.Now.Section.Key!;
            await Task.WhenAll(
                Enumerable.Range(1, SessionKey.LoggedOutMax).Select(each => world[0].Parts.Cluster.LogOutAsync(Session(each)))
            );
            Assert.True(world[1].Access.Now.Honours(signer, Session(0)));
            await world[0].Parts.Cluster.LogOutAsync(Session(SessionKey.LoggedOutMax + 1));
            Assert.False(world[1].Access.Now.Honours(signer, Session(0)));
            Assert.Empty(world[1].Access.Now.Section.Key!.LoggedOut);
        });

    [Fact]
    public void Logged_out_sessions_are_stored_beside_removed_names_until_an_hour_after_their_expiry()
    {
        var key = new SessionKey(new byte[AccessSection.SessionKeyBytes], 1, false).WithLoggedOut([Session(1)], DateTimeOffset.UnixEpoch);
        var users = AccessSection.Empty.With(key).Set(User.Certificate, false, ["on"], 1).Set("1", false, ["on"], 2).Remove("1", false);
        var from = new ByteReader(users.Encode());
        var read = AccessSection.Decode(ref from);
        Assert.Null(read.FindCertified("1"));
        Assert.Equal([Session(1)], read.Key!.WithLoggedOut([], Session(1).Until.AddMinutes(59)).LoggedOut);
        Assert.Empty(read.Key.WithLoggedOut([], Session(1).Until.AddHours(1)).LoggedOut);
    }

    [Fact]
    public void An_isolated_node_uses_its_stored_users_right_after_a_restart() => AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            world.Crash(2);
            Part(world, 2);
            await world.StartAsync(2);
            await world[2].Agreement.Loaded;
            Assert.True(CallerAt(world[2], "ada").IsIn);
            var report = await world[2].Parts.Cluster.ChangeUsersAsync(new UserOrder([new("bob", ["on"])]));
            Assert.Contains("may or may not be applied", report.Summary, StringComparison.Ordinal);
        });

    [Fact]
    public void A_change_that_most_members_do_not_answer_has_the_status_of_an_unknown_outcome() =>
        AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin, Admin with { Name = "eve" });
            Part(world, 2);
            var context = new DefaultHttpContext { Request = { Method = "DELETE" } };
            await new AccessRoutes(world[2].Parts.Cluster, CallerAt(world[2], "ada")).Handle(context, "users/eve");
            Assert.Equal(504, context.Response.StatusCode);
        });

    [Fact]
    public void Changes_that_wait_together_are_one_document_and_one_note_that_names_nobody() => AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            var before = world[0].Agreement.Epoch.Number;
            var notes = world[0].Agreement.Edition!.Notes.Count;
            var reports = await Task.WhenAll(
                Enumerable
                    .Range(0, 200)
                    .Select(number =>
                        world[0]
                            .Parts.Cluster.ChangeUsersAsync(new UserOrder([new($"u{number}", [number == 7 ? "+%none" : "on"])]))
                            .AsTask()
                    )
            );
            Assert.Equal([7], reports.Index().Where(static each => !each.Item.Done).Select(static each => each.Index));
            Assert.InRange(world[0].Agreement.Epoch.Number - before, 1UL, 3UL);
            Assert.Equal(
                (notes, "Users were changed."),
                (world[0].Agreement.Edition!.Notes.Count, world[0].Agreement.Edition!.Notes[^1].What)
            );
        });

    [Fact]
    public void The_last_admin_goes_only_if_a_member_has_a_token_or_by_force() => AgreementWorld.RunFounded(3, async world =>
        {
            var cluster = world[0].Parts.Cluster;
            Assert.StartsWith(
                "Nobody could change",
                (await cluster.ChangeUsersAsync(new([new("bob", ["on", Hash])]))).Summary,
                StringComparison.Ordinal
            );
            await OrderAsync(world, 0, Admin, Admin with { Name = "eve" });
            var both = await Task.WhenAll(
                cluster.ChangeUsersAsync(new([new("ada", null)])).AsTask(),
                world[1].Parts.Cluster.ChangeUsersAsync(new([new("eve", ["off"])])).AsTask()
            );
            Assert.Single(both, static report => report.Done);
            Assert.True((await cluster.ChangeUsersAsync(new([new("ada", ["off"]), new("eve", ["off"])]) { Force = true })).Done);
            world[2].Access.TakesToken = true;
            await OrderAsync(world, 0, new UserChange("eve", null));
            Assert.Equal(["n3"], (await cluster.UsersAsync()).TakeTokens);
        });

    [Fact]
    public void The_first_users_must_include_the_one_for_certificates_if_any_member_accepts_them() =>
        AgreementWorld.RunFounded(3, async world =>
        {
            world[2].Access.TakesCertificates = true;
            var refusal = await world[0].Parts.Cluster.ChangeUsersAsync(new([Admin]) { Force = true });
            Assert.Contains("user set certificate", refusal.Summary, StringComparison.Ordinal);
            Assert.False(world[0].Access.Now.Section.IsEnforced);

            await OrderAsync(world, 0, new UserChange("shop", ["on", Hash]), new UserChange("certificate", ["on", "+%admin"]));
            var section = world[2].Access.Now.Section;
            Assert.True(section.PermitOf(section.FindCertified("anybody")!).IsUnrestricted);
        });

    [Fact]
    public void A_node_that_has_not_heard_from_most_members_lets_in_only_offline_users_also_after_a_restart() =>
        AgreementWorld.Run(3, async world =>
        {
            world.AccessAge = TimeSpan.FromMinutes(1);
            await world.StartAllAsync();
            await world.PassAsync(5000);
            await OrderAsync(world, 0, Admin, new("till", ["on", "offline", Hash]));
            Part(world, 2);
            await world.PassAsync(40_000);
            Assert.Equal("True True True", Admitted());
            await world.PassAsync(25_000);
            Assert.Equal("True False True", Admitted());
            world.Crash(2);
            await world.StartAsync(2);
            await world.PassAsync(5000);
            Assert.Equal("True False True", Admitted());
            world.Heal();
            await world.PassAsync(5000);
            Assert.Equal("True True True", Admitted());

            string Admitted() => $"{CallerAt(world[0], "ada").IsIn} {CallerAt(world[2], "ada").IsIn} {CallerAt(world[2], "till").IsIn}";
        });

    [Fact]
    public void With_regions_users_stay_fresh_on_the_side_that_can_change_them_even_if_it_is_smaller() =>
        AgreementWorld.Run(7, async world =>
        {
            var plan = new RegionPlan(3, 4);
            world.AccessAge = TimeSpan.FromMinutes(1);
            for (var node = 0; node < plan.Founders; node++)
            {
                await world.StartAsync(node, plan.Spread(world.Setup));
            }

            await world.PassAsync(20_000);
            await OrderAsync(world, 0, Admin);
            Array.ForEach(plan.NodesIn("east"), east => Array.ForEach(plan.NodesIn("west"), west => world.Cut(east, west)));
            await world.PassAsync(65_000);
            Assert.Equal((true, false), (CallerAt(world[0], "ada").IsIn, CallerAt(world[3], "ada").IsIn));
        });

    [Fact]
    public void The_key_of_sessions_is_replaced_once_after_a_member_was_removed() => AgreementWorld.RunFounded(5, async world =>
        {
            await OrderAsync(world, 0, Admin);
            var state = world[1].Access.Now;
            await world.ChangeAsync(0, "Nothing");
            await world.PassAsync(60_000);
            Assert.Same(state, world[1].Access.Now);
            world.Crash(4);
            await world[0]
                .Agreement.ChangeAsync(
                    "n5 is lost",
                    edition => TopologyVerdict.Of(edition.Topology.Change([new TopologyChange.Remove(world[4].Id)])),
                    CancellationToken.None
                );
            var removed = world[0].Agreement.Epoch.Number;
            await world.PassAsync(120_000);
            Assert.NotEqual(state.Section.Key!.Bytes.ToArray(), world[1].Access.Now.Section.Key!.Bytes.ToArray());
            Assert.Equal(removed + 1, world[0].Agreement.Epoch.Number);
        });

    [Fact]
    public void The_key_of_sessions_is_replaced_once_when_the_last_member_requires_TLS() => AgreementWorld.RunFounded(3, async world =>
        {
            await OrderAsync(world, 0, Admin);
            var first = world[0].Access.Now.Section.Key!;
            var number = world[0].Agreement.Epoch.Number;
            world.RequiresTls = true;
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal(number, world[0].Agreement.Epoch.Number);
                world.Crash(node);
                await world.StartAsync(node);
                await world.PassAsync(60_000);
            }

            var key = world[0].Access.Now.Section.Key!;
            Assert.NotEqual(first.Bytes.ToArray(), key.Bytes.ToArray());
            Assert.Equal((false, true, number + 1), (first.IsPrivate, key.IsPrivate, world[0].Agreement.Epoch.Number));
        });

    // Each change gives one user a pattern of its own, so the patterns say which changes a node has.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Amid_partitions_and_crashes_no_change_that_was_done_is_lost_and_no_node_goes_back(int seed) =>
        AgreementWorld.RunFounded(5, async world =>
        {
            await OrderAsync(world, 0, Admin);
            var random = new Random(seed);
            var orders = new List<(string Pattern, Task<UserChangeReport> Report)>();
            var seen = world.Nodes.ConvertAll(static _ => new HashSet<string>());
            for (var step = 0; step < 60; step++)
            {
                var node = random.Next(5);
                switch (random.Next(6))
                {
                    case 0:
                        Part(world, node);
                        break;
                    case 1:
                        world.Heal();
                        break;
                    case 2:
                        world.Crash(node);
                        await world.StartAsync(node);
                        await world[node].Agreement.Loaded;
                        break;
                    default:
                        orders.Add(($"k{step}", world[node].Parts.Cluster.ChangeUsersAsync(new([new("u", [$"~k{step}"])])).AsTask()));
                        break;
                }

                await world.PassAsync(random.Next(3) * random.Next(1500));
                foreach (var (index, each) in world.Nodes.Index())
                {
                    Assert.Equal(each.Agreement.Edition!.Topology.Access.Encode(), each.Access.Now.Section.Encode());
                    Assert.Superset(seen[index], seen[index] = PatternsAt(each));
                }
            }

            world.Heal();
            await world.PassAsync(60_000);
            var done = orders.Where(static order => order.Report is { IsCompletedSuccessfully: true, Result.Done: true }).ToList();
            Assert.NotEmpty(done);
            Assert.All(world.Nodes, node => Assert.Equal(PatternsAt(world[0]), PatternsAt(node)));
            Assert.Superset(done.Select(static order => order.Pattern).ToHashSet(), PatternsAt(world[0]));
        });

    private static SessionId Session(int number) => new(uint.MaxValue, (uint)number);

    private static bool Honours(AgreementNode node, int session) => node.Access.Now.Honours(node.Access.Now.Section.Key!, Session(session));

    private static HashSet<string> PatternsAt(AgreementNode node) =>
        [.. node.Access.Now.Section.Find("u")?.Selectors[0].Keys.Select(static key => key.Pattern) ?? []];

    private static Caller CallerAt(AgreementNode node, string name) =>
        new(
            new EndpointAccess([], node.Access, TimeProvider.System),
            Identity.OfSecret(node.Access.Now.Section.Find(name)!, Hash),
            default
        );

    private static void Part(AgreementWorld world, int node)
    {
        foreach (var other in Enumerable.Range(0, world.Nodes.Count).Where(other => other != node))
        {
            world.Cut(node, other);
        }
    }

    private static async Task<UserChangeReport> OrderAsync(AgreementWorld world, int node, params UserChange[] changes)
    {
        var report = await world[node].Parts.Cluster.ChangeUsersAsync(new UserOrder(changes));
        Assert.True(report.Done, report.Summary);
        return report;
    }
}
