namespace Toystore.Cli.Init;

/// <summary>The steps once the nodes of a new cluster run. They end with an admin, the console and a backup.</summary>
internal static class LastSteps
{
    /// <summary>The name of the directory for the first backup.</summary>
    public const string Backups = "backups";

    /// <summary>Returns the steps that set up a shell for the cluster, and wait until all its nodes are up.</summary>
    public static string Connect(InitPlan plan, string directory)
    {
        var forward = plan is { Kind: InitKind.Kubernetes, PublicHost: null }
            ? $"\n    kubectl port-forward --namespace {plan.Namespace} toystore-0 8101 7101 >/dev/null &"
            : "";
        var authority = plan.UsesTls ? $" TOYSTORE_CA=\"$PWD/{InitCertificates.Folder}/ca.pem\";" : "";
        return $"""
            Then, here, with toystore on the PATH, wait for the cluster:
                cd {InitFiles.ShellWord(directory)}{forward}
                set -a; . ./toystore.env; TOYSTORE_NODES={Address(plan)};{authority} set +a
                for attempt in $(seq 30); do toystore status && break; sleep 2; done
            """;
    }

    /// <summary>Returns the steps that add an admin, open the console and make a backup, in the shell of <see cref="Connect"/>.</summary>
    public static string Finish(InitPlan plan)
    {
        var trust = plan.UsesTls ? $", with a browser that trusts {InitCertificates.Folder}/ca.pem" : "";
        var restart = plan.Kind switch
        {
            InitKind.Systemd => "copy that file to each machine, and restart the nodes one by one",
            InitKind.Compose => "run `docker compose up --detach ID` for one node at a time",
            InitKind.Kubernetes => "update the Secret toystore the way you created it, and run `sh restart.sh`",
            _ => throw new InvalidOperationException($"nothing runs a cluster for {plan.Kind}"),
        };
        return $"""
            Add an admin. Its secret is printed only once, so save it:
                toystore user add admin --role admin
            Log in to the console as admin{trust}: {Address(plan)}/console/

            Make the first backup:
                toystore backup ./{Backups}
            To have the nodes make one every hour, add TOYSTORE_BACKUP_TO=s3://BUCKET/PATH, AWS_REGION and any AWS credentials to toystore.env.
            Then {restart}.
            """;
    }

    private static string Address(InitPlan plan) => $"{(plan.UsesTls ? "https" : "http")}://{plan.Entry.Http}";
}
