namespace Toystore.Server.Access;

/// <summary>The reason why a connection to an address that requires TLS is not served. It is a feature of the connection.</summary>
internal abstract record TlsRefusal
{
    private TlsRefusal() { }

    /// <summary>The client does not speak TLS.</summary>
    public sealed record Plaintext : TlsRefusal;

    /// <summary>The client's certificate is not trusted.</summary>
    /// <param name="Reason">What is wrong with it, in words that follow "the certificate".</param>
    public sealed record Certificate(string Reason) : TlsRefusal
    {
        /// <summary>The beginning of <see cref="Sentence"/>.</summary>
        public const string Lead = "The node refuses the client certificate";

        /// <summary>The sentence for the client.</summary>
        public string Sentence => $"{Lead}: it {Reason}.";
    }
}
