using Toystore.Core.Placement;

namespace Toystore.Core.Agreement;

/// <summary>
/// The answer of an acceptor, and the state that must be on its disk, synced, before the answer is sent; null if nothing changed.
/// </summary>
internal readonly record struct AcceptorAnswer(RegisterReply Reply, AcceptorState? Next);

/// <summary>
/// The acceptor's side of the register: answers requests from the state on its disk. Holds no state itself. The caller handles one request
/// at a time: call <c>Handle</c>, write the next state, sync, then answer.
/// </summary>
/// <param name="self">The id of this node.</param>
/// <param name="seeds">The seeds with which this node founds a cluster; null if it founds none, because it joins one or because its disk
/// may not be its first.</param>
internal sealed class Acceptor(NodeId self, SeedList? seeds)
{
    /// <summary>Returns the answer to a request, and the state to write before sending it.</summary>
    public AcceptorAnswer Handle(AcceptorState state, RegisterRequest request) =>
        request switch
        {
            RegisterRequest.Prepare prepare => Objection(state, prepare.Instance, prepare.To, isFirstPhase: true) is { } no
                ? Only(no)
                : Promise(state, prepare),
            RegisterRequest.Accept accept => Objection(state, accept.Instance, accept.To, isFirstPhase: false) is { } no
                ? Only(no)
                : Accept(state, accept),
            RegisterRequest.Learn(var decree) => Learn(state, decree),
            RegisterRequest.Ask => Only(new RegisterReply.Known(NameOf(state), state.Newest)),
            RegisterRequest.Force(var decree) => Force(state, decree),
            _ => throw new InvariantException($"an unknown request: {request}"),
        };

    /// <summary>Returns the name of this acceptor: this node, with the disk that holds <paramref name="state"/>.</summary>
    public AcceptorName NameOf(AcceptorState state) => new(self, state.Disk);

    /// <summary>
    /// Returns the reply that turns the request down if this acceptor has no part in the instance, or is not the one asked; null if it may
    /// answer.
    /// </summary>
    private RegisterReply? Objection(AcceptorState state, Instance instance, AcceptorName to, bool isFirstPhase)
    {
        var name = NameOf(state);
        if (instance.IsFounding)
        {
            if (
                seeds is null
                || instance.Fingerprint != seeds.Fingerprint
                || !seeds.Contains(self)
                || (state.Vote is { } vote && state.Newest is null && vote.Decree.Previous != seeds.Fingerprint)
            )
            {
                return Refuse(state, instance, Refusal.OtherSeeds);
            }

            if (state.Newest is { } founded)
            {
                return new RegisterReply.Overtaken(name, founded);
            }
        }
        else
        {
            if (state.Newest is not { } newest)
            {
                return new RegisterReply.Behind(name, instance);
            }

            if (newest.Epoch.Lineage != instance.After.Lineage)
            {
                return Refuse(state, instance, Refusal.OtherLineage);
            }

            if (newest.Epoch.Number != instance.After.Number)
            {
                return newest.Epoch.Number > instance.After.Number
                    ? new RegisterReply.Overtaken(name, newest)
                    : new RegisterReply.Behind(name, instance);
            }

            if (newest.Fingerprint != instance.Fingerprint || !newest.Names(name))
            {
                return Refuse(state, instance, newest.Fingerprint != instance.Fingerprint ? Refusal.Conflict : Refusal.NotNamed);
            }
        }

        // A request for a first promise names a seed without a disk, since disks are not known yet. Its vote must be on the disk with the
        // promise.
        return to == name || (to == new AcceptorName(self, default) && instance.IsFounding && isFirstPhase)
            ? null
            : Refuse(state, instance, Refusal.OtherDisk);
    }

    private AcceptorAnswer Promise(AcceptorState state, RegisterRequest.Prepare prepare)
    {
        var order = prepare.Ballot.CompareTo(state.Promised);
        return order < 0
            ? Only(new RegisterReply.Beaten(NameOf(state), prepare.Instance, prepare.Ballot, state.Promised))
            : new AcceptorAnswer(
                new RegisterReply.Promised(NameOf(state), prepare.Instance, prepare.Ballot, state.Vote),
                order == 0 ? null : state with { Promised = prepare.Ballot }
            );
    }

    private AcceptorAnswer Accept(AcceptorState state, RegisterRequest.Accept accept)
    {
        if (!accept.Instance.Admits(accept.Decree))
        {
            return Only(Refuse(state, accept.Instance, Refusal.Conflict));
        }

        var order = accept.Ballot.CompareTo(state.Promised);
        if (order != 0)
        {
            return Only(
                order < 0
                    ? new RegisterReply.Beaten(NameOf(state), accept.Instance, accept.Ballot, state.Promised)
                    : Refuse(state, accept.Instance, Refusal.Forgotten)
            );
        }

        if (state.Vote is { } vote && vote.Ballot == accept.Ballot)
        {
            return Only(
                vote.Decree.Equals(accept.Decree)
                    ? new RegisterReply.Accepted(NameOf(state), accept.Instance, accept.Ballot)
                    : Refuse(state, accept.Instance, Refusal.Conflict)
            );
        }

        return new AcceptorAnswer(
            new RegisterReply.Accepted(NameOf(state), accept.Instance, accept.Ballot),
            state with
            {
                Vote = new Vote(accept.Ballot, accept.Decree),
            }
        );
    }

    private AcceptorAnswer Learn(AcceptorState state, Decree decree)
    {
        var name = NameOf(state);
        var learned = new RegisterReply.Learned(name, decree.Epoch);
        if (state.Newest is not { } newest)
        {
            return seeds is not null && decree.Origin != seeds.Fingerprint
                ? Only(Refuse(state, decree.Instance, Refusal.OtherSeeds))
                : new AcceptorAnswer(learned, state.Knowing(decree));
        }

        if (newest.Epoch.Lineage != decree.Epoch.Lineage)
        {
            return Only(Refuse(state, decree.Instance, Refusal.OtherLineage));
        }

        return newest.Epoch.Number.CompareTo(decree.Epoch.Number) switch
        {
            < 0 => new AcceptorAnswer(learned, state.Knowing(decree)),
            > 0 => Only(new RegisterReply.Overtaken(name, newest)),
            _ => Only(newest.Equals(decree) ? learned : Refuse(state, decree.Instance, Refusal.Conflict)),
        };
    }

    private AcceptorAnswer Force(AcceptorState state, Decree decree)
    {
        if (state.Newest is not { } newest || newest.Epoch.Lineage == decree.Epoch.Lineage)
        {
            return Learn(state, decree);
        }

        return newest.Epoch.Number < decree.Epoch.Number
            ? new AcceptorAnswer(new RegisterReply.Learned(NameOf(state), decree.Epoch), state.Knowing(decree))
            : Only(Refuse(state, decree.Instance, Refusal.NotNewer));
    }

    private RegisterReply.Refused Refuse(AcceptorState state, Instance instance, Refusal reason) =>
        new(NameOf(state), instance, reason, state.Newest?.Epoch ?? default(Epoch));

    private static AcceptorAnswer Only(RegisterReply reply) => new(reply, null);
}
