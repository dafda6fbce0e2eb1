namespace Toystore.Core.Placement;

/// <summary>The result of applying changes to a topology.</summary>
internal abstract record ChangeOutcome
{
    private ChangeOutcome() { }

    /// <summary>The topology that should come next.</summary>
    public sealed record Made(Topology Next) : ChangeOutcome;

    /// <summary>No change is needed: the topology is already as wanted.</summary>
    public sealed record InAlready : ChangeOutcome
    {
        /// <summary>The only instance.</summary>
        public static readonly InAlready Instance = new();
    }

    /// <summary>
    /// The changes cannot be made. <paramref name="Reason"/> has sentences for the operator, with everything that is against them.
    /// </summary>
    public sealed record Refused(string Reason) : ChangeOutcome;
}

/// <summary>Risks that an operator has accepted. A change that carries another risk is refused.</summary>
[Flags]
internal enum ChangeConsent
{
    /// <summary>No risk.</summary>
    None = 0,

    /// <summary>More copies of a slot may share a zone than now, for lack of zones.</summary>
    CrowdedZones = 1,

    /// <summary>
    /// Removed members do not run any more, and will not before their disks are emptied. With R = 1, an old owner that runs goes on
    /// answering reads alone.
    /// </summary>
    StoppedForGood = 2,

    /// <summary>Writes that only removed members have may be lost: with W = 1, any acknowledged one.</summary>
    LostWrites = 4,
}
