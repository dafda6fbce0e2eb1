using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Toystore.Core;

namespace Toystore.Node.Peers;

/// <summary>The use of TLS between this node and its peers (docs/operations/security-nodes.md).</summary>
/// <param name="Certificate">The certificate of this node, and the authorities of its peers.</param>
internal sealed record PeerTls(WatchedCertificate Certificate)
{
    private static readonly Asn1Tag DnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag UriName = new(TagClass.ContextSpecific, 6);

    /// <summary>True (the default) if this node connects with TLS. It accepts TLS in any case.</summary>
    public bool Connects { get; init; } = true;

    /// <summary>True if this node accepts plain connections, and makes them where TLS fails. False by default.</summary>
    public bool AllowsPlain { get; init; }

    /// <summary>True (the default) if a certificate must name the node that shows it; otherwise its authority is enough.</summary>
    public bool ChecksNames { get; init; } = true;

    /// <summary>
    /// Returns what is wrong with the names in a node's certificate, in words that come after "the certificate"; null if nothing is. One of
    /// its alternative names must be the DNS name <c>n3</c>, or the URI <c>toystore://CLUSTER/n3</c>. Wildcards and the subject do not
    /// count.
    /// </summary>
    public string? NameProblem(X509Certificate2 certificate, ClusterId cluster, NodeId node)
    {
        var uri = $"toystore://{cluster}/{node}";
        return
            !ChecksNames
            || NamesIn(certificate)
                .Exists(name => name.Text.Equals(name.Tag == DnsName ? node.ToString() : uri, StringComparison.OrdinalIgnoreCase))
            ? null
            : $"does not name {node}: it needs the DNS name {node} or the URI {uri}, unless all nodes have --peer-names any";
    }

    // .NET lists the DNS names of the extension, but not its URIs (RFC 5280, 4.2.1.6).
    private static List<(Asn1Tag Tag, string Text)> NamesIn(X509Certificate2 certificate)
    {
        var names = new List<(Asn1Tag, string)>();
        if (certificate.Extensions["2.5.29.17"] is not { } extension) // subject alternative names
        {
            return names;
        }

        try
        {
            for (var reader = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence(); reader.HasData; )
            {
                var tag = reader.PeekTag();
                if (tag == DnsName || tag == UriName)
                {
                    names.Add((tag, reader.ReadCharacterString(UniversalTagNumber.IA5String, tag)));
                }
                else
                {
                    _ = reader.ReadEncodedValue();
                }
            }
        }
        catch (AsnContentException)
        {
            names.Clear();
        }

        return names;
    }
}
