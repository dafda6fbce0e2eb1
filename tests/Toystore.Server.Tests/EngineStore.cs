using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests;

/// <summary>The store of a node in a <see cref="TestCluster"/>, which also runs commands and scripts.</summary>
internal sealed class EngineStore(TestCluster cluster, int node) : DelegatingToystore(cluster[node])
{
    public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        RunAsync(command.ToRequest(), cancellationToken);

    public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        var parsed = ParsedRequest.Of(request);
        var commands = cluster.Nodes[node].Engine.Commands;
        return parsed.OutcomeOf(
            parsed.Transaction is { } transaction
                ? await commands.RunAsync(new Operation(transaction) { IsTransaction = true })
                : await commands.RunAsync(parsed.Commands[0]),
            valueBytesMax: 16 << 20
        );
    }
}
