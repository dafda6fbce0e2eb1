using Toystore.Calls;
using Toystore.Commands;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <content>The single commands among the numbered writes of .NET clients (docs/protocols/calls.md).</content>
internal sealed partial class CommandRouter
{
    /// <summary>True if a command runs as one operation of the log, so that it can have a receipt.</summary>
    public bool TakesNumber(Operation operation) =>
        LocalPrefixOf(operation) is null
        && !KeyParts.MustSplit(operation)
        && !Operation.CommandOf(operation.Commands[0]).Waits(operation.Commands[0]);

    /// <summary>Runs a command that <see cref="TakesNumber"/>.</summary>
    public async ValueTask<Reply> RunNumberedAsync(Operation operation)
    {
        var reply = await RunAsync(operation);

        // Without a number it would be a request through any owner, which can add to a merging counter.
        if (reply is Reply.Error { Cause: ErrorCause.Unavailable } && !operation.Keys.ToArray().All(WritesAlike))
        {
            operation.Try!.Mark = CallTry.Unnumbered;
        }

        return reply;
    }
}
