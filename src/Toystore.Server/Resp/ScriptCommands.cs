using Toystore.Commands;
using Toystore.Commands.Scripts;
using Toystore.Node.Publishing;

namespace Toystore.Server.Resp;

/// <summary>
/// The endpoint's side of scripts. It keeps their sources by digest, and turns <c>EVALSHA</c> into <c>EVAL</c>, so an owner needs to know
/// no script beforehand. <c>SCRIPT LOAD</c> gives a source to all members, so that a client can go on at any of them. A source that this
/// node lacks all the same is <c>NOSCRIPT</c>, which clients answer by sending it, as after a restart of Redis.
/// </summary>
/// <param name="owners">The commands about keys.</param>
/// <param name="sources">The sources at this node.</param>
/// <param name="others">Returns the way to the other members; null while there is none.</param>
internal sealed class ScriptCommands(OwnerCommands owners, ScriptSources sources, Func<SharedScripts?> others)
{
    private const int DigestLength = 40;

    private static readonly Reply NoScript = new Reply.Error("NOSCRIPT No matching script. Please use EVAL.");

    /// <summary>The commands. Two of them take the place of those that <see cref="OwnerCommands"/> offers under the same names.</summary>
    public IEnumerable<Command> All =>
        [
            // A script that lists keys must see the earlier requests of its pipeline, and none of the later ones.
            .. EvalCommands.All.Select(eval =>
                owners.Of(eval, translate: Remembered) with
                {
                    MustBeAlone = static request => EvalCommands.MayList(request[1], request),
                }
            ),
            .. EvalCommands.All.Select(eval =>
                owners.Of(eval, eval.Name.Insert("eval".Length, "sha"), WithSource(eval.Name)) with
                {
                    MustBeAlone = request => Find(request, 1) is { } source && EvalCommands.MayList(source, request),
                }
            ),
            new("script", -2, (_, request) => RunAsync(request))
            {
                IsAlone = true,
                Subcommands =
                [
                    ("EXISTS <sha1> [<sha1> ...]", "Return, for each digest, whether this node has the script."),
                    ("FLUSH [ASYNC|SYNC]", "Remove all scripts from all nodes."),
                    ("KILL", "Return NOTBUSY: a script that runs too long is stopped automatically."),
                    ("LOAD <script>", "Store a script on all nodes without running it, and return its digest."),
                ],
            },
        ];

    private Words Remembered(Words request)
    {
        EvalCommands.KeyCountOf(request);
        _ = Load(request[1]);
        return request;
    }

    private Func<Words, Words> WithSource(string eval)
    {
        var name = Words.Of(eval)[0];
        return request =>
        {
            if (request[1].Length == DigestLength)
            {
                EvalCommands.KeyCountOf(request);
            }

            ReadOnlyMemory<byte>[] words = [.. request.Kept().All];
            words[1] = Find(request, 1) ?? throw new CommandException(NoScript);
            words[0] = name;
            return new WordList(words) { Database = request.Database };
        };
    }

    private async ValueTask<Reply> RunAsync(Words request)
    {
        var reply = Run(request);
        if (reply is not Reply.Error && others() is { } shared)
        {
            if (request.Is(1, "LOAD"u8))
            {
                await shared.LoadAsync(request.Take(2));
            }
            else if (request.Is(1, "FLUSH"u8))
            {
                await shared.FlushAsync();
            }
        }

        return reply;
    }

    private Reply Run(Words request)
    {
        try
        {
            return request.Count switch
            {
                3 when request.Is(1, "LOAD"u8) => Reply.Of(Load(request[2])),
                > 2 when request.Is(1, "EXISTS"u8) => Reply.Of(
                    Enumerable.Range(2, request.Count - 2).Select(index => Reply.Of(Find(request, index) is not null))
                ),
                2 when request.Is(1, "KILL"u8) => new Reply.Error("NOTBUSY No scripts in execution right now."),
                _ when request.Is(1, "FLUSH"u8) => Flush(request),
                _ when request.Is(1, "LOAD"u8) || request.Is(1, "EXISTS"u8) || request.Is(1, "KILL"u8) => Errors.Arity(
                    $"script|{request.Text(1)}"
                ),
                _ => Errors.Subcommand("SCRIPT", request.Text(1)),
            };
        }
        catch (CommandException problem)
        {
            return problem.Reply;
        }
    }

    private Reply Flush(Words request)
    {
        if (request.Count > 3 || (request.Count == 3 && !request.Is(2, "SYNC"u8) && !request.Is(2, "ASYNC"u8)))
        {
            return new Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        }

        sources.Clear();
        return Reply.Ok;
    }

    // Returns the digest. A source that does not compile is not kept.
    private string Load(ReadOnlyMemory<byte> source)
    {
        var digest = Script.Of(source).Digest;
        sources.Add(digest, source.Span);
        return digest;
    }

    private byte[]? Find(Words request, int index) => request[index].Length == DigestLength ? sources.Find(request.Text(index)) : null;
}
