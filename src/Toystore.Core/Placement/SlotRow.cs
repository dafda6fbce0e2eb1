namespace Toystore.Core.Placement;

/// <summary>One slot of a topology that is being made, with the steps that its move can take.</summary>
internal sealed class SlotRow
{
    public required OwnerList Owners { get; set; }

    public required OwnerList Gaining { get; set; }

    public required OwnerList Goal { get; set; }

    public required MoveStage Stage { get; set; }

    public required ulong Since { get; set; }

    /// <summary>The numbers of the topologies with which the ownerships began, as in <see cref="Tenures.Begun"/>.</summary>
    public required ulong[] Begun { get; set; }

    /// <summary>The owners that the slot moves to, or has if it does not move.</summary>
    public OwnerList Heading => Stage == MoveStage.Settled ? Owners : Gaining;

    /// <summary>Begins a move to the goal, or to owners on the way there: stage 1.</summary>
    public void Begin(OwnerList target, ulong number)
    {
        Invariant.Require(Stage == MoveStage.Settled && !Goal.IsEmpty, "a move begins where none is under way, towards a goal");
        var gained = target.All.Count(id => !Owners.All.Contains(id));
        Gaining = target;
        Stage = MoveStage.ReadOld;
        Since = number;
        Begun = [.. Begun, .. Enumerable.Repeat(number, gained)];
        Want(Goal);
    }

    /// <summary>
    /// Calls off a move in stage 1: the old owners remain. The owners that the slot moved to become its goal, unless it has another one.
    /// </summary>
    public void CallOff(ulong number)
    {
        Invariant.Require(Stage == MoveStage.ReadOld, "a move is called off in stage 1 only");
        var wanted = Goal.IsEmpty ? Gaining : Goal;
        Gaining = OwnerList.Empty;
        Stage = MoveStage.Settled;
        Since = number;
        Begun = Begun[..Owners.All.Length];
        Want(wanted);
    }

    /// <summary>Takes a move to stage 2: the new owners answer reads.</summary>
    public void ReadNew(ulong number)
    {
        Invariant.Require(Stage == MoveStage.ReadOld, "stage 2 follows on stage 1");
        Stage = MoveStage.ReadNew;
        Since = number;
    }

    /// <summary>Ends a move: the new owners are the owners from now on, in the order of the goal if that has the same ones.</summary>
    public void Settle(ulong number)
    {
        Invariant.Require(Stage == MoveStage.ReadNew, "a move ends after stage 2");
        var wanted = Goal.IsEmpty ? Gaining : Goal;
        var from = Owners.All;
        var owners = wanted.HasSameRoles(Gaining) ? wanted : Gaining;
        NodeId[] holders = [.. from, .. Gaining.All.Where(id => !from.Contains(id))];
        Begun = [.. owners.All.Select(id => Begun[Array.IndexOf(holders, id)])];
        Owners = owners;
        Gaining = OwnerList.Empty;
        Stage = MoveStage.Settled;
        Since = number;
        Want(wanted);
    }

    /// <summary>Puts the owners into the order of the goal. Nothing has to be copied or waited for.</summary>
    public void Reorder(ulong number)
    {
        Invariant.Require(Stage == MoveStage.Settled && Goal.HasSameRoles(Owners), "another order has the same owners");
        Begun = [.. Goal.All.Select(id => Begun[Array.IndexOf(Owners.All, id)])];
        Owners = Goal;
        Goal = OwnerList.Empty;
        Since = number;
    }

    /// <summary>Sets the owners that the slot should have in the end.</summary>
    public void Want(OwnerList owners) => Goal = owners.IsSameAs(Heading) ? OwnerList.Empty : owners;
}
