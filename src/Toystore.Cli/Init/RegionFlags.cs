using System.CommandLine;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli.Init;

/// <summary>The flags of <c>toystore init</c> that put machines into regions.</summary>
internal sealed class RegionFlags
{
    private readonly Option<string[]> _regions = new("--region")
    {
        Description = "For systemd, instead of --hosts: a region and its machines; repeatable.",
        HelpName = "NAME=HOST,...",
    };
    private readonly Option<string[]> _witnesses = new("--witness")
    {
        Description = "Like --region, for a region that only breaks ties. One machine is enough.",
        HelpName = "NAME=HOST",
    };
    private readonly Option<string?> _voters = new("--voters") { Description = VoterChoice.Description, HelpName = "NAME,..." };
    private readonly Option<string[]> _prefixes = new("--local-prefix")
    {
        Description = "Keys that are read and written in the client's region; repeatable.",
        HelpName = "PREFIX",
    };

    /// <summary>The flag for a region that joins a running cluster.</summary>
    public Option<string?> Join { get; } =
        new("--join")
        {
            Description = "Write the files of one more region for the running cluster of this member (its HTTP address).",
            HelpName = "HOST:PORT",
        };

    /// <summary>All flags.</summary>
    public Option[] All => [_regions, _witnesses, _voters, _prefixes, Join];

    /// <summary>Returns the plan that the flags describe; null if none was given.</summary>
    /// <exception cref="UsageException">The flags are malformed, or describe regions that no cluster can have.</exception>
    public InitPlan? Read(ParseResult parsed, InitKind kind)
    {
        if (Array.Find(All, flag => parsed.GetResult(flag) is { Implicit: false }) is not { } given)
        {
            return null;
        }

        if (kind != InitKind.Systemd)
        {
            throw new UsageException(
                kind == InitKind.Compose
                    ? $"{given.Name} is for systemd: Compose runs all nodes on one machine. To try regions there, use `toystore dev --regions 2`."
                    : $"{given.Name} is for systemd: these manifests name pods that only their own Kubernetes cluster can reach."
            );
        }

        var regions = Sites(parsed, _regions);
        var witnesses = Sites(parsed, _witnesses);
        Site[] sites = [.. regions, .. witnesses];
        if (sites.Length == 0)
        {
            throw new UsageException($"{given.Name} needs a region with its machines, like --region east=10.0.0.1,10.0.0.2,10.0.0.3.");
        }

        var voters = parsed.GetValue(_voters);
        var prefixes = parsed.GetValue(_prefixes) ?? [];
        var founds = parsed.GetValue(Join) is null;
        var all = Array.ConvertAll(sites, static site => site.Region);
        var plan = InitPlan.OnMachines(string.Join(',', sites.SelectMany(static site => site.Hosts))) with
        {
            Layout = new RegionLayout(all, founds ? VoterChoice.Read(voters, all) : [], prefixes),
            RegionOfHost = [.. sites.SelectMany(static site => site.Hosts.Select(_ => site.Region.Name))],
        };
        if (founds)
        {
            CheckFounding(plan);
        }
        else if (sites.Length > 1 || voters is not null || prefixes.Length > 0)
        {
            throw new UsageException(
                "--join takes one region or witness. `toystore region` sets the voters and prefixes of a running cluster."
            );
        }

        return plan;
    }

    private Site[] Sites(ParseResult parsed, Option<string[]> flag) =>
        Array.ConvertAll(parsed.GetValue(flag) ?? [], text =>
            text.Split('=', 2) is [var name, var hosts] && Member.IsZone(name)
                ? new Site(new Region(name, IsWitness: flag == _witnesses), InitPlan.OnMachines(hosts).Hosts)
                : throw new UsageException(
                    $"{flag.Name} is '{text}': write a name of letters, digits, '-', '.' or '_', and its machines, like east=10.0.0.1,10.0.0.2,10.0.0.3."
                )
        );

    private static void CheckFounding(InitPlan plan)
    {
        Member[] members = [.. plan.Members.Select(static member => new Member(member.Id, default) { Region = member.Region })];
        string[] problems =
        [
            .. RegionProblems.Of(plan.Layout, members, Quorums.Default, ClusterLevel.OfRegions),
            .. RegionProblems.OfNewVoting(plan.Layout, members),
        ];
        if (problems.Length > 0)
        {
            throw new UsageException(string.Join(" ", problems));
        }
    }

    private sealed record Site(Region Region, IReadOnlyList<string> Hosts);
}
