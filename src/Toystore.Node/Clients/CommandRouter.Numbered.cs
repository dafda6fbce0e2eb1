using Toystore.Calls;
using Toystore.Commands;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <content>The single commands among the numbered writes of .NET clients (docs/protocols/calls.md).</content>
internal sealed partial class CommandRouter
{
    /// <summary>True if a command runs as one operation of the log, so that it can have a receipt.</summary>
    public bool TakesNumber(Job job) =>
        LocalPrefixOf(job) is null && !KeyParts.MustSplit(job) && !Job.CommandOf(job.Commands[0]).Waits(job.Commands[0]);

    /// <summary>Runs a command that <see cref="TakesNumber"/>.</summary>
    public async ValueTask<Reply> RunNumberedAsync(Job job)
    {
        var reply = await RunAsync(job);

        // Without a number it would be a request through any owner, which can add to a merging counter.
        if (reply is Reply.Error { Cause: ErrorCause.Unavailable } && !job.Keys.ToArray().All(WritesAlike))
        {
            job.Try!.Mark = CallTry.Unnumbered;
        }

        return reply;
    }
}
