using System.Diagnostics;
using System.Text;
using Toystore.Commands;
using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// Runs commands for an <see cref="InMemoryToystore"/> as a leader does: on a keyspace, again and again until they have all their keys.
/// The store holds its lock, and answers every call at once.
/// </summary>
internal sealed class InMemoryCommands(InMemoryToystore store) : ICommandRunner
{
    private static readonly Reply NoServer = new Reply.Error("ERR InMemoryToystore has no server commands: test this with a real node.");

    private readonly NodeRandom _random = new(1);
    private readonly InMemoryKeys _stored = new(store);

    /// <summary>Runs a request once, without waiting.</summary>
    public InMemoryAttempt Run(CommandRequest request)
    {
        try
        {
            var parsed = ParsedRequest.Of(request);
            if (parsed.Transaction is { } transaction)
            {
                return new InMemoryAttempt(parsed.OutcomeOf(Run(transaction, keys => keys.RunAll(transaction)), store.ValueBytesMax));
            }

            Words words = parsed.Commands[0];
            var wait = words.Command!.WaitsFor?.Invoke(words);
            if (wait is not null && words.Command.BeforeWaitingAsync is { } prepare)
            {
                words = InMemoryKeys.ResultOf(prepare(this, words));
            }

            var outcome = parsed.OutcomeOf(Run(words), store.ValueBytesMax);
            if (outcome is not CommandOutcome.Nothing || wait is not { } time)
            {
                return new InMemoryAttempt(outcome);
            }

            var again = request with { Commands = [new ToystoreCommand(words.Text(0), [.. words.Kept().All.Skip(1)])] };
            return new InMemoryAttempt(outcome, again, time > TimeSpan.Zero ? time : TimeSpan.MaxValue, ReadyIn(words));
        }
        catch (CommandException problem)
        {
            return new InMemoryAttempt(CommandOutcomes.Of(problem.Reply));
        }
    }

    /// <summary>Returns a page of a stream, whose stored form only the commands know.</summary>
    public ElementReadOutcome ReadStream(Key key, ElementReadOptions options) =>
        Run(ElementCommands.ToRead(key, options)) switch
        {
            Reply.Error error => new ElementReadOutcome.Invalid(error.Detail),
            var reply => (ElementReadOutcome?)ElementCommands.PageOf(reply, options.IsRaw) ?? new ElementReadOutcome.NotFound(),
        };

    /// <inheritdoc/>
    ValueTask<Reply> ICommandRunner.RunAsync(Words request) => new(Run(request));

    private static IEnumerable<Key> KeysOf(Words request)
    {
        foreach (var index in request.Command!.KeysOf(request))
        {
            if (request.TryKey(index, out var key))
            {
                yield return key;
            }
        }
    }

    private TimeSpan? ReadyIn(Words request)
    {
        if (request.Command!.FindAwaited?.Invoke(request) is not { Group: not null })
        {
            return null;
        }

        var options = Commands.Streams.ReadOptions.Of(request);
        return KeysOf(request).Min(stream => ReadCommands.ReadyIn(Run(ReadCommands.ToAskReadiness(request, options, stream))));
    }

    private Reply Run(Words request) => Run([request], keys => keys.Run(request));

    private Reply Run(IEnumerable<Words> requests, Func<Keyspace, Reply> run)
    {
        var limits = new KeyspaceLimits(store.ValueBytesMax, store.CollectionBytesMax);
        var keys = new Keyspace(IHasClock.Of(store).GetUtcNow(), _random, limits) { SpansSlots = true };
        var seed = _random.Next();
        var results = new QueryResults(limits.ReplyBytesMax);
        try
        {
            _stored.Open(keys, requests.SelectMany(KeysOf));
            while (true)
            {
                try
                {
                    keys.BeginOperation(seed);
                    keys.UseResults(results);
                    var reply = run(keys);
                    keys.RequireReceivers();
                    _stored.Save(keys);
                    return reply;
                }
                catch (KeysNeededException needed)
                {
                    keys.UndoTo(0);
                    _stored.Open(keys, needed.Keys);
                }
                catch (QueryNeededException needed)
                {
                    keys.UndoTo(0);
                    Answer(needed.Query, results);
                }
            }
        }
        finally
        {
            keys.End();
        }
    }

    private void Answer(Query query, QueryResults results)
    {
        switch (query)
        {
            case Query.MoreKeys(var listing, _):
                Complete(listing);
                break;
            case Query.AllKeys(var listings):
                Complete(listings[0]);
                break;
            case Query.Counts counts:
                results.Add(counts);
                break;
            case Query.Server asked:
                results.Add(asked with { Result = NoServer });
                break;
            case Query.Receivers(var channels):
                foreach (var channel in channels)
                {
                    results.Add(channel, channel.IsSharded ? 0 : store.ListenersOf(Encoding.UTF8.GetString(channel.Bytes.Span)));
                }

                break;
            case Query.Audit audit:
                results.Add(audit);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Complete(KeyListing listing) =>
        listing.ExtendAsync(long.MaxValue, async options => (ListOutcome.Page)await store.ListAsync(options)).GetAwaiter().GetResult();
}
