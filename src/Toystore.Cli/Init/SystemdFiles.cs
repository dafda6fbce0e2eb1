using Toystore.Cli.Serve;

namespace Toystore.Cli.Init;

/// <summary>Creates a systemd unit template: the same file for all machines, started with the id of the member that runs there.</summary>
internal static class SystemdFiles
{
    private const string Unit = """
        # A Toystore node. Its instance is its id: systemctl enable --now toystore@n1
        [Unit]
        Description=Toystore node %i
        Wants=network-online.target
        After=network-online.target
        StartLimitIntervalSec=0

        [Service]
        ExecStart=/opt/toystore/toystore serve{CONFIG} --id %i --data /var/lib/toystore/%i{TLS}
        EnvironmentFile=/etc/toystore/toystore.env{ENV}
        User=toystore
        StateDirectory=toystore
        StateDirectoryMode=0700
        Restart=on-failure
        RestartSec=2
        # The settings are wrong: trying again does not help.
        RestartPreventExitStatus=2
        # A node finishes its requests and syncs its disk.
        TimeoutStopSec=30
        LimitNOFILE=524288
        NoNewPrivileges=yes
        PrivateTmp=yes
        ProtectHome=yes
        # Not strict, which would make every backup directory read-only.
        ProtectSystem=full

        [Install]
        WantedBy=multi-user.target
        """;

    private const string CopyCertificates = """

             Copy certs/ca.pem and the node's own two files (certs/ID.pem and certs/ID.key) into /etc/toystore.
             chown toystore /etc/toystore/n*.key
        """;

    public static InitRun Of(InitPlan plan) =>
        new([UnitOf(plan, " --config /etc/toystore/cluster.json", "")], Steps(plan, "cluster.json and toystore.env"));

    /// <summary>Returns the files of the only region of a plan, whose nodes join the members at some addresses.</summary>
    public static InitRun Joining(InitPlan plan, string addresses)
    {
        var region = plan.Layout.All[0];
        return new(
            [
                UnitOf(plan, plan.UsesTls ? " --ca=/etc/toystore/ca.pem" : "", "\nEnvironmentFile=/etc/toystore/%i.env"),
                .. plan.Members.Select(member => SettingsOf(member, addresses)),
            ],
            $"""
            {plan.Program.Preface}First, add the region: toystore region add {region.Name}{(region.IsWitness ? " --witness" : "")}
            {Steps(plan, "the node's .env file and the cluster's toystore.env")}
            Then wait with `toystore cluster moves --watch`, and choose the regions that vote with `toystore region voters`.
            """
        );
    }

    private static InitFile UnitOf(InitPlan plan, string flags, string environment) =>
        new(
            "toystore@.service",
            "the systemd unit, the same on all machines",
            Unit.Replace("{CONFIG}", flags, StringComparison.Ordinal)
                .Replace("{TLS}", Flags(plan), StringComparison.Ordinal)
                .Replace("{ENV}", environment, StringComparison.Ordinal)
        );

    private static InitFile SettingsOf(ServeMember member, string addresses) =>
        new(
            $"{member.Id}.env",
            $"the settings of the node on {member.Peer.Host}",
            $"""
            TOYSTORE_JOIN={addresses}
            TOYSTORE_REGION={member.Region}
            TOYSTORE_PEER={member.Peer}
            TOYSTORE_HTTP={member.Http}
            TOYSTORE_REDIS={member.Redis}
            """
        );

    private static string Steps(InitPlan plan, string settings) =>
        $"""
            Next, on each machine, as root:
              1. Install the runtime of ASP.NET Core {Environment.Version.Major}, and copy the folder {plan.Program.ShellWord} to /opt/toystore.
                 chmod -R 755 /opt/toystore
                 Copy {settings} into /etc/toystore, and toystore@.service into /etc/systemd/system.
              2. useradd --system --home-dir /var/lib/toystore --shell /usr/sbin/nologin toystore{(plan.UsesTls ? CopyCertificates : "")}
              3. systemctl daemon-reload, and start the node:
            {string.Join('\n', plan.Members.Select(member => $"       on {member.Peer.Host}: systemctl enable --now toystore@{member.Id}"))}
            Ports 6101, 7101, 8101 and 9101 must be open over TCP, and 9101 over UDP.
            """;

    private static string Flags(InitPlan plan) =>
        plan.UsesTls
            ? " " + string.Join(' ', InitCertificates.Flags("/etc/toystore/%i.pem", "/etc/toystore/%i.key", "/etc/toystore/ca.pem"))
            : "";
}
