using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Cli.Certificates;

/// <summary>
/// A directory with an authority (<c>ca.pem</c>, <c>ca.key</c>) and the certificates that it has issued to nodes (<c>n1.pem</c>,
/// <c>n1.key</c>). Keys are of the curve P-256, readable by their owner alone, and never replaced.
/// </summary>
/// <param name="directory">The path of the directory.</param>
/// <param name="now">The time from which new certificates last.</param>
internal sealed class CertificateFolder(string directory, DateTimeOffset now)
{
    /// <summary>The name of the files of a certificate that all nodes share.</summary>
    public const string Shared = "nodes";

    private const string Authority = "ca";
    private const string ForServers = "1.3.6.1.5.5.7.3.1";
    private const string ForClients = "1.3.6.1.5.5.7.3.2";

    // Certificates begin a day ago, for machines whose clocks are behind.
    private DateTimeOffset Begin => now.AddDays(-1);

    /// <summary>The path of the authority's certificate.</summary>
    public string AuthorityFile => CertificateOf(Authority);

    /// <summary>Checks that a node's certificate may name these hosts.</summary>
    /// <exception cref="UsageException">A host is malformed, or is the id of another node.</exception>
    public static void CheckHosts(NodeId node, string[] hosts)
    {
        foreach (var host in hosts)
        {
            if (Uri.CheckHostName(host) is not (UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6))
            {
                throw new UsageException($"'{host}' is not a host name or address: write it like {node}=db1.example.com,10.0.0.1.");
            }

            if (NodeId.TryParse(host.ToLowerInvariant(), out var other) && other != node)
            {
                throw new UsageException(
                    $"With the name {host}, {node} could impersonate the node {other}: write the host with its domain."
                );
            }
        }
    }

    /// <summary>
    /// Makes a key and a certificate for each node, and before that an authority for ten years, unless there is one. Returns the files of
    /// the certificates, each with its end.
    /// </summary>
    /// <param name="nodes">The nodes, each with the names and addresses at which clients reach it.</param>
    /// <exception cref="UsageException">A node has a certificate already, or the authority cannot be used.</exception>
    public List<(string File, DateTimeOffset End)> Make(IReadOnlyList<(NodeId Node, string[] Hosts)> nodes)
    {
        var files = nodes.Select(node => node.Node.ToString()).SelectMany(name => (string[])[CertificateOf(name), KeyOf(name)]);
        if (files.FirstOrDefault(File.Exists) is { } there)
        {
            throw new UsageException(
                $"{there} already exists. `toystore certificates renew` renews a certificate; for a new key, delete both files of the node first."
            );
        }

        if (!File.Exists(AuthorityFile) && !File.Exists(KeyOf(Authority)))
        {
            MakeAuthority();
        }

        using var authority = ReadAuthority();
        return [.. nodes.Select(node => MakeOne(authority, node.Node.ToString(), [node.Node.ToString(), .. node.Hosts]))];
    }

    /// <summary>Makes a new authority, and one certificate for all nodes. They need <c>--peer-names any</c> to use it.</summary>
    public void MakeShared(string[] hosts)
    {
        MakeAuthority();
        using var authority = ReadAuthority();
        MakeOne(authority, Shared, hosts);
    }

    /// <summary>
    /// Issues the certificate of each node anew, with the key and the names that it has, so that one file changes. Returns as
    /// <see cref="Make"/> does.
    /// </summary>
    /// <exception cref="UsageException">There is no certificate of a node, or the authority cannot be used.</exception>
    public List<(string File, DateTimeOffset End)> Renew()
    {
        using var authority = ReadAuthority();
        var names = Directory
            .EnumerateFiles(directory, "*.pem")
            .Select(path => Path.GetFileNameWithoutExtension(path))
            .Where(name => name == Shared || NodeId.TryParse(name, out _))
            .Order(StringComparer.Ordinal)
            .ToList();
        return names.Count == 0
            ? throw new UsageException(
                $"{directory} has no node certificate, such as n1.pem. Create them with `toystore certificates make`."
            )
            : names.ConvertAll(name =>
            {
                using var old = Read(CertificateOf(name), null);
                return Issue(authority, name, old.PublicKey, old.Extensions.OfType<X509SubjectAlternativeNameExtension>());
            });
    }

    private (string, DateTimeOffset) MakeOne(X509Certificate2 authority, string name, string[] hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        using var key = MakeKey(name);
        return Issue(authority, name, new PublicKey(key), [names.Build()]);
    }

    private void MakeAuthority()
    {
        // The name differs from that of any other authority, since a node trusts two while one replaces the other.
        var name = $"CN=Toystore authority {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        using var key = MakeKey(Authority);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var authority = request.CreateSelfSigned(Begin, now.AddYears(10));
        Write(AuthorityFile, authority);
    }

    // A certificate lasts for a year, or as long as its authority if that is less.
    private (string, DateTimeOffset) Issue(X509Certificate2 authority, string name, PublicKey key, IEnumerable<X509Extension> names)
    {
        var request = new CertificateRequest(new X500DistinguishedName("CN=" + name), key, HashAlgorithmName.SHA256);
        foreach (
            var extension in (X509Extension[])
                [
                    .. names,
                    new X509BasicConstraintsExtension(false, false, 0, critical: true),
                    new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
                    new X509EnhancedKeyUsageExtension([new Oid(ForServers), new Oid(ForClients)], critical: false),
                    X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false),
                ]
        )
        {
            request.CertificateExtensions.Add(extension);
        }

        var begin = new[] { Begin, authority.NotBefore }.Max();
        var end = new[] { now.AddYears(1), authority.NotAfter }.Min();
        using var issued = request.Create(authority, begin, end, RandomNumberGenerator.GetBytes(16));
        Write(CertificateOf(name), issued);
        return (CertificateOf(name), end);
    }

    // A certificate is public, and nodes that run as other users must be able to read it whatever the umask is.
    private static void Write(string path, X509Certificate2 certificate)
    {
        DurableFile.Write(path, certificate.ExportCertificatePem() + "\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }
    }

    private ECDsa MakeKey(string name)
    {
        Directory.CreateDirectory(directory);
        using var file = PrivateFile.Open(KeyOf(name), FileMode.CreateNew);
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        try
        {
            file.Write(Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem() + "\n"));
            DurableFile.Sync(file);
            return key;
        }
        catch (IOException)
        {
            key.Dispose();
            File.Delete(file.Name); // keys are never replaced, so a broken one would block the next attempt
            throw;
        }
    }

    private X509Certificate2 ReadAuthority()
    {
        var authority = Read(AuthorityFile, KeyOf(Authority));
        var isOwn =
            authority.GetKeyAlgorithm() == "1.2.840.10045.2.1" // an elliptic key
            && authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any()
            && authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(limits => limits.CertificateAuthority);
        return isOwn && authority.NotAfter > now
            ? authority
            : throw new UsageException(
                $"{AuthorityFile} {(isOwn ? "has expired" : "was not created by `toystore certificates make`")}: create a new authority in another directory."
            );
    }

    private static X509Certificate2 Read(string certificate, string? key)
    {
        try
        {
            return key is null
                ? X509Certificate2.CreateFromPem(File.ReadAllText(certificate))
                : X509Certificate2.CreateFromPemFile(certificate, key);
        }
        catch (Exception problem)
            when (problem is CryptographicException or ArgumentException or FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"{certificate} cannot be used{(key is null ? "" : " with " + key)}: {problem.Message}");
        }
    }

    private string CertificateOf(string name) => Path.Combine(directory, name + ".pem");

    private string KeyOf(string name) => Path.Combine(directory, name + ".key");
}
