using Toystore.Core;

namespace Toystore;

/// <summary>Extension methods for transactions, scripts and commands with any keys.</summary>
public static class ToystoreTransactions
{
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);

    /// <summary>Creates an empty transaction. Nothing is written before <see cref="ToystoreTransaction.CommitAsync"/>.</summary>
    public static ToystoreTransaction CreateTransaction(this IToystore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return new ToystoreTransaction(store);
    }

    /// <summary>
    /// Lets <paramref name="build"/> fill a transaction, and commits it. If a value that it read through the transaction has changed
    /// meanwhile, it is called again with a new transaction, for up to 5 seconds. Other failed conditions are returned, not retried. If
    /// the function commits the transaction itself, it is not committed again.
    /// </summary>
    /// <exception cref="ToystoreException">The commit failed, or conflicts went on (<see cref="ToystoreError.Conflict"/>).</exception>
    public static async ValueTask<TransactionResult> TransactAsync(
        this IToystore store,
        Func<ToystoreTransaction, Task> build,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(build);
        ConflictBackoff? backoff = null;
        do
        {
            var transaction = store.CreateTransaction();
            await build(transaction);
            var result = await transaction.CommitOnceAsync(cancellationToken);
            if (!result.IsConflict)
            {
                return result;
            }

            backoff ??= new ConflictBackoff(RetryTime, TimeProvider.System); // so that even a slow function is retried
        } while (await backoff.TryWaitAsync(cancellationToken));

        throw new ToystoreException(
            "The transaction was not committed, because other clients kept changing its keys. Retry, or use a script."
        )
        {
            Reason = ToystoreError.Conflict,
        };
    }

    /// <summary>Runs a Lua script atomically, and returns its reply. A script that raises or returns an error writes nothing.</summary>
    /// <param name="store">The store.</param>
    /// <param name="script">The source. Nodes cache its compiled form, so keep it constant and pass values as arguments.</param>
    /// <param name="keys">The script's <c>KEYS</c>, from any slots.</param>
    /// <param name="arguments">The script's <c>ARGV</c>: strings, numbers or bytes.</param>
    /// <param name="cancellationToken">Cancels the call before it is sent.</param>
    /// <exception cref="ToystoreException">The script failed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static ValueTask<CommandOutcome> EvaluateAsync(
        this IToystore store,
        string script,
        IReadOnlyList<Key> keys,
        IReadOnlyList<object>? arguments = null,
        CancellationToken cancellationToken = default
    ) => store.RequireReplyAsync("The script", new CommandRequest([EvalOf(script, keys, arguments)]), cancellationToken);

    /// <summary>
    /// Runs any Redis command about keys, and returns its reply. The arguments are keys, strings, numbers or bytes. A command that blocks
    /// returns <see cref="CommandOutcome.Nothing"/> after <see cref="KeyCommand.WaitMax"/> at the latest.
    /// </summary>
    /// <exception cref="ToystoreException">The command failed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static ValueTask<CommandOutcome> CallAsync(
        this IToystore store,
        string command,
        IReadOnlyList<object> arguments,
        CancellationToken cancellationToken = default
    ) => store.RequireReplyAsync(command, new CommandRequest([ToystoreCommand.Of(command, arguments)]), cancellationToken);

    /// <summary>Returns the command that runs a script.</summary>
    internal static ToystoreCommand EvalOf(string script, IReadOnlyList<Key> keys, IReadOnlyList<object>? arguments)
    {
        ArgumentNullException.ThrowIfNull(script);
        ArgumentNullException.ThrowIfNull(keys);
        return ToystoreCommand.Of("EVAL", [script, keys.Count, .. keys, .. arguments ?? []]);
    }

    /// <summary>Runs a request, and throws if it fails. <paramref name="operation"/> is the subject of the exception's message.</summary>
    internal static async ValueTask<CommandOutcome> RequireReplyAsync(
        this IToystore store,
        string operation,
        CommandRequest request,
        CancellationToken cancellationToken
    ) =>
        await store.RunAsync(request, cancellationToken) switch
        {
            // The node's own words say which command met the wrong type.
            CommandOutcome.Invalid { IsWrongType: true, Problem: var problem } => throw new ToystoreException(
                $"{operation} failed. {problem}"
            )
            {
                Reason = ToystoreError.WrongType,
            },
            var failure when failure.AsFailure() is not null => throw ToystoreException.Of(operation, key: default, failure),
            var reply => reply,
        };
}
