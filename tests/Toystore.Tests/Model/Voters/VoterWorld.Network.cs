using Toystore.Core.Logs;
using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Tests.Model.Voters;

/// <content>Messages, and the lies that switch a rule off.</content>
internal sealed partial class VoterWorld
{
    private readonly HashSet<(VoterNode From, VoterNode To)> _cut = [];
    private readonly Dictionary<(VoterNode Voter, Term Term), Status> _promises = [];
    private readonly Dictionary<LogVoter, ulong> _firstSurveys = [];
    private readonly Dictionary<VoterNode, ulong> _lives = [];

    /// <summary>The share of the messages that are lost, repeated, or late by up to two seconds: a third each.</summary>
    public double Noise { get; set; }

    /// <summary>Sees every message, and says which are lost.</summary>
    public Func<VoterNode, VoterNode, LogMessage, bool> Drops { get; set; } = static (_, _, _) => false;

    public void CutOneWay(VoterNode from, VoterNode to) => _cut.Add((from, to));

    /// <summary>Cuts some nodes off from all others.</summary>
    public void Isolate(params IReadOnlyList<VoterNode> side)
    {
        foreach (var (inside, outside) in side.SelectMany(_ => Nodes.Except(side), static (inside, outside) => (inside, outside)))
        {
            CutOneWay(inside, outside);
            CutOneWay(outside, inside);
        }
    }

    public void Heal() => _cut.Clear();

    private void Transmit(VoterNode from, VoterNode to, LogMessage message)
    {
        if (_off == VoterRule.CandidateAsksAgain && message is Prepare prepare && _promises.TryGetValue((to, prepare.Term), out var first))
        {
            Deliver(to, from, first with { Survey = prepare.Survey }, TimeSpan.Zero);
            return;
        }

        if (_cut.Contains((from, to)) || Drops(from, to, message))
        {
            return;
        }

        var mishap = Random.NextDouble() < Noise ? Random.Next(3) : -1;
        if (mishap is not (0 or 1))
        {
            Deliver(from, to, Distort(from, to, message), TimeSpan.FromMilliseconds(0.2) + UpTo(TimeSpan.FromMilliseconds(3)));
        }

        if (mishap is 1 or 2)
        {
            Deliver(from, to, Distort(from, to, message), UpTo(TimeSpan.FromSeconds(2)));
        }
    }

    // A message that is under way reaches whichever process runs when it arrives.
    private void Deliver(VoterNode from, VoterNode to, LogMessage message, TimeSpan delay) => After(delay, () =>
        {
            if (!to.IsUp)
            {
                Later(from, TimeSpan.Zero, voter =>
                {
                    if (!to.IsUp)
                    {
                        voter.NoteUnreachable(to.Id, Now);
                    }
                });
                return;
            }

            Later(to, TimeSpan.Zero, voter =>
            {
                Say(to, Trace is null ? "" : $"from {from}: {message}");
                voter.Receive(from.Id, message, Now);
            });
        });

    private LogMessage Distort(VoterNode from, VoterNode to, LogMessage message)
    {
        switch (message)
        {
            case Poll poll:
                _firstSurveys.TryAdd(from.Voter!, poll.Survey);
                break;
            case Status { IsTermSynced: true } status:
                _promises.TryAdd((from, status.Term), status);
                break;
            case Acknowledged acknowledged:
                _lives[from] = acknowledged.Life;
                break;
        }

        return (_off, message) switch
        {
            (VoterRule.PromiseIsSynced, Status status) => status with { IsTermSynced = true },
            (VoterRule.BestLogIsTaken, Status status) => status with { Last = default },
            (VoterRule.StarterAsksForTerms, Status status) when _firstSurveys.ContainsValue(status.Survey) => status with
            {
                Term = default,
            },
            (VoterRule.RestartedIsDoubted, Status { Trust: DiskTrust.Restarted } status) => status with { Trust = DiskTrust.Verified },
            (VoterRule.VerifiedAfterCatchingUp, Append append) => append with { Verified = _lives.GetValueOrDefault(to) },
            _ => message,
        };
    }
}
