using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;

namespace Toystore.Node.Access;

/// <summary>
/// Checks the secrets of users. Hashing a password takes 0.1 s, and HTTP sends the password with every request. So passwords are hashed one
/// at a time, on another thread, and correct ones are cached for ten minutes under a random key of this process. An unknown user name takes
/// as long as a known one. Generated secrets need only a quick hash, and never wait. Safe to call from any thread.
/// </summary>
internal sealed class SecretCheck(TimeProvider time)
{
    /// <summary>The number of wrong passwords per second, for one name from one address, after which no more are checked.</summary>
    public const int FailuresMax = 5;

    private const int WaitingMax = 64; // the last one waits some 6 s
    private const int WaitingOfAddressMax = 32; // many clients may be behind one proxy
    private const int EntriesMax = 4096;
    private static readonly TimeSpan RememberedFor = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<UInt128, (Task<string> Hash, long Since)> _derived = []; // in progress, or of correct passwords
    private readonly Dictionary<(string Address, string Name), int> _failures = []; // in the second after _failuresSince
    private readonly List<string> _waitingAddresses = []; // the address of each derivation
    private long _failuresSince;
    private Task _lastDerivation = Task.CompletedTask;

    /// <summary>Checks a secret.</summary>
    /// <param name="access">The users.</param>
    /// <param name="cluster">The id of the cluster.</param>
    /// <param name="name">The name that the client gave.</param>
    /// <param name="secret">The secret, which must not change until the check has ended.</param>
    /// <param name="address">The address of the client, without its port.</param>
    public async ValueTask<SecretVerdict> CheckAsync(
        AccessSection access,
        ClusterId cluster,
        string name,
        ReadOnlyMemory<byte> secret,
        string address
    )
    {
        var user = access.Find(name);
        var isGenerated = SecretHashes.LooksGenerated(secret.Span);
        if (!isGenerated && CountFailures(address, name, more: 0) >= FailuresMax)
        {
            return SecretVerdict.Busy;
        }

        var found = user is { NeedsNoSecret: true } ? "" : FindMatchingHash(user, SecretHashes.Quick(secret.Span));
        if (found is null && !isGenerated && access.HasPasswords)
        {
            var recipes = user?.Secrets.Where(SecretHashes.IsDerived).Select(SecretHashes.RecipeOf).Distinct() ?? [];
            foreach (var recipe in recipes.DefaultIfEmpty(SecretHashes.RecipeFor(cluster, name)))
            {
                var id = IdOf(recipe, secret.Span);
                if (FindOrBeginDerivation(id, recipe, secret, address) is not { } deriving)
                {
                    return SecretVerdict.Busy;
                }

                found = FindMatchingHash(user, await deriving);
                if (found is not null)
                {
                    break;
                }

                Forget(id);
            }
        }

        if (found is not null && user is { IsOn: true })
        {
            return new SecretVerdict(user, found);
        }

        if (!isGenerated)
        {
            CountFailures(address, name, more: 1);
        }

        return default;
    }

    /// <summary>Returns the hash under which a new secret of a user is kept.</summary>
    public static async Task<string> HashAsync(ClusterId cluster, string name, string secret)
    {
        var bytes = Encoding.UTF8.GetBytes(secret);
        return SecretHashes.LooksGenerated(bytes)
            ? SecretHashes.Quick(bytes)
            : await OwnThread.RunAsync(() => SecretHashes.Derive(SecretHashes.RecipeFor(cluster, name), bytes));
    }

    private static string? FindMatchingHash(User? user, string hash)
    {
        foreach (var own in user?.Secrets ?? [])
        {
            if (CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(own.AsSpan()), MemoryMarshal.AsBytes(hash.AsSpan())))
            {
                return own;
            }
        }

        return null;
    }

    private UInt128 IdOf(string recipe, ReadOnlySpan<byte> secret) =>
        BitConverter.ToUInt128(HMACSHA256.HashData(_key, (byte[])[.. Encoding.ASCII.GetBytes(recipe), .. secret]));

    // Returns the task that hashes a password, which concurrent checks of the same password share; null if the queue is full.
    private Task<string>? FindOrBeginDerivation(UInt128 id, string recipe, ReadOnlyMemory<byte> secret, string address)
    {
        lock (_lock)
        {
            if (_derived.TryGetValue(id, out var known) && time.GetElapsedTime(known.Since) < RememberedFor)
            {
                return known.Hash;
            }

            if (_waitingAddresses.Count >= WaitingMax || _waitingAddresses.Count(other => other == address) >= WaitingOfAddressMax)
            {
                return known.Hash; // an expired entry still serves, so that password guessers cannot lock out a known client
            }

            if (_derived.Count >= EntriesMax)
            {
                _derived.Clear();
            }

            _waitingAddresses.Add(address);
            var hash = DeriveAsync(_lastDerivation, recipe, secret.ToArray(), address);
            _lastDerivation = hash;
            _derived[id] = (hash, time.GetTimestamp());
            return hash;
        }
    }

    private async Task<string> DeriveAsync(Task before, string recipe, byte[] secret, string address)
    {
        await Task.WhenAny(before);
        try
        {
            return await OwnThread.RunAsync(() => SecretHashes.Derive(recipe, secret));
        }
        finally
        {
            lock (_lock)
            {
                _waitingAddresses.Remove(address);
            }
        }
    }

    private void Forget(UInt128 id)
    {
        lock (_lock)
        {
            _derived.Remove(id);
        }
    }

    // Adds `more` to this second's failures of a name from an address, and returns the total.
    private int CountFailures(string address, string name, int more)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_failuresSince) >= Second)
            {
                _failures.Clear();
                _failuresSince = time.GetTimestamp();
            }

            var failures = _failures.GetValueOrDefault((address, name)) + more;
            if (more > 0 && (failures > 1 || _failures.Count < 16 * EntriesMax))
            {
                _failures[(address, name)] = failures;
            }

            return failures;
        }
    }
}

/// <summary>The result of checking a secret; <c>default</c> for a wrong one.</summary>
/// <param name="User">The user whom the secret lets in; null if it lets nobody in.</param>
/// <param name="Hash">The hash that it has matched; empty for a user who needs no secret.</param>
internal readonly record struct SecretVerdict(User? User, string Hash)
{
    /// <summary>The result for a secret that was not checked, because too many checks are queued or have failed.</summary>
    public static readonly SecretVerdict Busy = new() { IsBusy = true };

    /// <summary>True for <see cref="Busy"/>.</summary>
    public bool IsBusy { get; private init; }
}
