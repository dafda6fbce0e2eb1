namespace Toystore.Server.Http;

/// <summary>The names of Toystore's own HTTP headers.</summary>
internal static class HeaderName
{
    public const string Context = "Toystore-Context";
    public const string Copies = "Toystore-Copies";
    public const string CopiesKept = "Toystore-Copies-Kept";
    public const string Durability = "Toystore-Durability";
    public const string ExpiresAt = "Toystore-Expires-At";
    public const string Local = "Toystore-Local";
    public const string Stale = "Toystore-Stale";
    public const string StandIns = "Toystore-Stand-Ins";
    public const string Next = "Toystore-Next";
}
