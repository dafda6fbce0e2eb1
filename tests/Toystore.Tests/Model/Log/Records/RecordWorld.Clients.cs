using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

// The three ways of a request: through the log, to a quorum and the log, and by merging without the log.
internal sealed partial class RecordWorld
{
    private const int PutsMax = 120;

    private readonly List<Operation> _operations = [];
    private ulong _puts;
    private int _breakOffPercent;

    private void StartClients()
    {
        var names = Network.OneOf<Name[]>([Name.Text], [Name.X, Name.Y], [Name.Text, Name.X, Name.Y]);
        _breakOffPercent = Network.OneOf(0, 20, 90);
        var quorumPercent = Network.OneOf(0, 50);
        var mergePercent = Network.OneOf(0, 10, 50);
        Network.Every(Network.OneOf(6, 40), () => Look(Network.OneOf(names)));
        Network.Every(Network.OneOf(5, 12, 30), () =>
        {
            var node = Network.Below(Network.Size);
            var name = Network.OneOf(names);
            var verb = Network.OneOf(Verb.Read, Verb.Put, Verb.Put, Verb.Remove, Verb.Remove);
            if (Network.IsCalm || !Network.IsUp(node) || _puts == PutsMax)
            {
                return;
            }

            if (verb != Verb.Read && Network.In(_log.ReachesMajority(node) ? mergePercent : 70))
            {
                Network.Start(Merge(node, verb, name));
            }
            else if (name == Name.Text && Network.In(quorumPercent))
            {
                Network.Start(ReadAndWriteAtQuorums(node, verb));
            }
            else
            {
                RunThroughLog(node, verb, name);
            }
        });
    }

    private void Look(Name name)
    {
        if (!Network.IsCalm)
        {
            RunThroughLog(Network.Below(Network.Size), Verb.Read, name);
        }
    }

    private Operation Begin(Way way, Verb verb, Name name)
    {
        if (verb == Verb.Put)
        {
            _puts++;
        }

        _operations.Add(new Operation(way, verb, name, verb == Verb.Put ? _puts : 0, Network.Now));
        return _operations[^1];
    }

    private void Finish(Operation operation)
    {
        operation.End = Network.Now;
        Network.Say?.Invoke($"answered: {operation}");
    }

    private Operation RunThroughLog(int node, Verb verb, Name name)
    {
        var operation = Begin(Way.Log, verb, name);
        AskLeader<Container>(node, (leader, reply) => Network.Start(leader.Run(operation, reply)), _ => Finish(operation));
        return operation;
    }

    // A strict read of the string, and for a write then a strict request with that read's context.
    private IEnumerable<int> ReadAndWriteAtQuorums(int node, Verb verb)
    {
        var read = Begin(Way.Quorum, Verb.Read, Name.Text);
        var stamp = Members[node].Stamp;
        var logged = Broken == BrokenRecord.ReadSkipsLog ? Container.Empty : null;
        var question = new Operation(Way.Log, Verb.Read, Name.Text, 0, Network.Now);
        AskLeader<Container>(node, (leader, reply) => Network.Start(leader.Run(question, reply)), container => logged ??= container);

        var record = Container.Empty;
        foreach (var owner in Network.Shuffled(Owners)[..2])
        {
            yield return 1 + Network.Below(3);
            if (!Network.Reaches(node, owner) || Members[owner].RefillsFrom.Count > 0)
            {
                yield break;
            }

            record = record.Merge(Members[owner].Copy.Read(Name.Text));
        }

        while (logged is null && Network.Now - read.Begin < 60)
        {
            yield return 2;
        }

        if (logged is null)
        {
            yield break;
        }

        record = record.Merge(logged);
        if (record.Digest == logged.Digest || Broken is BrokenRecord.ReadDoesNotGive or BrokenRecord.ReadSkipsLog)
        {
            Answer();
        }
        else
        {
            GiveToLog(node, Name.Text, record, stamp, Answer);
        }

        void Answer()
        {
            read.Seen = Versions.SetOf(record);
            Finish(read);
            if (verb != Verb.Read)
            {
                if (!Network.IsCalm && Network.In(10))
                {
                    _log.ElectAnybody();
                }

                Network.After(1 + Network.Below(30), () => Network.Start(WriteAtQuorum(node, verb, record)));
            }
        }
    }

