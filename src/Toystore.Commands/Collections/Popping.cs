namespace Toystore.Commands;

/// <summary>Commands that pop from the first of several lists or sorted sets that has elements, and may wait for one.</summary>
internal static class Popping
{
    /// <summary>Returns a command <c>name key [key ...] timeout</c>, such as <c>BLPOP</c>.</summary>
    /// <param name="name">The name of the command.</param>
    /// <param name="type">The type of its keys.</param>
    /// <param name="pop">Pops from a collection, and returns what follows the key in the reply.</param>
    public static StoreCommand Blocking(string name, KeyType type, Func<Collection, IEnumerable<Reply>> pop) =>
        StoreCommand.Atomic(name, -3, (keys, request) =>
        {
            request.Timeout(request.Count - 1);
            return FromFirst(keys, request, Enumerable.Range(1, request.Count - 2), type, pop);
        }) with
        {
            KeyLast = -2,
            WaitsFor = static request => request.Timeout(request.Count - 1),
            AcrossSlotsAsync = static (runner, request) =>
                InTurnAsync(
                    runner,
                    StepsOf(request, Enumerable.Range(1, request.Count - 2)).Select(keys => request.Derive([request[0], .. keys, 0]))
                ),
        };

    /// <summary>
    /// Returns the commands <c>name numkeys key [key ...] end [COUNT count]</c> and its blocking form, such as <c>LMPOP</c>.
    /// </summary>
    /// <param name="name">The name of the command that does not wait.</param>
    /// <param name="type">The type of its keys.</param>
    /// <param name="ends">The words for the lower and the upper end.</param>
    /// <param name="events">The keyspace events of a pop from each end.</param>
    /// <param name="pop">Pops up to so many elements from a collection, from its lower end if true, and returns them.</param>
    public static IEnumerable<StoreCommand> OfMany(
        string name,
        KeyType type,
        (string Low, string High) ends,
        (string Low, string High) events,
        Func<Collection, bool, long, Reply> pop
    )
    {
        return [Form(name, counted: 1), Form($"b{name}", counted: 2) with { WaitsFor = TimeoutOf }];

        StoreCommand Form(string called, int counted) =>
            StoreCommand
                .Atomic(called, -3 - counted, (keys, request) => Run(keys, request, counted))
                .FindsKeys(request => request.CountedKeys(counted)) with
            {
                Events = new EventRule(change => IsFromLowEnd(change.Request, counted) ? events.Low : events.High),
                AcrossSlotsAsync = (runner, request) =>
                {
                    ReadOptions(request, counted, ends);
                    var rest = request.Kept().All.Skip(request.CountedKeys(counted).Last() + 1).Cast<object>().ToList();
                    return InTurnAsync(
                        runner,
                        StepsOf(request, request.CountedKeys(counted)).Select(keys => request.Derive([name, keys.Count, .. keys, .. rest]))
                    );
                },
            };

        // The word for the end follows the keys.
        bool IsFromLowEnd(Words request, int counted) =>
            request.Text(counted + (int)request.Integer(counted) + 1).Equals(ends.Low, StringComparison.OrdinalIgnoreCase);

        // Redis reports wrong options before a wrong timeout.
        TimeSpan? TimeoutOf(Words request)
        {
            ReadOptions(request, counted: 2, ends);
            return request.Timeout(1);
        }

        Reply Run(Keyspace keys, Words request, int counted)
        {
            var (isLow, count) = ReadOptions(request, counted, ends);
            if (counted > 1)
            {
                request.Timeout(1);
            }

            return FromFirst(keys, request, request.CountedKeys(counted), type, collection => [pop(collection, isLow, count)]);
        }
    }

    private static (bool IsLow, long Count) ReadOptions(Words request, int counted, (string Low, string High) ends)
    {
        var keys = request.AtLeast(counted, 1, new Reply.Error("ERR numkeys should be greater than 0"));
        var at = keys < request.Count - counted - 1 ? counted + 1 + (int)keys : throw new CommandException(Errors.Syntax);
        var end = request.Text(at).ToUpperInvariant();
        var hasCount = at + 2 < request.Count && request.Is(at + 1, "COUNT"u8);
        if (end != ends.Low && end != ends.High)
        {
            throw new CommandException(Errors.Syntax);
        }

        var count = hasCount ? request.AtLeast(at + 2, 1, new Reply.Error("ERR count should be greater than 0")) : 1;
        return request.Count == at + (hasCount ? 3 : 1) ? (end == ends.Low, count) : throw new CommandException(Errors.Syntax);
    }

    private static Reply FromFirst(
        Keyspace keys,
        Words request,
        IEnumerable<int> named,
        KeyType type,
        Func<Collection, IEnumerable<Reply>> pop
    )
    {
        foreach (var index in named)
        {
            if (keys.Find(request.Key(index), type) is { } collection)
            {
                return Reply.Of([new Reply.Bulk(request[index]), .. pop(collection)]);
            }
        }

        return Reply.NullArray.Instance;
    }

    private static IEnumerable<List<object>> StepsOf(Words request, IEnumerable<int> keys) =>
        SlotRuns.Of(request, keys).Select(run => run.ConvertAll(key => (object)request[key]));

    private static async ValueTask<Reply> InTurnAsync(ICommandRunner runner, IEnumerable<Words> requests)
    {
        foreach (var request in requests)
        {
            if (await runner.RunAsync(request) is not Reply.NullArray and var reply)
            {
                return reply;
            }
        }

        return Reply.NullArray.Instance;
    }
}
