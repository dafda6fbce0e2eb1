namespace Toystore.Tests.Model.Log.Records;

// The end of a run: all hints are delivered, the copies agree with the leader's memory, and a delete of everything leaves nothing.
internal sealed partial class RecordWorld
{
    private int _settledAt = int.MaxValue;

    private string? Settle()
    {
        Interval = 3;
        StreamPause = 2;
        EvictionPercent = 0;
        Network.Run(10);
        if (!Network.RunUntil(() => Array.TrueForAll(Members, static member => member.Copy.Hints.Count + member.Undelivered.Count == 0)))
        {
            return "hints stay";
        }

        _settledAt = Network.Now;
        if (!Network.RunUntil(() => ShowsTheCopies(Name.Text) && ShowsTheCopies(Name.X)))
        {
            return "the copies differ from each other or from the leader";
        }

        // Last-write-wins shows the version with the highest dot, so no answered write may have a higher one.
        var last = Members[0].Copy.Read(Name.Text).LastWrite;
        if (last is not null && Versions.ValueOf(last) is not null)
        {
            if (_operations.Find(write => write.Name == Name.Text && write.End < _settledAt && write.Time > last.Dot.Time) is { } later)
            {
                return $"an older write wins: {last.Dot} against {later}";
            }
        }

        EvictionPercent = 50;
        return Network.RunUntil(IsPurged) ? null : "tombstones stay";
    }

    private bool ShowsTheCopies(Name name) =>
        Complete(Verb.Read, name) is { } read
        && Owners.All(owner => Versions.Shown(name, Members[owner].Copy.Read) == read.Seen)
        && Owners.All(owner =>
            Versions.OfKey(name).All(each => Members[owner].Copy.Read(each).Digest == Members[0].Copy.Read(each).Digest)
        );

    // A field whose head was lost does not show, and only a put replaces it.
    private bool IsPurged()
    {
        foreach (var name in Versions.All.Where(name => Versions.HasValue(Members[0].Copy.Read(name))))
        {
            if (name > Name.Head && !Versions.HasValue(Members[0].Copy.Read(Name.Head)) && _puts < 127)
            {
                Complete(Verb.Put, name);
            }

            Complete(Verb.Remove, name == Name.Head ? Name.X : name);
        }

        return Owners.All(owner => Versions.All.All(name => Members[owner].Copy.Read(name).IsEmpty));
    }

    private Operation? Complete(Verb verb, Name name)
    {
        var operation = RunThroughLog(Network.Below(Network.Size), verb, name);
        while (operation.End is null && Network.Now - operation.Begin < 60)
        {
            Network.Run(2);
        }

        return operation.End is null ? null : operation;
    }
}
