using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Toystore.Client;

/// <summary>Explains why a connection has failed, and what to do about it.</summary>
internal static class ConnectionFailures
{
    /// <summary>Returns the result of a request that has ended with an exception.</summary>
    /// <param name="problem">The exception.</param>
    /// <param name="node">The address of the node.</param>
    /// <param name="wasSent">False if the request is known not to have left.</param>
    public static Sent Of(Exception problem, Uri node, bool wasSent)
    {
        var cause = problem.GetBaseException();
        return problem switch
        {
            OperationCanceledException when cause is TimeoutException => new Sent.Unreached(
                FormattableString.Invariant($"no TLS handshake within {ClientContext.HandshakeMax.TotalSeconds:0} s")
            )
            {
                IsSilent = true,
            },
            HttpRequestException request when IsRedisError(request) => new Sent.Unreached("it speaks the Redis protocol")
            {
                Remedy = "Use the node's HTTP port, 8101 by default.",
                IsPermanent = true,
            },
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => OfHandshake(cause),
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } =>
                new Sent.Unreached(cause.Message) { IsSilent = cause is TimeoutException },
            _ => wasSent ? Broken(node, problem) : new Sent.Unreached(cause.Message),
        };
    }

    /// <summary>Returns the result of a request whose connection broke after it was sent.</summary>
    public static Sent.Lost Broken(Uri node, Exception problem)
    {
        var detail = $"The connection to {node} broke before the answer was complete ({problem.GetBaseException().Message}).";
        return problem is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse }
            ? new($"{detail} If that happens every time, check that this is the node's HTTP port, and whether it needs https://.")
            : new(detail);
    }

    /// <summary>Returns the result of a call that has reached none of its nodes.</summary>
    public static Sent.Nowhere Summarize(List<(Uri Node, Sent.Unreached Failure)> failures)
    {
        var reasons = string.Join(", ", failures.Select(static each => $"{each.Node} ({each.Failure.Reason})"));
        var remedy = failures.Select(static each => each.Failure.Remedy).FirstOrDefault(static remedy => remedy is not null)
            ?? "Check that the cluster is running and that these are its HTTP addresses.";
        var hint = failures.Select(static each => PortHint(each.Node)).FirstOrDefault(static hint => hint.Length > 0);
        return new Sent.Nowhere(
            failures.Count == 0
                ? "The time limit had passed before the call was sent."
                : $"No node accepts a connection: {reasons}. {remedy}{hint}"
        );
    }

    /// <summary>Returns a sentence, after a space, for an address whose port may have been forgotten; empty for any other.</summary>
    public static string PortHint(Uri node) =>
        node.IsDefaultPort
            ? FormattableString.Invariant($" Without a port, {node.Host} means port {node.Port}; a node listens at 8101 by default.")
            : "";

    // A Redis server answers the request line with an error, and hangs up at the Host header: it has run nothing.
    private static bool IsRedisError(HttpRequestException problem) =>
        problem.HttpRequestError == HttpRequestError.InvalidResponse
        && (
            problem.Message.Contains("'-ERR ", StringComparison.Ordinal) || problem.Message.Contains("'-NOAUTH ", StringComparison.Ordinal)
        );

    // .NET gives the cause only in its message, by the names of these constants.
    private static Sent.Unreached OfHandshake(Exception cause)
    {
        var remedy =
            Names(nameof(X509ChainStatusFlags.UntrustedRoot)) || Names(nameof(X509ChainStatusFlags.PartialChain))
                ? "Trust the authority that issued the node's certificate: --ca FILE for toystore, ca=FILE in a connection string."
            : Names(nameof(SslPolicyErrors.RemoteCertificateNameMismatch)) ? "Use a host name or address that the node's certificate lists."
            : Names("certificate") ? "Check the node's certificate."
            : null;
        return new Sent.Unreached(cause.Message)
        {
            Remedy = remedy ?? "If the node does not use TLS, use http:// instead of https://.",
            IsPermanent = remedy is not null,
        };

        bool Names(string word) => cause.Message.Contains(word, StringComparison.Ordinal);
    }
}
