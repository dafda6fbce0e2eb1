namespace Toystore.Core.Placement;

/// <summary>
/// The members of the next topology while it is made. Each change applies to the result of those before it. If one is impossible, the
/// reason is recorded, and the others still apply.
/// </summary>
internal sealed partial class MemberEdit
{
    private readonly Topology _last;
    private readonly SortedDictionary<NodeId, (Member Member, ulong Since)> _members = [];
    private readonly Dictionary<NodeId, FormerMember> _former = [];
    private readonly ulong _number;
    private readonly MemberExit _exit;

    /// <param name="last">The last topology.</param>
    /// <param name="exit">The exit that is recorded for removed members.</param>
    public MemberEdit(Topology last, MemberExit exit)
    {
        _last = last;
        _number = last.Epoch.Number + 1;
        _exit = exit;
        Policies = last.Policies;
        Regions = last.Regions;
        foreach (var member in last.Members)
        {
            _members.Add(member.Id, (member, last.SinceOf(member.Id)));
        }

        foreach (var former in last.Former)
        {
            _former.Add(former.Id, former);
        }
    }

    public ConflictPolicies Policies { get; private set; }

    /// <summary>The reasons against the changes, in sentences.</summary>
    public List<string> Reasons { get; } = [];

    /// <summary>True if a change had an effect.</summary>
    public bool IsTouched { get; private set; }

    /// <summary>True if a change affects which members own which slots.</summary>
    public bool MovesSlots { get; private set; }

    /// <summary>True if the slots are to be laid out in few owner sets.</summary>
    public bool LaysOut { get; private set; }

    /// <summary>The members that were removed.</summary>
    public HashSet<NodeId> Removed { get; } = [];

    /// <summary>The leaving members that stay after all.</summary>
    public HashSet<NodeId> Stayed { get; } = [];

    /// <summary>The successor of each member that is replaced.</summary>
    public Dictionary<NodeId, NodeId> Successors { get; } = [];

    public Member[] Members => [.. _members.Values.Select(pair => pair.Member)];

    public ulong[] Since => [.. _members.Values.Select(pair => pair.Since)];

    /// <summary>All former members; <see cref="Remembered"/> selects those to keep.</summary>
    public IEnumerable<FormerMember> Former => _former.Values;

    public bool IsPresent(NodeId id) => _members.TryGetValue(id, out var found) && found.Member.Phase == MemberPhase.Present;

    /// <summary>Returns the last <see cref="Topology.FormerMax"/> former members, and those that owners still include, in order.</summary>
    public static FormerMember[] Remembered(IEnumerable<FormerMember> former, HashSet<NodeId> named)
    {
        FormerMember[] all = [.. former.OrderBy(one => one.Gone).ThenBy(one => one.Id)];
        return [.. all.Where((one, i) => i >= all.Length - Topology.FormerMax || named.Contains(one.Id))];
    }

    public void Apply(TopologyChange change)
    {
        switch (change)
        {
            case TopologyChange.Join(var member):
                Join(member);
                break;
            case TopologyChange.Leave(var node):
                Leave(node);
                break;
            case TopologyChange.Stay(var node):
                Stay(node);
                break;
            case TopologyChange.Remove(var node):
                Remove(node);
                break;
            case TopologyChange.Replace(var old, var @new, var isLost):
                Replace(old, @new, isLost);
                break;
            case TopologyChange.Reweigh(var node, var weight):
                Put(node, member => member with { Weight = weight }, movesSlots: true);
                break;
            case TopologyChange.Rezone(var node, var zone):
                Put(node, member => member with { Zone = zone }, movesSlots: true);
                break;
            case TopologyChange.Readdress(var node, var peer, var http, var redis):
                Put(node, member => member with { PeerEndpoint = peer, HttpEndpoint = http, RedisEndpoint = redis }, movesSlots: false);
                break;
            case TopologyChange.Relayout:
                LaysOut = true;
                break;
            case TopologyChange.SetPolicies(var rules):
                SetPolicies(rules);
                break;
            case TopologyChange.AddRegion(var name, var isWitness):
                AddRegion(new Region(name, isWitness));
                break;
            case TopologyChange.RemoveRegion(var name, var isLost):
                RemoveRegion(name, isLost);
                break;
            case TopologyChange.SetVoters(var voting):
                SetVoters(voting);
                break;
            case TopologyChange.SetLocal(var prefix, var isLocal):
                SetLocal(prefix, isLocal);
                break;
            default:
                throw new InvariantException($"an unknown change: {change}");
        }
    }

