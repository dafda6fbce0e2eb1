using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Commands and their replies as text, for tests with a whole cluster.</summary>
internal static class Asking
{
    /// <summary>Runs a command through a node. An error is shown as its first word.</summary>
    public static async Task<string> AskAsync(this TestCluster cluster, int node, string request) =>
        Text(await cluster.Nodes[node].Engine.Commands.RunAsync(WordsOf(request)));

    /// <summary>Runs a transaction through a node.</summary>
    public static async Task<string> ExecAsync(this TestCluster cluster, int node, params string[] requests) =>
        Text(await cluster.Nodes[node].Engine.Commands.RunAsync(new Operation([.. requests.Select(WordsOf)]) { IsTransaction = true }));

    /// <summary>Returns the number of records on a node's disk, with tombstones .</summary>
    public static async Task<int> RecordsAsync(this TestCluster cluster, int node) =>
        (await cluster.Nodes[node].Store.Kept.NamesAsync(default, default, int.MaxValue, CancellationToken.None))!.Count;

    /// <summary>Returns the records of elements in a batch.</summary>
    public static int Elements(this StoreBatch batch) =>
        batch.Changes.ToArray().Count(static change => ElementKeys.Has(change.Key.Key.Span));

    public static WordList WordsOf(string request) => Words.Of(request.Split(' ')).Kept();

    /// <summary>Returns a reply as text. The items of sets and maps are in order.</summary>
    public static string Text(Reply reply) =>
        reply switch
        {
            Reply.Bulk(var bytes) => Encoding.UTF8.GetString(bytes.Span),
            Reply.Integer(var number) => $"{number}",
            Reply.Simple(var text) => text,
            Reply.Error(var text) => text.Split(' ')[0],
            Reply.Array(var items) => $"[{string.Join(' ', items.Select(Text))}]",
            Reply.Set(var items) => $"[{string.Join(' ', items.Select(Text).Order(StringComparer.Ordinal))}]",
            Reply.Map(var items) =>
                $"[{string.Join(' ', items.Chunk(2).Select(pair => $"{Text(pair[0])}={Text(pair[1])}").Order(StringComparer.Ordinal))}]",
            Reply.Either(var inResp2, _) => Text(inResp2),
            Reply.Null or Reply.NullArray => "nil",
            _ => throw new ArgumentOutOfRangeException(nameof(reply), reply, null),
        };
}
