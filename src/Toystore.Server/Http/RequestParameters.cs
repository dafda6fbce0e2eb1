using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>The parameters that a request can have in its headers and its query.</summary>
[Flags]
internal enum Parameters
{
    None = 0,
    Key = 1,
    Context = 2,
    W = 4,
    R = 8,
    Policy = 16,
    Durability = 32,
    ExpiresAt = 64,
    Ttl = 128,
    RequestId = 256,
    Timeout = 512,
    Sloppy = 1024,
    Touch = 2048,
    Expiry = ExpiresAt | Ttl,
    Read = Key | R | Policy | Timeout | Sloppy | Touch,
    Delete = Key | Context | W | Policy | Durability | RequestId | Timeout | Sloppy,
    Put = Delete | Expiry,
}

/// <summary>
/// The parameters of one request, as text. Each may stand in a header (<c>Toystore-W: 2</c>) or in the query (<c>?w=2</c>), but only once.
/// A header that does not apply to the request is ignored. A query parameter that does not apply is refused, since it is probably part of a
/// key whose question mark was not escaped.
/// </summary>
internal struct RequestParameters
{
    private const string Prefix = "Toystore-";

    private InlineArray12<string?> _texts; // one for each bit of Parameters

    public Parameters Given { get; private set; }

    public byte[]? Key { get; private set; }

    /// <summary>The text of one parameter; null if it is not given.</summary>
    public readonly string? this[Parameters parameter] => _texts[BitOperations.Log2((uint)parameter)];

