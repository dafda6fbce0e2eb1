using System.Globalization;
using System.Text;
using Toystore.Calls;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// A Redis command on one key, for <see cref="IToystore.ExecuteAsync"/>. The key is the command's first argument, and its only key.
/// </summary>
/// <param name="Name">The name of the command, such as <c>HINCRBY</c>.</param>
/// <param name="Key">The key.</param>
/// <param name="Arguments">The arguments after the key. The bytes are not copied: never change them.</param>
public sealed record KeyCommand(string Name, Key Key, IReadOnlyList<ReadOnlyMemory<byte>> Arguments)
{
    /// <summary>The longest time for which a node lets a command block.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="WriteOptions.Try"/>
    internal CallTry? Try { get; init; }

    /// <summary>Creates a command whose arguments are strings, numbers or bytes.</summary>
    /// <exception cref="ArgumentException">An argument has another type.</exception>
    public static KeyCommand Of(string name, Key key, params IEnumerable<object> arguments) =>
        new(name, key, [.. arguments.Select(BytesOf)]);

    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', [Name, $"{Key}", .. Arguments.Select(static each => Printable.Of(each.Span))]);

    /// <summary>Returns the request that runs this command.</summary>
    internal CommandRequest ToRequest() =>
        new([new ToystoreCommand(Name, [Databases.NameOf(Key), .. Arguments])])
        {
            Database = Databases.Of(Key.Span),
            IsOnOneKey = true,
            Try = Try,
        };

    /// <summary>Returns the bytes of an argument.</summary>
    internal static ReadOnlyMemory<byte> BytesOf(object argument) =>
        argument switch
        {
            ReadOnlyMemory<byte> bytes => bytes,
            byte[] bytes => bytes,
            Key key => key.Memory,
            string text => Encoding.UTF8.GetBytes(text),
            double.PositiveInfinity => "+inf"u8.ToArray(),
            double.NegativeInfinity => "-inf"u8.ToArray(),
            int or long or uint or ulong or double or decimal => Encoding.ASCII.GetBytes(
                Convert.ToString(argument, CultureInfo.InvariantCulture)!
            ),
            _ => throw new ArgumentException(
                $"An argument must be a string, a number or bytes, not {argument?.GetType().Name ?? "null"}.",
                nameof(argument)
            ),
        };
}

/// <summary>The outcome of a command or a transaction: its reply as RESP2 has it, or a failure.</summary>
public abstract record CommandOutcome
{
    private CommandOutcome() { }

    /// <summary>A null reply.</summary>
    public sealed record Nothing : CommandOutcome;

    /// <summary>An integer reply.</summary>
    public sealed record Number(long Value) : CommandOutcome;

    /// <summary>A string reply, which is also the form of <c>OK</c> and of scores.</summary>
    public sealed record Text(ReadOnlyMemory<byte> Bytes) : CommandOutcome
    {
        /// <summary>Returns the bytes decoded as UTF-8.</summary>
        public override string ToString() => Encoding.UTF8.GetString(Bytes.Span);
    }

    /// <summary>An array reply. An error that a script has put into it is an <see cref="Invalid"/>.</summary>
    public sealed record Many(IReadOnlyList<CommandOutcome> Items) : CommandOutcome
    {
        /// <inheritdoc/>
        public override string ToString() => $"[{string.Join(", ", Items)}]";
    }

    /// <summary>A transaction wrote nothing, because the command at this index did not return its expected reply.</summary>
    public sealed record ConditionFailed(int Index) : CommandOutcome;

    /// <summary>The command was not run, and will not run later either.</summary>
    public sealed record NotDone(NotDoneReason Reason, string Detail) : CommandOutcome
    {
        /// <summary>True if no node could be reached at all.</summary>
        internal HiddenFlag IsUnreachable { get; init; }
    }

    /// <summary>The command may have run, or may still run. Sending it again may apply it twice.</summary>
    public sealed record Unknown(string Detail) : CommandOutcome;

    /// <summary>The command was not run: it is invalid, or does not fit what the key holds.</summary>
    public sealed record Invalid(string Problem) : CommandOutcome
    {
        /// <summary>True if the key holds another type than the command needs.</summary>
        public bool IsWrongType { get; init; }

        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }

    /// <summary>Returns the failure as that of a write, so that both are reported the same way; null for a reply.</summary>
    internal ElementWriteOutcome? AsFailure() =>
        this switch
        {
            NotDone(var reason, var detail) => new ElementWriteOutcome.NotDone(reason, detail),
            Unknown(var detail) => new ElementWriteOutcome.Unknown(detail),
            Invalid invalid => new ElementWriteOutcome.Invalid(invalid.Problem) { IsWrongType = invalid.IsWrongType },
            _ => null,
        };

    /// <summary>Returns the outcome of a command that has failed as a write has.</summary>
    internal static CommandOutcome OfFailure(ElementWriteOutcome failure) =>
        failure switch
        {
            ElementWriteOutcome.NotDone(var reason, var detail) => new NotDone(reason, detail),
            ElementWriteOutcome.Invalid invalid => new Invalid(invalid.Problem)
            {
                IsWrongType = invalid.IsWrongType,
                IsDenied = invalid.IsDenied,
            },
            ElementWriteOutcome.Unknown(var detail) => new Unknown(detail),
            _ => throw new InvalidOperationException($"No failure: {failure}."),
        };
}