    private bool Join(Member member)
    {
        if (_members.TryGetValue(member.Id, out var found))
        {
            if (found.Member.PeerEndpoint != member.PeerEndpoint)
            {
                Reasons.Add($"{member.Id} is already a member, at {found.Member.PeerEndpoint}. A joining node needs its own id.");
            }

            return false;
        }

        if (_former.TryGetValue(member.Id, out var former))
        {
            Reasons.Add($"{Described(former)}, and ids are never reused. It can join as a new node, with an empty data directory.");
            return false;
        }

        _members.Add(member.Id, (member with { Phase = MemberPhase.Present }, _number));
        IsTouched = true;
        MovesSlots = true;
        return true;
    }

    private void Leave(NodeId node)
    {
        if (!_former.ContainsKey(node))
        {
            SetPhase(node, MemberPhase.Leaving);
        }
    }

    private void Stay(NodeId node)
    {
        if (SetPhase(node, MemberPhase.Present))
        {
            Stayed.Add(node);
        }
    }

    private void Remove(NodeId node)
    {
        if (_former.ContainsKey(node) || !IsMember(node))
        {
            return;
        }

        _former.Add(node, new FormerMember(node, _number, _exit) { Region = _members[node].Member.Region });
        _members.Remove(node);
        Removed.Add(node);
        IsTouched = true;
        MovesSlots = true;
    }

    private void Replace(NodeId old, Member successor, bool isLost)
    {
        var isThere = _members.ContainsKey(old);
        if (!isThere && !(_former.ContainsKey(old) && _members.ContainsKey(successor.Id)))
        {
            IsMember(old);
            return;
        }

        if (Successors.TryGetValue(old, out var other) && other != successor.Id)
        {
            Reasons.Add($"{old} cannot be replaced by both {other} and {successor.Id}.");
            return;
        }

        if (isThere && _members[old].Member.Region is { } region && region != successor.Region)
        {
            Reasons.Add($"{successor.Id} can replace {old} only in the same region. Start it with --region {region}.");
            return;
        }

        if (Join(successor))
        {
            Successors.Add(old, successor.Id);
        }

        if (isThere && _members.ContainsKey(successor.Id) && isLost)
        {
            Remove(old);
        }
        else if (isThere && _members.ContainsKey(successor.Id))
        {
            Leave(old);
        }
    }

    private bool SetPhase(NodeId node, MemberPhase phase)
    {
        if (!IsMember(node) || _members[node].Member.Phase == phase)
        {
            return false;
        }

        _members[node] = (_members[node].Member with { Phase = phase }, _number);
        IsTouched = true;
        MovesSlots = true;
        return true;
    }

    private void Put(NodeId node, Func<Member, Member> change, bool movesSlots)
    {
        if (!IsMember(node))
        {
            return;
        }

        var (member, since) = _members[node];
        if (change(member) is { } changed && changed != member)
        {
            _members[node] = (changed, since);
            IsTouched = true;
            MovesSlots = MovesSlots || movesSlots;
        }
    }

    private void SetPolicies(IReadOnlyList<PolicyRule> rules)
    {
        var policies = new ConflictPolicies(rules);
        if (!policies.Rules.SequenceEqual(Policies.Rules))
        {
            Policies = policies;
            IsTouched = true;
        }
    }

    private bool IsMember(NodeId node)
    {
        if (_members.ContainsKey(node))
        {
            return true;
        }

        Reasons.Add(
            _former.TryGetValue(node, out var former) ? $"{Described(former)}." : $"{node} is not a member; the members are {Names()}."
        );
        return false;
    }

    private string Names()
    {
        const int Shown = 20;
        var names = string.Join(' ', _members.Keys.Take(Shown));
        return _members.Count > Shown ? FormattableString.Invariant($"{names} and {_members.Count - Shown} more") : names;
    }

    private static string Described(FormerMember former) =>
        FormattableString.Invariant(
            $"{former.Id} {(former.Exit == MemberExit.Left ? "left" : "was removed from")} the cluster in topology {former.Gone}"
        );
}