    public static bool TryRead(
        IHeaderDictionary headers,
        ReadOnlySpan<char> query,
        Parameters allowed,
        out RequestParameters parameters,
        [NotNullWhen(false)] out string? problem
    )
    {
        parameters = default;
        problem = null;
        foreach (var header in headers)
        {
            var parameter = OfHeader(header.Key) & allowed;
            if (parameter != Parameters.None && !parameters.Take(parameter, header.Value.ToString(), out problem))
            {
                return false;
            }
        }

        var reader = new QueryReader(query);
        while (reader.Next(out var name, out var value))
        {
            var parameter = Named(name) & allowed;
            if (parameter == Parameters.None)
            {
                problem = $"The query parameter '{name}' is unknown. If it is part of the key, write the question mark before it as %3F.";
                return false;
            }

            if (!PercentEncoding.TryDecode(value, parameter == Parameters.Key ? Core.Key.BytesMax : int.MaxValue, out var bytes))
            {
                problem =
                    $"The query parameter '{name}' cannot be read: write each byte that is not a letter or digit as % and two hexadecimal digits"
                    + (parameter == Parameters.Key ? $", and at most {Core.Key.BytesMax} bytes." : ".");
                return false;
            }

            if (parameter == Parameters.Key)
            {
                parameters.Key = bytes;
            }

            if (!parameters.Take(parameter, parameter == Parameters.Key ? string.Empty : Encoding.UTF8.GetString(bytes), out problem))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Reads the key from the path, or from the query if the path ends before the key. The query can hold the byte 0, which servers refuse
    /// in paths.
    /// </summary>
    public readonly bool TryReadKey(ReadOnlySpan<char> path, out Core.Key key, [NotNullWhen(false)] out string? problem)
    {
        key = default;
        problem = null;
        if (!path.IsEmpty && Key is null)
        {
            return PercentEncoding.TryDecodeKey(path, out key, out problem);
        }

        if (!path.IsEmpty)
        {
            problem = "There is a key in the path and another in the query; send one of them.";
        }
        else if (!Core.Key.TryCreate(Key, out key))
        {
            problem = "There is no key. A key has 1 to 4096 bytes. Put it after /v1/keys/, or in the query as key=.";
        }

        return problem is null;
    }

    /// <summary>Reads the options of a read; null if no parameter is given, so that most requests allocate none.</summary>
    public readonly bool TryReadOptions(out ReadOptions? options, [NotNullWhen(false)] out string? problem)
    {
        options = null;
        problem = null;
        if ((Given & ~Parameters.Key) == Parameters.None)
        {
            return true;
        }

        if (
            ParameterText.TryCount("Toystore-R", this[Parameters.R], int.MaxValue, out var r, out problem)
            && ParameterText.TryPolicy(this[Parameters.Policy], out var policy, out problem)
            && ParameterText.TryTimeout(this[Parameters.Timeout], out var timeout, out problem)
            && ParameterText.TryBoolean("Toystore-Sloppy", this[Parameters.Sloppy], out var sloppy, out problem)
            && ParameterText.TryBoolean("Toystore-Touch", this[Parameters.Touch], out var touches, out problem)
        )
        {
            options = new ReadOptions
            {
                R = r,
                Policy = policy,
                Timeout = timeout,
                Sloppy = sloppy,
                IsNoTouch = touches == false,
            };
        }

        return problem is null;
    }

    /// <summary>Reads the options of a write, and its condition. Both are null if there is nothing to say.</summary>
    /// <param name="headers">The headers of the request, conditional ones included.</param>
    /// <param name="options">The options, with the precondition if the store can check it.</param>
    /// <param name="condition">The condition, if it names entity tags, which the HTTP endpoint checks itself. The options are never null
    /// then.</param>
    /// <param name="problem">The reason why a parameter is invalid; null if all are valid.</param>
    public readonly bool TryWriteOptions(
        IHeaderDictionary headers,
        out WriteOptions? options,
        out WriteCondition? condition,
        [NotNullWhen(false)] out string? problem
    )
    {
        options = null;
        condition = null;
        problem = null;
        var ifMatch = headers.IfMatch;
        var ifNoneMatch = headers.IfNoneMatch;
        if ((Given & ~Parameters.Key) == Parameters.None && ifMatch.Count == 0 && ifNoneMatch.Count == 0)
        {
            return true;
        }

        if (
            WriteCondition.TryRead(ifMatch, ifNoneMatch, out var asked, out problem)
            && ParameterText.TryCount("Toystore-W", this[Parameters.W], int.MaxValue, out var w, out problem)
            && ParameterText.TryPolicy(this[Parameters.Policy], out var policy, out problem)
            && ParameterText.TryDurability(this[Parameters.Durability], out var durability, out problem)
            && ParameterText.TryRequestId(this[Parameters.RequestId], out var requestId, out problem)
            && ParameterText.TryTimeout(this[Parameters.Timeout], out var timeout, out problem)
            && ParameterText.TryBoolean("Toystore-Sloppy", this[Parameters.Sloppy], out var sloppy, out problem)
        )
        {
            condition = asked is { Precondition: null } ? asked : null;
            options = new WriteOptions
            {
                Context = this[Parameters.Context] is { Length: > 0 } context
                    ? new ContextToken(context)
                    : (asked?.Precondition as Precondition.Unchanged)?.Since,
                W = w,
                Policy = policy,
                Precondition = asked?.Precondition,
                RequestId = requestId,
                Durability = durability,
                Timeout = timeout,
                Sloppy = sloppy,
            };
        }

        return problem is null;
    }

    /// <summary>Returns the parameter that a header stands for, if any.</summary>
    public static Parameters OfHeader(string header)
    {
        if (header.Length == 15 && header.Equals("Idempotency-Key", StringComparison.OrdinalIgnoreCase))
        {
            return Parameters.RequestId;
        }

        if (header.Length is <= 9 or > 25 || !header.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
        {
            return Parameters.None;
        }

        Span<char> name = stackalloc char[16];
        var length = header.AsSpan(Prefix.Length).ToLowerInvariant(name);
        return Named(name[..length]) & ~Parameters.Key;
    }

    /// <summary>Returns the parameter with a name in the query, if any.</summary>
    public static Parameters Named(ReadOnlySpan<char> name) =>
        name switch
        {
            "key" => Parameters.Key,
            "context" => Parameters.Context,
            "w" => Parameters.W,
            "r" => Parameters.R,
            "policy" => Parameters.Policy,
            "durability" => Parameters.Durability,
            "expires-at" => Parameters.ExpiresAt,
            "ttl" => Parameters.Ttl,
            "request-id" => Parameters.RequestId,
            "timeout" => Parameters.Timeout,
            "sloppy" => Parameters.Sloppy,
            "touch" => Parameters.Touch,
            _ => Parameters.None,
        };

    private bool Take(Parameters parameter, string value, [NotNullWhen(false)] out string? problem)
    {
        if ((Given & parameter) != Parameters.None)
        {
            problem = $"The parameter {parameter} is given twice. Send it once, as a header or in the query.";
            return false;
        }

        Given |= parameter;
        problem = null;
        _texts[BitOperations.Log2((uint)parameter)] = value;
        return true;
    }
}
