using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Tests.Model.Voters;

namespace Toystore.Tests.Core.Logs;

/// <summary>Who leads, and how soon. A node's rank is its number, so n1 leads at first.</summary>
public sealed class ElectionTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void New_voters_elect_the_first_in_rank_at_once(int voters)
    {
        var world = new VoterWorld(voters);
        Assert.InRange(world.RunUntil("n1 leads", () => world[1].Leads), TimeSpan.Zero, 0.1 * Second);
        Assert.Equal(1, Elections(world));
    }

    [Fact]
    public void A_loss_that_the_host_has_found_is_written_at_once()
    {
        var electorate = new Electorate(1, VoterGroup.MajorityOf(new NodeId(1), new NodeId(2), new NodeId(3)));
        var judged = LogWrite.New with { Term = new Term(1, 5, 1), IsLost = true };
        var voter = new LogVoter(new NodeId(1), electorate, judged, new LogOptions(), new Random(1), default);

        Assert.True(voter.BeginWrite()?.IsLost);
    }

    [Fact]
    public void A_restarted_voter_asks_the_voters_of_a_new_generation_for_their_terms_too()
    {
        NodeId[] nodes = [new(1), new(2), new(3), new(4)];
        var first = new Electorate(1, VoterGroup.MajorityOf(nodes[0], nodes[1], nodes[2]));
        var voter = new LogVoter(nodes[0], first, LogWrite.New with { Term = new Term(1, 5, 1) }, new LogOptions(), new Random(1), default);
        voter.Effects.Clear();

        voter.Reconfigure(new Electorate(2, VoterGroup.MajorityOf(nodes[0], nodes[1], nodes[3])), default);

        Assert.Contains(voter.Effects, effect => effect is LogEffect.Send(var to, LogMessage.Poll) && to == nodes[3]);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_dead_leader_is_replaced_within_a_third_of_a_second(int voters)
    {
        var world = Settled(voters);
        world.Crash(world[1]);
        foreach (var node in world.Nodes[1..voters])
        {
            world.Step(node, voter => voter.NoteUnreachable(world[1].Id, world.Now));
        }

        Assert.InRange(UntilCommitOf(world, world[2]), TimeSpan.Zero, Second / 3);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_hung_leader_is_replaced_within_a_second_and_follows_when_it_wakes(int voters)
    {
        var world = Settled(voters);
        world[1].PausedUntil = world.Now + (5 * Second);
        Assert.InRange(UntilCommitOf(world, world[2]), Second / 2, Second);

        world.Run(10 * Second);
        Assert.Equal(world[2], world.Settle());
        Assert.Equal(2, Elections(world));
    }

    [Fact]
    public void A_voter_that_was_cut_off_returns_without_an_election()
    {
        var world = Settled(3);
        world.Isolate(world[3]);
        world.Run(10 * Second);
        world.Heal();

        Assert.Equal(world[1], world.Settle());
        Assert.Equal(1, Elections(world));
    }

    [Fact]
    public void A_voter_that_does_not_hear_the_leader_leaves_it_alone()
    {
        var world = Settled(3);
        world.CutOneWay(world[1], world[2]);
        world.Run(10 * Second);

        world.Commit(world[1]);
        Assert.Equal(1, Elections(world));
    }

    [Fact]
    public void A_leader_that_hears_nobody_steps_down_although_its_heartbeats_arrive()
    {
        var world = Settled(3);
        world.CutOneWay(world[2], world[1]);
        world.CutOneWay(world[3], world[1]);
        Assert.InRange(UntilCommitOf(world, world[2]), Second, 2 * Second);
    }

    [Fact]
    public void A_minority_raises_no_term()
    {
        var world = Settled(5);
        var term = world[1].Voter!.Term;
        world.Isolate(world[4], world[5]);
        world.Run(10 * Second);
        Assert.All(world.Nodes[..5], node => Assert.Equal(term, node.Voter!.Term));
    }

    [Fact]
    public void Slow_disks_elect_a_leader_once_and_keep_it()
    {
        var world = Settled(5);
        world.Nodes.ForEach(static node => node.WriteTimeMax = 4 * Second);
        world.Crash(world[1]);
        UntilCommitOf(world, world[2]);
        world.Commit(world[2]);
        Assert.Equal(2, Elections(world));
    }

    [Fact]
    public void A_leader_hands_over_to_a_voter_that_is_behind()
    {
        var world = Settled(3);
        world.Isolate(world[3]);
        world.Commit(world[1]);
        world.Heal();
        world.Step(world[1], voter => voter.HandOver(world[3].Id));

        Assert.InRange(UntilCommitOf(world, world[3]), TimeSpan.Zero, 0.1 * Second);
        Assert.Contains((world[1], new LogEffect.Deposed()), world.Events);
    }

    [Fact]
    public void Voters_that_all_restart_elect_a_leader_although_one_stays_down()
    {
        var world = Settled(3);
        world.Nodes[..3].ForEach(world.Crash);
        world.Nodes[1..3].ForEach(world.Start);
        Assert.InRange(UntilCommitOf(world, world[2]), TimeSpan.Zero, Second / 3);
    }

    [Fact]
    public void Two_voters_that_have_lost_their_logs_wait_for_the_third_and_take_its_log()
    {
        var world = Settled(3);
        world.Commit(world[1]);
        world.Settle();
        world.Nodes[..2].ForEach(world.Wipe);
        world.Crash(world[3]);
        world.Nodes[..2].ForEach(world.Start);
        world.Run(10 * Second);
        Assert.Null(world.Leader);

        world.Start(world[3]);
        Assert.Equal(world.Answered + 1, world.Settle().Applied);
    }

    [Fact]
    public void A_voter_that_restarts_before_it_has_caught_up_is_still_lost()
    {
        var world = Settled(3);
        world.Wipe(world[2]);
        world.Drops = static (_, _, message) => message is LogMessage.Append { Piece.Entries.Count: > 0 };
        world.Start(world[2]);
        world.Run(Second);
        Assert.Equal(world[1].Voter!.Term, world[2].Disk.Term);

        world.Crash(world[2]);
        world.Start(world[2]);
        Assert.Equal(DiskTrust.Lost, world[2].Voter!.Trust);
    }

    [Fact]
    public void A_change_of_voters_is_one_short_election_after_which_the_former_ones_are_not_needed()
    {
        var world = Settled(3);
        world.ChangeVoters([world[2], world[3], world[4]]);
        Assert.InRange(UntilCommitOf(world, world[2]), TimeSpan.Zero, Second / 3);
        world.Settle();

        Assert.Null(world[1].Voter);
        world.Crash(world[2]);
        world.RunUntil("another voter leads", () => world.Leader is not null);
        world.Commit(world.Leader!);
    }

    [Fact]
    public void More_voters_take_over_although_an_old_one_and_a_new_one_are_down()
    {
        var world = Settled(3);
        world.Crash(world[3]);
        world.Crash(world[5]);
        world.ChangeVoters(world.Nodes[..5]);
        world.RunUntil("the new generation commits", () => world.Electorate.Former.IsEmpty);
    }

    // n2 has taken the entries of n3 in memory only. After its restart it has those of its own, earlier term again.
    [Fact]
    public void A_candidate_copies_nothing_from_a_voter_that_has_restarted_with_another_log()
    {
        var world = Settled(3);
        HandOver(world, world[2]);
        world.Isolate(world[2]);
        Enumerable.Range(0, 10).ToList().ForEach(_ => world.Write(world[2]));
        world.RunUntil("n1 leads", () => world[1].Leads);
        world.Commit(world[1]);
        world.Run(Second);
        var earlier = world[2].Disk;
        world.Heal();
        world.Drops = (_, to, message) => to == world[3] && message is LogMessage.Append;
        world.Commit(world[1]);

        world.Drops = (from, _, message) => message is LogMessage.Fetched || (from == world[1] && message is LogMessage.Status);
        world.Step(world[1], voter => voter.HandOver(world[3].Id));
        world.Run(Second / 10);
        world.Crash(world[2]);
        world[2].Disk = earlier with { Term = world[3].Voter!.Term };
        world.Start(world[2]);
        world.Drops = static (_, _, _) => false;

        Assert.InRange(UntilCommitOf(world, world[3]), TimeSpan.Zero, Second / 2);
    }

    [Fact]
    public void A_candidate_whose_source_dies_takes_the_best_of_the_other_logs()
    {
        var world = Settled(3);
        world.Drops = static (_, _, message) => message is LogMessage.Append or LogMessage.Fetched;
        world.Write(world[1]);
        world.CutOneWay(world[3], world[2]);
        world.Step(world[1], voter => voter.HandOver(world[2].Id));
        world.Run(Second / 10);
        world.Crash(world[1]);
        world.Heal();
        world.Drops = static (_, _, _) => false;

        Assert.InRange(UntilCommitOf(world, world[2]), TimeSpan.Zero, Second / 2);
    }

    [Fact]
    public void A_candidate_that_hears_nobody_lets_another_stand()
    {
        var world = Settled(3);
        world.Step(world[1], voter => voter.HandOver(world[3].Id));
        world.CutOneWay(world[2], world[3]);
        world.CutOneWay(world[1], world[3]);
        world.Run(Second / 10);
        Assert.InRange(UntilCommitOf(world, world[1]), Second, 2 * Second);
    }

    [Fact]
    public void A_voter_with_a_failed_disk_leads_if_the_other_two_do_not_reach_each_other()
    {
        var world = Settled(3);
        world[2].IsDiskFailing = true;
        world.CutOneWay(world[1], world[3]);
        world.CutOneWay(world[3], world[1]);
        world.Crash(world[1]);
        world.Start(world[1]);
        UntilCommitOf(world, world[2]);
    }

    [Fact]
    public void A_forced_topology_takes_the_best_log_of_the_survivors()
    {
        var world = Settled(5);
        world.Isolate(world[4]);
        world.Commit(world[1]);
        world.Run(Second);
        world.Nodes[..3].ForEach(world.Crash);
        world.Heal();
        world.ChangeVoters([world[4], world[5]], survivors: VoterGroup.AllOf(world[4].Id, world[5].Id));

        Assert.Equal(world.Answered + 1, world.Settle().Applied);
    }

    [Fact]
    public void A_voter_whose_commits_the_next_leader_lacks_says_so_and_follows()
    {
        var world = Settled(3);
        world.MayLose = true;
        world[2].Snapshot = (world[2].Disk, 0);
        world.Isolate(world[3]);
        world.Commit(world[1]);
        world.Commit(world[1]);
        world.RollBack(world[2]);
        world.Heal();
        world.Isolate(world[1]);
        world.Start(world[2]);
        world.RunUntil("another voter commits", () => world.Leader is { Applied: 2 } leader && leader != world[1]);
        world.Heal();

        Assert.Equal(world.Settle().Applied, world[1].Applied);
        Assert.Contains((world[1], new LogEffect.Diverged()), world.Events);
    }

    private static VoterWorld Settled(int voters)
    {
        var world = new VoterWorld(voters);
        Assert.Equal(world[1], world.Settle());
        return world;
    }

    private static void HandOver(VoterWorld world, VoterNode successor)
    {
        world.Step(world.Leader!, voter => voter.HandOver(successor.Id));
        UntilCommitOf(world, successor);
    }

    private static int Elections(VoterWorld world) => world.Events.Count(static each => each.Event is LogEffect.Elected);

    private static TimeSpan UntilCommitOf(VoterWorld world, VoterNode node) =>
        world.RunUntil($"{node} commits", () => node.Leads && node.Voter!.Commit == node.Voter.ReadAll().End);
}
