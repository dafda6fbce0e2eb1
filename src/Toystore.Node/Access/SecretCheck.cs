using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;

namespace Toystore.Node.Access;

/// <summary>
/// Checks the secrets of users. A password takes 0.1 s, and HTTP sends it with every request. So passwords are derived one at a time, on
/// another thread, and right ones are remembered for ten minutes under a key of this process. A name that no user has takes as long as
/// any other. Generated secrets never wait. Safe to call from any thread.
/// </summary>
internal sealed class SecretCheck(TimeProvider time)
{
    /// <summary>The number of wrong passwords for one name that are looked at from one address in a second.</summary>
    public const int FailuresMax = 5;

    private const int WaitingMax = 64; // the last one waits some 6 s
    private const int WaitingOfAddressMax = 32; // many clients may be behind one proxy
    private const int EntriesMax = 4096;
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<UInt128, (Task<string> Hash, long Since)> _derived = []; // under way, or right
    private readonly Dictionary<(string Address, string Name), int> _failures = []; // in the second from _failuresSince on
    private readonly List<string> _waiting = []; // the address of each derivation
    private long _failuresSince;
    private Task _turn = Task.CompletedTask;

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
        if (!isGenerated && FailuresOf(address, name, more: 0) >= FailuresMax)
        {
            return SecretVerdict.Busy;
        }

        var found = user is { NeedsNoSecret: true } ? "" : Among(user, SecretHashes.Quick(secret.Span));
        if (found is null && !isGenerated && access.HasPasswords)
        {
            var recipes = user?.Secrets.Where(SecretHashes.IsDerived).Select(SecretHashes.RecipeOf).Distinct() ?? [];
            foreach (var recipe in recipes.DefaultIfEmpty(SecretHashes.RecipeFor(cluster, name)))
            {
                var id = IdOf(recipe, secret.Span);
                if (Begin(id, recipe, secret, address) is not { } deriving)
                {
                    return SecretVerdict.Busy;
                }

                found = Among(user, await deriving);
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
            FailuresOf(address, name, more: 1);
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

    private static string? Among(User? user, string hash)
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

    // Returns the derivation of a password, which all share who ask at the same time; null if too many wait.
    private Task<string>? Begin(UInt128 id, string recipe, ReadOnlyMemory<byte> secret, string address)
    {
        lock (_lock)
        {
            if (_derived.TryGetValue(id, out var known) && time.GetElapsedTime(known.Since) < Remembered)
            {
                return known.Hash;
            }

            if (_waiting.Count >= WaitingMax || _waiting.Count(other => other == address) >= WaitingOfAddressMax)
            {
                return known.Hash; // a client that has logged in before is not kept out by those who guess
            }

            if (_derived.Count >= EntriesMax)
            {
                _derived.Clear();
            }

            _waiting.Add(address);
            var hash = DeriveAsync(_turn, recipe, secret.ToArray(), address);
            _turn = hash;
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
                _waiting.Remove(address);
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

    private int FailuresOf(string address, string name, int more)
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
    /// <summary>The result for a secret that was not looked at, since too many wait, or were wrong.</summary>
    public static readonly SecretVerdict Busy = new() { IsBusy = true };

    /// <summary>True for <see cref="Busy"/>.</summary>
    public bool IsBusy { get; private init; }
}
