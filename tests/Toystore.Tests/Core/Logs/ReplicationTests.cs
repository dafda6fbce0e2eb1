using Toystore.Core.Logs;
using Toystore.Tests.Model.Voters;
using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Tests.Core.Logs;

/// <summary>When an entry is committed, and what that costs. n1 leads at first.</summary>
public sealed class ReplicationTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void An_entry_costs_each_follower_two_messages_and_each_voter_one_sync(int voters)
    {
        var world = Settled(voters, new() { Heartbeat = Second / 2, Silence = 2 * Second });
        var messages = Record(world);
        var writes = world.Writes;
        world.Write(world[1]);
        world.Run(Second / 10);

        Assert.Equal(1, world.Answers);
        Assert.Equal(2 * (voters - 1), messages.Count);
        Assert.Equal(voters, world.Writes - writes);
    }

    [Fact]
    public void Entries_that_come_during_a_write_share_the_next_one()
    {
        var world = Settled(1);
        var writes = world.Writes;
        WriteMany(world, 100);
        world.Run(Second);

        Assert.Equal(100, world.Answers);
        Assert.Equal(2, world.Writes - writes);
    }

    [Fact]
    public void Reads_and_heartbeats_write_nothing()
    {
        var world = Settled(3);
        var writes = world.Writes;
        world.Read(world[1]);
        world.Run(10 * Second);

        Assert.Equal(1, world.Answers);
        Assert.Equal(writes, world.Writes);
    }

    [Fact]
    public void Two_followers_commit_without_the_disk_of_the_leader_which_catches_up_later()
    {
        var world = Settled(3);
        world[1].IsDiskFailing = true;
        world.Commit(world[1]);
        world.Commit(world[1]);

        world[1].IsDiskFailing = false;
        world.Run(Second);
        Assert.Equal(world[2].Disk.Piece.Entries, world[1].Disk.Piece.Entries);
    }

    [Fact]
    public void A_commit_waits_for_W_voters_and_a_read_only_for_a_majority()
    {
        var world = new VoterWorld(3, copies: 3);
        world.Settle();
        world.Isolate(world[3]);
        world.Read(world[1]);
        world.Write(world[1]);
        world.Run(5 * Second);
        Assert.Equal(1, world.Answers);

        world.Heal();
        world.Run(Second);
        Assert.Equal(2, world.Answers);
    }

    // Raft §5.4.2. The entry of the earlier term is at two of three voters, and could still be replaced.
    [Fact]
    public void An_entry_of_an_earlier_term_is_committed_only_with_one_of_this_term()
    {
        var world = Settled(3, new() { MessageBytesMax = 1 });
        world.Drops = static (_, _, message) => message is Append { Piece.Entries.Count: > 0 };
        world.Write(world[1]);
        world.Crash(world[3]);
        world.Run(Second / 10);
        world.Crash(world[1]);
        world.Drops = static (_, _, message) => message is Append { Piece: { Entries.Count: > 0, End: 3 } };
        world[2].Voter!.Rank = 100;
        world.Start(world[1]);
        world.RunUntil("n2 has the earlier entry", () => world[2].Disk.Piece.End == 2 && world.Leader is not null);
        world.Run(Second);
        Assert.InRange(world.Leader!.Voter!.Commit, 0, 1);

        world.Drops = static (_, _, _) => false;
        world.Run(Second);
        Assert.Equal(3, world.Leader!.Voter!.Commit);
    }

    [Fact]
    public void A_cut_reaches_all_disks_and_a_voter_that_was_away_goes_on_from_it()
    {
        var world = Settled(3);
        world.Isolate(world[3]);
        WriteMany(world, 10);
        world.Run(Second);
        world.Step(world[1], static voter => voter.Cut(8));
        world.Heal();
        world.Settle();
        world.Run(Second);

        Assert.All(world.Nodes[..3], static node => Assert.Equal((8, 3), (node.Disk.Piece.Cut.Index, node.Disk.Piece.Entries.Count)));
        var (skipper, skipped) = Assert.Single(world.Events, static each => each.Event is LogEffect.Skipped);
        Assert.Equal((world[3], 8), (skipper, ((LogEffect.Skipped)skipped).Through.Index));
    }

    [Fact]
    public void A_silent_follower_is_sent_no_more_than_a_window()
    {
        var world = Settled(3, new() { MessageBytesMax = 1, WindowBytesMax = 400 });
        world[3].PausedUntil = world.Now + (5 * Second);
        var messages = Record(world);
        WriteMany(world, 100);
        world.Run(4 * Second);

        Assert.Equal(100, world.Answers);
        Assert.Equal(10, EntriesTo(world[3], messages));
    }

    [Fact]
    public void One_lost_message_has_the_later_entries_sent_again_only_once()
    {
        var world = Settled(3);
        world.CutOneWay(world[1], world[3]);
        world.Write(world[1]);
        world.Heal();
        var messages = Record(world);
        WriteMany(world, 50);
        world.Settle();

        Assert.Equal(50 + 51, EntriesTo(world[3], messages));
    }

    [Fact]
    public void A_voter_follows_no_leader_of_a_generation_that_its_topology_lacks()
    {
        var world = Settled(3);
        var messages = Record(world);
        var later = new Term(Generation: 2, 1, 1);
        var piece = world[2].Voter!.ReadAll();
        world.Step(world[2], voter => voter.Receive(world[4].Id, new Append(later, piece, 1, 0, 0), world.Now));
        world.Run(5 * Second);

        Assert.DoesNotContain(messages, sent => sent.To == world[4]);
        Assert.Null(world.Leader);
    }

    private static VoterWorld Settled(int voters, LogOptions? options = null)
    {
        var world = new VoterWorld(voters, options: options);
        Assert.Equal(world[1], world.Settle());
        world.Run(Second / 50);
        return world;
    }

    private static void WriteMany(VoterWorld world, int count)
    {
        for (var i = 0; i < count; i++)
        {
            world.Write(world[1]);
        }
    }

    private static List<(VoterNode To, LogMessage Message)> Record(VoterWorld world)
    {
        List<(VoterNode, LogMessage)> messages = [];
        world.Drops = (_, to, message) =>
        {
            messages.Add((to, message));
            return false;
        };
        return messages;
    }

    private static int EntriesTo(VoterNode node, List<(VoterNode To, LogMessage Message)> messages) =>
        messages.Where(sent => sent.To == node).Sum(static sent => (sent.Message as Append)?.Piece.Entries.Count ?? 0);
}
