using System.Runtime.ExceptionServices;

namespace Toystore.Client;

/// <summary>The result of sending a call, or of one <see cref="Attempt"/>.</summary>
internal abstract record Sent
{
    private Sent() { }

    /// <summary>A node sent a complete answer.</summary>
    public sealed record Answered(Answer Answer) : Sent;

    /// <summary>A node sent the outcome of a call that has succeeded, on a shared connection.</summary>
    public sealed record Succeeded(object Outcome) : Sent;

    /// <summary>A node has begun a stream of events, or has upgraded a connection. The receiver disposes of the response.</summary>
    public sealed record Streaming(HttpResponseMessage Response) : Sent
    {
        /// <summary>The media type of a stream of events.</summary>
        public const string MediaType = "text/event-stream";

        /// <summary>The types that a request for a stream accepts. Unlike a browser, the client can read why it was refused.</summary>
        public const string Accept = MediaType + ", application/problem+json";

        /// <summary>The node that sends the stream.</summary>
        public NodeLink? Link { get; init; }
    }

    /// <summary>No complete answer came, for the reason in <paramref name="Detail"/>.</summary>
    public abstract record Unanswered(string Detail) : Sent;

    /// <summary>No node got the request: nothing has happened.</summary>
    public sealed record Nowhere(string Detail) : Unanswered(Detail);

    /// <summary>A node may have received the request, but no complete answer came back.</summary>
    public sealed record Lost(string Detail) : Unanswered(Detail)
    {
        /// <summary>True if the answer is beyond the client's limit, which says nothing against the node.</summary>
        public bool IsTooLarge { get; init; }
    }

    /// <summary>An attempt did not reach its node, for the <paramref name="Reason"/> in a few words.</summary>
    public sealed record Unreached(string Reason) : Sent
    {
        /// <summary>The result of an attempt that had not been sent yet when its node was found silent.</summary>
        public static readonly Unreached Silent = new("it does not answer") { IsSilent = true };

        /// <summary>The result for a node whose address is not known yet.</summary>
        public static readonly Unreached Unresolved = new(Sockets.HostAddresses.NoAnswerYet)
        {
            IsSilent = true,
            Remedy = "Check this machine's name servers.",
        };

        /// <summary>True if the node has not refused the connection, but ignored it.</summary>
        public bool IsSilent { get; init; }

        /// <summary>A sentence that says what to change; null if the cause is not known.</summary>
        public string? Remedy { get; init; }

        /// <summary>True if waiting does not help: the port or the certificate is wrong.</summary>
        public bool IsPermanent { get; init; }
    }

    /// <summary>
    /// An attempt has changed nothing, and its node needs the call in another form: as a request, or with another method.
    /// </summary>
    public sealed record SendAlone : Sent;

    /// <summary>An attempt was waiting for a shared connection, which takes no more calls.</summary>
    public sealed record Returned : Sent;

    /// <summary>The request of an attempt could not be made, for example because the application's function for the secret threw.</summary>
    public sealed record Faulted(ExceptionDispatchInfo Problem) : Sent;
}
