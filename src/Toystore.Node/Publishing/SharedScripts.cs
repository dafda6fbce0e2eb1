using Toystore.Commands.Scripts;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Publishing;

/// <summary>
/// Passes the sources of scripts between members, so that <c>EVALSHA</c> works at any member. Nothing is stored: a member that cannot be
/// reached misses a source, and one that has started asks the others for theirs. Clients stay in their region, so a load or a flush does
/// not wait for other regions.
/// </summary>
/// <param name="here">The sources at this node.</param>
/// <param name="askOthers">Sends a request to all other members (<see cref="OtherMembers.Ask"/>).</param>
internal sealed class SharedScripts(ScriptSources here, Func<PeerRequest, MemberReplies> askOthers)
{
    private const int ListedBytesMax = 4 << 20;

    /// <summary>Gives a source, in memory that does not change, to all other members.</summary>
    public Task LoadAsync(ReadOnlyMemory<byte> source) => Task.WhenAll(askOthers(new PeerRequest.Scripts(ScriptAction.Load, source)).Near);

    /// <summary>Has all other members forget their sources.</summary>
    public Task FlushAsync() => Task.WhenAll(askOthers(new PeerRequest.Scripts(ScriptAction.Flush, default)).Near);

    /// <summary>Copies the sources that the other members have used last.</summary>
    public Task FetchAsync() => Task.WhenAll(askOthers(new PeerRequest.Scripts(ScriptAction.List, default)).All.Select(KeepAsync));

    /// <summary>Answers another member.</summary>
    public PeerReply.Scripts Answer(PeerRequest.Scripts request)
    {
        if (request.Action == ScriptAction.Load)
        {
            Keep(request.Source);
        }
        else if (request.Action == ScriptAction.Flush)
        {
            here.Clear();
        }

        return new PeerReply.Scripts(request.Action == ScriptAction.List ? here.Latest(ListedBytesMax) : []);
    }

    private async Task KeepAsync(Task<PeerReply> answer)
    {
        foreach (var source in (await answer as PeerReply.Scripts)?.Sources ?? [])
        {
            Keep(source);
        }
    }

    private void Keep(ReadOnlyMemory<byte> source) => here.Add(Script.DigestOf(source.Span), source.Span);
}
