using System.Globalization;
using Toystore.Core;

namespace Toystore;

/// <content>Counters, and commands that throw.</content>
public static partial class ToystoreExtensions
{
    /// <summary>
    /// Adds to a counter atomically, and returns the sum. A key without a value counts as 0. Read it with <c>GetAsync&lt;long&gt;</c>.
    /// </summary>
    /// <exception cref="ToystoreException">The key holds no integer, a majority of its owners cannot be reached, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static async ValueTask<long> IncrementAsync(
        this IToystore store,
        Key key,
        long by = 1,
        CancellationToken cancellationToken = default
    )
    {
        var outcome = await store.ExecuteAsync(KeyCommand.Of("INCRBY", key, by), cancellationToken);
        if (outcome is CommandOutcome.Invalid { Problem: "value is not an integer or out of range" } notANumber)
        {
            throw ToystoreException.Of(key, notANumber with { IsWrongType = true });
        }

        if (outcome is not CommandOutcome.Invalid { IsNotOffered: true })
        {
            return ((CommandOutcome.Number)Require(key, outcome)).Value;
        }

        var updated = await store.UpdateAsync(key, new Update.Add(by), LastWrite, cancellationToken);
        return updated is WriteOutcome.Done { Update.Value: { } sum }
            ? long.Parse(sum.Bytes.Span, CultureInfo.InvariantCulture)
            : throw ToystoreException.Of(key, updated);
    }

    /// <summary>Runs a command and returns its reply.</summary>
    /// <exception cref="ToystoreException">The command has failed.</exception>
    internal static async ValueTask<CommandOutcome> ReplyAsync(
        this IToystore store,
        KeyCommand command,
        CancellationToken cancellationToken
    ) => Require(command.Key, await store.ExecuteAsync(command, cancellationToken));

    private static CommandOutcome Require(Key key, CommandOutcome outcome) =>
        outcome.AsFailure() is null ? outcome : throw ToystoreException.Of(key, outcome);
}
