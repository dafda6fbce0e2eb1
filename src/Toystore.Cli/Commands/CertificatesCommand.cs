using System.CommandLine;
using System.Globalization;
using Toystore.Cli.Certificates;
using Toystore.Core;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore certificates</c>: makes and renews the certificates of nodes, for operators without an authority.</summary>
internal static class CertificatesCommand
{
    public static Command Create(Terminal terminal)
    {
        var directory = new Argument<DirectoryInfo>("DIR") { Description = "The directory of the authority and the certificates." };
        var nodes = new Argument<string[]>("NODE")
        {
            Description =
                "The id of a node, like n1. For a certificate that also serves clients, with its hosts: n1=db1.example.com,10.0.0.1.",
            Arity = ArgumentArity.OneOrMore,
        };
        var make = new Command("make", "Make a key and a certificate for each node, good for a year; and an authority, if there is none.")
        {
            directory,
            nodes,
        };
        make.Does(terminal, async (parsed, _) =>
        {
            var wanted = parsed.GetRequiredValue(nodes).Select(NodeOf).ToList();
            if (wanted.CountBy(node => node.Node).FirstOrDefault(node => node.Value > 1) is { Value: > 1 } twice)
            {
                throw new UsageException($"{twice.Key} is named {twice.Value} times: name each node once.");
            }

            var folder = FolderOf(parsed);
            await PrintAsync(folder.Make(wanted));
            await terminal.Error.WriteLineAsync(
                $"Give each node its two files and {folder.AuthorityFile}: --peer-certificate {wanted[0].Node}.pem --peer-key {wanted[0].Node}.key --peer-ca ca.pem. "
                    + "Keep ca.key away from the nodes: whoever has it can make a member."
            );
            return ExitCode.Done;
        });
        var renew = new Command("renew", "Issue the certificates of all nodes anew, for a year, with the keys and names that they have.")
        {
            directory,
        };
        renew.Does(terminal, async (parsed, _) =>
        {
            await PrintAsync(FolderOf(parsed).Renew());
            return ExitCode.Done;
        });
        return new Command("certificates", "Make and renew certificates for TLS between the nodes.") { make, renew };

        CertificateFolder FolderOf(ParseResult parsed) => new(parsed.GetRequiredValue(directory).FullName, TimeProvider.System.GetUtcNow());

        async Task PrintAsync(List<(string File, DateTimeOffset End)> issued)
        {
            foreach (var (file, end) in issued)
            {
                await terminal.Output.WriteLineAsync(
                    string.Create(CultureInfo.InvariantCulture, $"{file} is good until {end.UtcDateTime:yyyy-MM-dd}.")
                );
            }
        }
    }

    private static (NodeId Node, string[] Hosts) NodeOf(string text)
    {
        var parts = text.Split('=', 2);
        if (!NodeId.TryParse(parts[0], out var node))
        {
            throw new UsageException($"'{parts[0]}' is no node id: write n and a hexadecimal number from 1, like n1 or n2f.");
        }

        var hosts = parts.Length > 1 ? parts[1].Split(',', StringSplitOptions.TrimEntries) : [];
        foreach (var host in hosts)
        {
            if (Uri.CheckHostName(host) is not (UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6))
            {
                throw new UsageException($"'{host}' is no name or address of a host: write it like {node}=db1.example.com,10.0.0.1.");
            }

            if (NodeId.TryParse(host.ToLowerInvariant(), out var other) && other != node)
            {
                throw new UsageException($"With the name {host}, {node} could pass for the node {other}: write the host with its domain.");
            }
        }

        return (node, hosts);
    }
}
