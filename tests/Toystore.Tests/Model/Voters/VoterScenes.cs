using Toystore.Core.Logs;
using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Tests.Model.Voters;

/// <summary>For each rule, the shortest schedule that needs it. In each, n1 leads at first.</summary>
internal static class VoterScenes
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(3);

    /// <summary>Plays the scene of a rule, with that rule on or off.</summary>
    /// <exception cref="VoterFailure">A promise was broken.</exception>
    public static void Play(VoterRule rule, bool isOn)
    {
        var options = new LogOptions { MessageBytesMax = 1, WindowBytesMax = 1 };
        var world = new VoterWorld(rule == VoterRule.CandidateAsksAgain ? 5 : 3, off: isOn ? VoterRule.None : rule, options: options);
        Assert.Equal(world[1], world.Settle());
        SceneOf(rule)(world);

        world.Heal();
        world.Drops = static (_, _, _) => false;
        world.Nodes.FindAll(static node => !node.IsUp).ForEach(world.Start);
        world.Commit(world.Settle());
        world.Settle();
    }

    private static Action<VoterWorld> SceneOf(VoterRule rule) =>
        rule switch
        {
            VoterRule.PromiseIsSynced => PromiseIsForgottenInACrash,
            VoterRule.BestLogIsTaken => VoterWithAShortLogStands,
            VoterRule.CandidateAsksAgain => DiskIsLostInTheMiddleOfAnElection,
            VoterRule.EntryIsSynced => FollowerCrashesAfterItsAcknowledgement,
            VoterRule.ReadIsConfirmed => ReplacedLeaderReads,
            VoterRule.StarterAsksForTerms => RolledBackVoterMeetsTheReplacedLeader,
            VoterRule.RestartedIsDoubted => RolledBackVoterAnswersFirst,
            VoterRule.LostDoesNotCount => WipedVoterMeetsOneThatIsBehind,
            VoterRule.VerifiedAfterCatchingUp => LeaderIsLostWhileAWipedVoterCatchesUp,
            VoterRule.FormerVotersPromise => AllVotersAreReplaced,
            _ => throw new ArgumentOutOfRangeException(nameof(rule)),
        };

    private static void PromiseIsForgottenInACrash(VoterWorld world)
    {
        world[3].IsDiskFailing = true;
        world.Drops = (from, to, message) => (from == world[2] && message is Append) || (from != world[1] && to == world[1]);
        HandOver(world, world[2]);
        world.Crash(world[3]);
        world[3].Disk = world[3].Disk with { Term = world[1].Voter!.Term };
        world[3].IsDiskFailing = false;
        world.Drops = static (_, _, _) => false;
        world.Isolate(world[2]);
        world.Start(world[3]);
        world.Step(world[3], voter => voter.NoteUnreachable(world[2].Id, world.Now));
        world.Commit(world[1]);
        world.Heal();
        world.Crash(world[1]);
        world.Run(Long);
    }

    private static void VoterWithAShortLogStands(VoterWorld world)
    {
        CommitWithout(world, world[2]);
        world.Crash(world[1]);
        world.Heal();
        world.Run(Long);
    }

    // n2 has the promise of n3, whose next process hears of it from nobody, and helps n1 to commit. Then n4 completes the quorum of n2.
    private static void DiskIsLostInTheMiddleOfAnElection(VoterWorld world)
    {
        var candidate = world[2];
        ReachOnly(world[3]);
        HandOver(world, candidate);
        ReachOnly(null);
        world.Wipe(world[3]);
        world.Start(world[3]);
        world.Step(world[3], voter => voter.NoteUnreachable(candidate.Id, world.Now));
        world.Run(Moment);
        world.CutOneWay(world[1], world[4]);
        world.Commit(world[1]);
        ReachOnly(world[4]);
        world.Run(TimeSpan.FromMilliseconds(300));
        world.Crash(world[1]);
        world.Drops = static (_, _, _) => false;
        world.Run(Long);

        void ReachOnly(VoterNode? voter) => world.Drops = (from, to, _) => from == candidate && to != voter;
    }

    private static void FollowerCrashesAfterItsAcknowledgement(VoterWorld world)
    {
        CommitWithout(world, world[3]);
        world.Crash(world[2]);
        world.Crash(world[1]);
        world.Heal();
        world.Start(world[2]);
        world.Run(Long);
    }

    private static void ReplacedLeaderReads(VoterWorld world)
    {
        ReplaceUnnoticed(world, world[2]);
        world.Read(world[1]);
        world.Run(Moment);
    }

    private static void RolledBackVoterMeetsTheReplacedLeader(VoterWorld world)
    {
        TakeSnapshot(world[2]);
        ReplaceUnnoticed(world, world[3]);
        world.RollBack(world[2]);
        world.Drops = (from, to, message) => from == world[3] && (to == world[1] || message is Append);
        world.Start(world[2]);
        world.Run(Moment);
        if (world[1].Leads)
        {
            world.Write(world[1]);
        }

        world.Run(TimeSpan.FromMilliseconds(300));
    }

    private static void RolledBackVoterAnswersFirst(VoterWorld world)
    {
        TakeSnapshot(world[2]);
        CommitWithout(world, world[3]);
        world.Run(Long);
        world.RollBack(world[2]);
        world.Crash(world[1]);
        world.Heal();
        world[1].PausedUntil = world.Now + TimeSpan.FromMilliseconds(500);
        world.Start(world[1]);
        world.Start(world[2]);
        world.Run(Long);
    }

    private static void WipedVoterMeetsOneThatIsBehind(VoterWorld world)
    {
        CommitWithout(world, world[3]);
        world.Wipe(world[2]);
        world.Crash(world[1]);
        world.Heal();
        world.Start(world[2]);
        world.Run(Long);
    }

    private static void LeaderIsLostWhileAWipedVoterCatchesUp(VoterWorld world)
    {
        world.Commit(world[1]);
        world.Settle();
        world.Drops = (_, to, message) => to == world[3] && message is Append { Piece.Entries.Count: > 0 };
        world.Commit(world[1]);
        var last = world.Answered;
        world.Wipe(world[2]);
        world.Drops = (_, _, message) => message is Append { Piece: { Entries.Count: > 0 } piece } && piece.End == last;
        world.Start(world[2]);
        world.Run(Long);
        world.Crash(world[1]);
        world.Drops = static (_, _, _) => false;
        world.Run(Long);
    }

    private static void AllVotersAreReplaced(VoterWorld world)
    {
        world.Commit(world[1]);
        world.ChangeVoters([world[4], world[5], world[6]]);
    }

    private static void CommitWithout(VoterWorld world, VoterNode absent)
    {
        world.Isolate(absent);
        world.Commit(world[1]);
    }

    // A successor commits a write, and n1 hears nothing of it.
    private static void ReplaceUnnoticed(VoterWorld world, VoterNode successor)
    {
        world.Drops = (_, to, _) => to == world[1];
        HandOver(world, successor);
        world.Commit(successor);
    }

    private static void HandOver(VoterWorld world, VoterNode successor)
    {
        world.Step(world[1], voter => voter.HandOver(successor.Id));
        world.Run(Moment);
    }

    private static void TakeSnapshot(VoterNode node) => node.Snapshot = (node.Disk, node.Topology);
}
