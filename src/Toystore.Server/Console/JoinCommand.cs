namespace Toystore.Server.Console;

/// <summary>The command with which another node joins the cluster.</summary>
internal static class JoinCommand
{
    /// <summary>Returns the command, with placeholders in capitals.</summary>
    /// <param name="status">The cluster; null if it is not known yet.</param>
    /// <param name="usesTls">True if this node's clients must use TLS.</param>
    public static string For(ClusterStatus? status, bool usesTls)
    {
        var members = status?.Members ?? [];
        var seed = members.FirstOrDefault(static member => member is { Reachable: true, Http: not null })?.Http ?? "HOST:PORT";
        var command = $"toystore serve --join {(usesTls ? "https" : "http")}://{seed} --data DIR --http HOST:PORT --peer HOST:PORT";
        if (status?.Layout is not null)
        {
            command += " --region NAME";
        }

        if (usesTls)
        {
            command += " --ca ca.pem --certificate ID.pem --certificate-key ID.key";
        }

        if (members.Any(static member => member.Node?.PeerTls is not null))
        {
            command += " --id ID --peer-certificate ID.pem --peer-key ID.key --peer-ca ca.pem";
        }

        return command;
    }
}
