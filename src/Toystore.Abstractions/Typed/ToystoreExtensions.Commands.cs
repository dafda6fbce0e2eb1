using System.Runtime.CompilerServices;
using Toystore.Core;

namespace Toystore;

/// <content>Counters, and commands that throw.</content>
public static partial class ToystoreExtensions
{
    /// <summary>
    /// Adds to a counter atomically, and returns the sum. A key without a value counts as 0. Read it with <c>GetAsync&lt;long&gt;</c>.
    /// </summary>
    /// <exception cref="ToystoreException">The key holds no integer, a majority of the voters cannot be reached, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static async ValueTask<long> IncrementAsync(
        this IToystore store,
        Key key,
        long by = 1,
        CancellationToken cancellationToken = default
    )
    {
        var outcome = await store.ExecuteAsync(KeyCommand.Of("INCRBY", key, by), cancellationToken);
        return ((CommandOutcome.Number)RequireCounted(key, outcome)).Value;
    }

    /// <summary>
    /// Adds to a counter, and gives it a time to live unless it has one, in one atomic operation. So the counter expires
    /// <paramref name="expiry"/> after its first increment. Returns the sum.
    /// </summary>
    /// <inheritdoc cref="IncrementAsync(IToystore, Key, long, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static async ValueTask<long> IncrementAsync(
        this IToystore store,
        Key key,
        long by,
        TimeSpan expiry,
        CancellationToken cancellationToken = default
    )
    {
        if (TimeToLive.MillisecondsOf(store, expiry) is not { } milliseconds)
        {
            return await store.IncrementAsync(key, by, cancellationToken);
        }

        ToystoreCommand[] commands = [ToystoreCommand.Of("INCRBY", key, by), ToystoreCommand.Of("PEXPIRE", key, milliseconds, "NX")];
        var outcome = await store.RunAsync(new CommandRequest(commands) { IsTransaction = true }, cancellationToken);
        var replies = (CommandOutcome.Many)RequireCounted(key, outcome);
        return ((CommandOutcome.Number)replies.Items[0]).Value;
    }

    /// <summary>Runs a command and returns its reply.</summary>
    /// <exception cref="ToystoreException">The command has failed.</exception>
    internal static async ValueTask<CommandOutcome> ReplyAsync(
        this IToystore store,
        KeyCommand command,
        CancellationToken cancellationToken
    ) => Require(command.Key, await store.ExecuteAsync(command, cancellationToken));

    private static CommandOutcome RequireCounted(Key key, CommandOutcome outcome) =>
        outcome is CommandOutcome.Invalid invalid && invalid.Problem.Contains("value is not an integer", StringComparison.Ordinal)
            ? throw ToystoreException.Of(key, invalid with { IsWrongType = true })
            : Require(key, outcome);

    private static CommandOutcome Require(Key key, CommandOutcome outcome) =>
        outcome.AsFailure() is null ? outcome : throw ToystoreException.Of(key, outcome);
}
