namespace Toystore.Tests.Model;

/// <content>Reads, what they must see, and the steps of requests that are under way.</content>
internal sealed partial class World
{
    private const int RequestsMax = 24;

    private readonly List<Request> _requests = [];

    private void AddRequest(Request request)
    {
        _requests.Add(request);
        if (_requests.Count > RequestsMax)
        {
            _requests.RemoveAt(0);
        }
    }

    private void StepRequest()
    {
        if (_requests.Count == 0)
        {
            return;
        }

        var request = _requests[_chance.In(70) ? _requests.Count - 1 : _chance.Below(_requests.Count)];
        var member = request.Coordinator;
        if (request.IsDone || !IsServing(member) || member.Actor != request.Actor)
        {
            _requests.Remove(request);
        }
        else if (request.Write >= 0)
        {
            MoveOn(request);
        }
        else
        {
            do
            {
                AskOwner(member, request, OneOf(AnswerersOf(request) & ~request.Asked));
            } while (_requests.Contains(request) && _chance.In(75));
        }
    }

    private Request NewRead(Member reader, int key) => new(reader, key, DocumentOf(reader)) { Must = _ledgers[key].Strict };

    private void BeginRead(Member reader, int key)
    {
        if (!IsServing(reader))
        {
            return;
        }

        var read = NewRead(reader, key);
        AddRequest(read);

        // Where nothing moves, a read is all one step.
        var left = _run.HasMoves ? 0 : AnswerersOf(read);
        while (left != 0 && !read.IsDone)
        {
            var at = OneOf(left);
            left &= ~(1 << at);
            AskOwner(reader, read, at);
        }
    }

    private int AnswerersOf(Request read) => Is(Broken.StandInAbsenceIsAnAnswer) ? read.Document.Members : read.Placement.Readable;

    /// <summary>One more owner is asked. The read ends once R of the readable owners have answered.</summary>
    private void AskOwner(Member reader, Request read, int at)
    {
        if (at < 0 || !Reaches(reader.Index, at) || _members[at].Disk.IsInDoubt)
        {
            return;
        }

        var member = _members[at];
        var slot = SlotOf(read.Key);
        var placement = read.Placement;
        if (SinceOf(member, slot) < placement.Since && !Is(Broken.BehindAnswers))
        {
            Learn(member, read.Document.Number);
        }

        if (!IsServing(member) || (SinceOf(member, slot) > placement.Since && !Is(Broken.NoFence)))
        {
            _outcome.Overtaken++;
            Learn(reader, member.Disk.Epoch);
            read.Document = DocumentOf(reader);
            read.Asked = 0;
            read.Found = default;
            return;
        }

        var knows = Knows(member, slot) || (Is(Broken.StandInAbsenceIsAnAnswer) && !IsOwner(member, slot));
        if (!knows || (member.Disk.Incomplete[read.Key] && !Is(Broken.CorruptIsAbsent)))
        {
            return;
        }

        read.Asked |= member.Bit;
        read.Found = _ledgers[read.Key].Merge(read.Found, ViewOf(member, read.Key), true);
        if (Bits(read.Asked) >= _run.Quorums.Reads(placement.Readable))
        {
            EndRead(reader, read);
        }
    }

    /// <summary>What the owners hold together is judged, given to the client, and written back.</summary>
    private void EndRead(Member reader, Request read)
    {
        var key = read.Key;
        var placement = read.Placement;
        read.IsDone = true;
        _requests.Remove(read);
        _outcome.Reads++;
        _outcome.ReadsInMoves += placement.Stage > 0 ? 1 : 0;
        Note($"m{reader.Index} reads k{key} from {read.Asked:x}: {Text(key, read.Found)}, must see {read.Must:x}");
        Judge(key, read.Found.Live, read.Must, "a quorum read");
        _tokens[key].Add(Is(Broken.TokensWithoutFloor) ? read.Found with { Floor = 0 } : read.Found);
        foreach (var owner in Each(placement.Owners))
        {
            if (Reaches(reader.Index, owner) && read.Found.Live != 0 && (!_run.IsLean || _chance.In(10)))
            {
                Send(FrameOf(read, FrameKind.Copy, owner) with { Content = read.Found });
            }
        }
    }

    /// <summary>Nothing that was acknowledged is missing, and nothing is back that had been replaced.</summary>
    private void Judge(int key, ulong live, ulong acknowledged, string where)
    {
        var missing = _ledgers[key].Missing(acknowledged, live);
        Require(missing == 0, $"lost at {where}: key {key}, writes {missing:x} of {acknowledged:x}, live {live:x}");
        var returned = _ledgers[key].Returned(acknowledged, live);
        Require(returned == 0, $"back at {where}: key {key}, writes {returned:x}, live {live:x}");
    }
}
