namespace Toystore.Core.Membership;

/// <summary>
/// The state of a member, as others believe it. The numbers are those on the wire, and their order is the order of precedence within one
/// incarnation.
/// </summary>
internal enum MemberState
{
    /// <summary>The member answers, or nobody says otherwise.</summary>
    Alive = 0,

    /// <summary>
    /// Another member could not reach this one, neither directly nor through helpers. Send requests to it last. It can refute until the
    /// suspicion ends.
    /// </summary>
    Suspect = 1,

    /// <summary>The member did not refute in time. Others still know it, and go on contacting it for ever at a low rate.</summary>
    Dead = 2,

    /// <summary>The member announced that it leaves. Not a crash; it may return.</summary>
    Left = 3,
}