    private IEnumerable<int> WriteAtQuorum(int node, Verb verb, Container read)
    {
        if (Network.IsCalm || _puts == PutsMax)
        {
            yield break;
        }

        var write = Begin(Way.Quorum, verb, Name.Text);
        var stamp = Members[node].Stamp;
        var container = Versions.Replace(read, Mint(node, write, Versions.Highest(read)));
        write.Replaced = Versions.SetOf(read);
        foreach (var owner in Network.Shuffled(Owners)[..2])
        {
            yield return 1 + Network.Below(3);
            if (!Write(node, owner, write, [(Name.Text, container)]))
            {
                yield break;
            }
        }

        if (Broken == BrokenRecord.WriteSkipsLog)
        {
            Finish(write);
        }
        else
        {
            GiveToLog(node, Name.Text, container, stamp, () => Finish(write));
        }
    }

    // The fallback reads one owner, if it reaches any, and writes to two nodes.
    private IEnumerable<int> Merge(int node, Verb verb, Name name)
    {
        var targets = Network
            .Shuffled(Enumerable.Range(0, Network.Size).Where(other => Network.Reaches(node, other)))
            .OrderByDescending(Owners.Contains)
            .Take(2)
            .ToList();
        var copy = Members[targets[0]].Copy;
        if (targets.Count < 2 || (verb == Verb.Remove && (Versions.Shown(name, copy.Read) & Versions.SetOf(copy.Read(name))) == 0))
        {
            yield break;
        }

        var write = Begin(targets.TrueForAll(Owners.Contains) ? Way.MergeAtOwners : Way.MergeAtStandIns, verb, name);
        var version = Mint(node, write, Versions.All.Max(each => Versions.Highest(copy.Read(each))));
        write.Replaced = Versions.SetOf(copy.Read(name));
        List<(Name, Container)> records = [(name, Versions.Replace(copy.Read(name), version))];
        if (name != Name.Text)
        {
            records.Add((Name.Head, Versions.Replace(copy.Read(Name.Head), Versions.Of(version.Dot, version.Dot.Time.Value))));
        }

        foreach (var target in targets)
        {
            yield return 1 + Network.Below(3);
            if (!Write(node, target, write, records) || Network.In(_breakOffPercent))
            {
                yield break;
            }
        }

        Finish(write);
    }

    // Each write has an actor of its own, so that it covers only what it has read.
    private Sibling Mint(int node, Operation write, ulong above)
    {
        write.Time = Members[node].Mint(Math.Max(above, Members[node].Mark));
        var actor = new ActorId(new NodeId(1), (ulong)_operations.Count);
        return Versions.Of(new Dot(actor, write.Time), write.Verb == Verb.Put ? write.Value : null);
    }

    private bool Write(int node, int target, Operation write, List<(Name Name, Container Container)> records)
    {
        var member = Members[target];
        if (!Network.Reaches(node, target) || write.Time.Value <= member.Mark)
        {
            return false;
        }

        Network.Say?.Invoke($"n{target} takes {write}");
        foreach (var (name, container) in records)
        {
            if (Owners.Contains(target))
            {
                member.Copy.Take(name, container, leavesHints: Broken != BrokenRecord.NoHints);
            }
            else
            {
                member.Undelivered.AddRange(Owners.Select(owner => (owner, name, container)));
            }
        }

        member.Sync();
        return true;
    }

    // `stamp`: the one that the node had before the container was read from a store, or accepted by one.
    private void GiveToLog(int node, Name name, Container container, Stamp stamp, Action logged) =>
        AskLeader<Stamp>(
            node,
            (leader, reply) => leader.Sync(name, container, stamp, reply),
            present =>
            {
                Members[node].Stamp = present;
                if (present == stamp)
                {
                    logged();
                }
            }
        );
}
