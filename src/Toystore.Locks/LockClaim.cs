using System.Security.Cryptography;

namespace Toystore.Locks;

/// <summary>
/// The attempts of one caller to take a lock. An attempt takes the lock, draws a token, and renews the lock. Each id takes the lock at most
/// once, so a renewal proves that the token was drawn while the lock was held: a later holder draws a higher one.
/// </summary>
internal sealed class LockClaim(LockCommands commands)
{
    private readonly string _caller = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private readonly HashSet<string> _mayHold = [];
    private int _attempts;
    private long? _leaseCheckedAt;

    /// <summary>The reason why the cluster has not served the last attempt; null if it has.</summary>
    public string? Failure { get; private set; }

    /// <summary>Makes an attempt. Returns null if the lock is held, or the cluster cannot serve the attempt now.</summary>
    /// <exception cref="ToystoreException">The cluster refuses the request.</exception>
    public async Task<ToystoreLockHandle?> TryAsync()
    {
        var id = commands.IdOf(_caller, ++_attempts);
        switch (Checked(await commands.TakeAsync(id)))
        {
            case CommandOutcome.Nothing:
                _mayHold.Add(id);
                break;
            case CommandOutcome.Text holder when _mayHold.Contains($"{holder}"):
                id = $"{holder}";
                break;
            case CommandOutcome.Text holder when _leaseCheckedAt is not { } last || commands.Time.GetElapsedTime(last) >= ClockSteps.Skew:
                _leaseCheckedAt = commands.Time.GetTimestamp();
                await commands.CorrectLeaseAsync($"{holder}");
                return null;
            case CommandOutcome.Unknown:
                _mayHold.Add(id);
                return null;
            default:
                return null;
        }

        if (Checked(await commands.DrawTokenAsync()) is not CommandOutcome.Number(var token))
        {
            return null;
        }

        var sent = commands.Time.GetTimestamp();
        if (Checked(await commands.RenewAsync(id)) is not CommandOutcome.Text)
        {
            return null;
        }

        if (commands.Time.GetElapsedTime(sent) >= commands.Trusted)
        {
            Failure = $"The cluster took too long for a lease of {commands.Lease}.";
            return null;
        }

        _mayHold.Clear();
        return new ToystoreLockHandle(commands, id, token, sent);
    }

    /// <summary>Frees the lock if an attempt has taken it without getting a handle.</summary>
    public Task GiveUpAsync() => Task.WhenAll(_mayHold.Select(commands.ReleaseAsync));

    private CommandOutcome Checked(CommandOutcome outcome)
    {
        Failure = outcome switch
        {
            CommandOutcome.NotDone(_, var detail) => detail,
            CommandOutcome.Unknown(var detail) => detail,
            CommandOutcome.Invalid invalid => throw ToystoreException.Of(commands.Key, invalid),
            _ => null,
        };
        return outcome;
    }
}
