namespace Toystore.Cli.Init;

/// <summary>
/// The first user of a cluster with TLS, and the steps that connect as that user. Users are stored in the topology, so it is imported once
/// the nodes run.
/// </summary>
internal static class FirstUser
{
    /// <summary>The first line of the file to import. It tells <c>user import</c> that the hashes are not of guessable passwords.</summary>
    public const string Heading = "# Users with generated secrets, for `toystore user import`.";

    private const int NodesListed = 3;

    public static InitRun Of(InitPlan plan)
    {
        var secret = new GeneratedSecret();
        return new InitRun(
            [
                new InitFile(
                    "users.acl",
                    "the user app, who may read and write all keys",
                    $"{Heading}\nuser app on {secret.Rule} +%writer ~* &*"
                ),
                new InitFile("app.secret", "its secret, readable only by you", secret.Text) { IsSecret = true },
            ],
            Steps(plan)
        );
    }

    private static string Steps(InitPlan plan)
    {
        var members = plan.Members.Where(member => member.Region == plan.Members[0].Region).Take(NodesListed).ToList();
        var redis = plan.Entry.Redis;
        var afterRenewal = plan.Kind switch
        {
            InitKind.Systemd => "copy each .pem file to its machine",
            InitKind.Compose => "restart the containers one by one",
            InitKind.Kubernetes => "update the Secret toystore-tls the way you created it",
            _ => throw new InvalidOperationException($"nothing runs a cluster for {plan.Kind}"),
        };
        return $"""
            Add the user app, and connect with redis-cli:
                toystore user import users.acl
                REDISCLI_AUTH=$(cat app.secret) redis-cli --tls --cacert certs/ca.pem -h {redis.Host} -p {redis.Port} --user app set greeting hello
            Give applications a copy of certs/ca.pem. This prints the .NET connection string for AddToystoreClient:
                echo "{string.Join(',', members.Select(member => member.Http))},ca=$TOYSTORE_CA,user=app,password=$(cat app.secret)"
            And this one is for StackExchange.Redis, with options.TrustIssuer("ca.pem"):
                echo "{string.Join(',', members.Select(member => member.Redis))},ssl=true,user=app,password=$(cat app.secret)"

            The certificates expire in a year: run `toystore certificates renew certs`, then {afterRenewal}.
            Keep certs/ca.key off the nodes.
            """;
    }
}
