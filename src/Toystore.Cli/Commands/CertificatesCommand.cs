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
        var directory = new Argument<DirectoryInfo>("DIR") { Description = "The directory that holds the CA and the certificates." };
        var nodes = new Argument<string[]>("NODE")
        {
            Description =
                "The id of a node, like n1. If the certificate also serves clients, add the node's hosts: n1=db1.example.com,10.0.0.1.",
            Arity = ArgumentArity.OneOrMore,
        };
        var make = new Command("make", "Create a key and a certificate for each node, valid for a year, and a CA if there is none.")
        {
            directory,
            nodes,
        };
        make.Does(terminal, parsed =>
        {
            var wanted = parsed.GetRequiredValue(nodes).Select(NodeOf).ToList();
            if (wanted.CountBy(node => node.Node).FirstOrDefault(node => node.Value > 1) is { Value: > 1 } twice)
            {
                throw new UsageException($"{twice.Key} is listed {twice.Value} times: list each node once.");
            }

            var folder = FolderOf(parsed);
            Print(folder.Make(wanted));
            terminal.Error.WriteLine(
                $"Give each node its two files and {folder.AuthorityFile}: --peer-certificate {wanted[0].Node}.pem --peer-key "
                    + $"{wanted[0].Node}.key --peer-ca ca.pem. "
                    + "Keep ca.key away from the nodes: anyone who has it can issue a member's certificate."
            );
            return ExitCode.Done;
        });
        var renew = new Command("renew", "Renew the certificates of all nodes for a year, with the same keys and names.") { directory };
        renew.Does(terminal, parsed =>
        {
            Print(FolderOf(parsed).Renew());
            return ExitCode.Done;
        });
        return new Command("certificates", "Create and renew certificates for TLS between the nodes.") { make, renew };

        CertificateFolder FolderOf(ParseResult parsed) => new(parsed.GetRequiredValue(directory).FullName, TimeProvider.System.GetUtcNow());

        void Print(List<(string File, DateTimeOffset End)> issued)
        {
            foreach (var (file, end) in issued)
            {
                terminal.Output.WriteLine(
                    string.Create(CultureInfo.InvariantCulture, $"{file} is valid until {end.UtcDateTime:yyyy-MM-dd}.")
                );
            }
        }
    }

    private static (NodeId Node, string[] Hosts) NodeOf(string text)
    {
        var parts = text.Split('=', 2);
        if (!NodeId.TryParse(parts[0], out var node))
        {
            throw new UsageException($"'{parts[0]}' is not a node id: write n and a hexadecimal number from 1, like n1 or n2f.");
        }

        var hosts = parts.Length > 1 ? parts[1].Split(',', StringSplitOptions.TrimEntries) : [];
        CertificateFolder.CheckHosts(node, hosts);
        return (node, hosts);
    }
}
