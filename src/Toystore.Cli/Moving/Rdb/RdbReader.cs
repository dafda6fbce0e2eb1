using System.Globalization;
using System.Text;
using Toystore.Commands.Rdb;
using Toystore.Core;

namespace Toystore.Cli.Moving.Rdb;

/// <summary>
/// Reads the keys of the chosen databases of an RDB file, with one string and one page in memory at a time. All else that the file holds is
/// read too, and counted in the report. A new version adds codes and changes none, so a later file is read unless it has an unknown code.
/// <code>"REDIS" or "VALKEY", the version's digits | records, each after its RdbCode | 0xFF | from version 5 on, u64 checksum</code>
/// </summary>
internal sealed class RdbReader(Stream file, DatabaseChoice choice, MoveReport report)
{
    private const int RedisVersionMax = 14;
    private const int ValkeyVersionMax = 80;
    private const int ReplicationMarkBytes = 40;
    private const int FirstWithChecksum = 5;
    private const string Live = "Import from the running server instead: toystore import redis://HOST:PORT.";

    private readonly RdbInput _input = new(file, ReadLimits.PieceBytesMax);
    private bool _isValkey;

    /// <summary>True if the file is the base of append-only files that have no later writes. Any other base file is refused.</summary>
    public bool IsCompleteBase { get; init; }

    /// <summary>True if a file with these first bytes is an RDB file, or begins with one.</summary>
    public static bool HasHeader(ReadOnlySpan<byte> head) => head.StartsWith("REDIS"u8) || head.StartsWith("VALKEY"u8);

    /// <summary>Returns the parts of all keys. The checksum is compared after the last one.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, cut short or incomplete; the message has the offset.</exception>
    public IEnumerable<KeyPart> Read()
    {
        var version = Version();
        var present = 0L;
        DateTimeOffset? expiresAt = null;
        var hasMetadata = false;
        while (_input.Code(_isValkey) is not RdbCode.End and var code)
        {
            switch (code)
            {
                case var _ when !Enum.IsDefined(code):
                    throw Unknown((byte)code);
                case RdbCode.OpaqueModule:
                    throw RdbInput.Damage(
                        _input.Offset - 1,
                        $"Only the module that wrote the key {MoveReport.Show(_input.String())} can tell where it ends. {Live}"
                    );
                case RdbCode.ValkeySlotImport:
                    throw RdbInput.Damage(
                        _input.Offset - 1,
                        "Valkey wrote this file while it was taking over slots, so it has only some of their keys. Save again when the migration has ended."
                    );
                case RdbCode.Database:
                    present = long.CreateSaturating(_input.Length());
                    break;
                case RdbCode.ExpirySeconds or RdbCode.ExpiryMilliseconds:
                    expiresAt = new UnixTime(
                        code == RdbCode.ExpirySeconds ? 1000 * _input.Integer(4) : _input.Integer(8)
                    ).ToDateTimeOffset();
                    break;
                case RdbCode.KeyMetadata:
                    RdbForeign.SkipKeyMetadata(_input);
                    hasMetadata = true;
                    break;
                case >= RdbCode.SlotSizes and < RdbCode.End:
                    PassOver(code);
                    break;
                default:
                    var name = _input.String();
                    var isWanted = choice.TargetOf(present) is not null;
                    if (!isWanted)
                    {
                        report.LeaveOut(choice.ReasonFor(present), name);
                    }
                    else if (hasMetadata)
                    {
                        report.LeaveOut(
                            "Toystore has no modules. These keys are imported without the data that modules attached to them.",
                            name
                        );
                    }

                    foreach (var part in Parts(code, name, expiresAt, isWanted).Where(_ => isWanted))
                    {
                        yield return part with
                        {
                            Database = choice.TargetOf(present)!.Value,
                        };
                    }

                    expiresAt = null;
                    hasMetadata = false;
                    break;
            }
        }

        CheckEnd(version);
    }

    private int Version()
    {
        var header = _input.Bytes(9);
        _isValkey = header.AsSpan().StartsWith("VALKEY"u8);
        var digits = header.AsSpan(_isValkey ? "VALKEY".Length : "REDIS".Length);
        if (!HasHeader(header) || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var version) || version == 0)
        {
            throw RdbInput.Damage(0, "An RDB file begins with REDIS or VALKEY, and the digits of its version.");
        }

        if (version > (_isValkey ? ValkeyVersionMax : RedisVersionMax))
        {
            report.Remark($"The file has version {version}, which is newer than this Toystore knows, but it has no new kind of record.");
        }

        return version;
    }

    // A record does not state its length, so an unknown one cannot be skipped. Types count up from 0, and other records down from 255.
    private InvalidDataException Unknown(byte code)
    {
        var offset = _input.Offset - 1;
        byte[]? name = null;
        try
        {
            name = code < 128 ? _input.StringOfAtMost(Key.BytesMax) : null;
        }
        catch (InvalidDataException)
        {
            // The code is reported without a name.
        }

        var what = name is null
            ? $"No record that Toystore knows begins with {code}"
            : $"The key {MoveReport.Show(name)} has the unknown type {code}";
        return RdbInput.Damage(offset, $"{what}: the file is damaged, or from a newer server. {Live}");
    }

    private IEnumerable<KeyPart> Parts(RdbCode code, byte[] name, DateTimeOffset? expiresAt, bool isWanted)
    {
        if (code == RdbCode.String)
        {
            yield return _input.StringOfAtMost(ReadLimits.ValueBytesMax) is { } bytes
                ? new KeyPart.Values(name, [new Value(bytes, null, expiresAt)])
                : new KeyPart.Broken(name, ReadLimits.ValueTooLarge);
            yield break;
        }

        if (code is RdbCode.Module or RdbCode.Array)
        {
            var type = code == RdbCode.Module ? RdbForeign.SkipModule(_input) : RdbForeign.SkipArray(_input);
            yield return new KeyPart.Broken(name, MoveReport.UnknownType(type));
            yield break;
        }

        var collection = new RdbCollection(_input, code);
        var pager = new Pager(name, collection.Type, expiresAt);
        foreach (var page in pager.Add(collection.Elements()))
        {
            yield return page;
        }

        if (collection.HasProducers && isWanted)
        {
            report.Remark(MoveReport.Producers, name);
        }

        yield return pager.End(collection.Stream);
    }

    private void PassOver(RdbCode code)
    {
        switch (code)
        {
            case RdbCode.Function:
                report.LeaveOut(MoveReport.Functions, LibraryOf(_input.String()));
                break;
            case RdbCode.EarlyFunction:
                report.LeaveOut(MoveReport.Functions, _input.String());
                _input.String(); // the engine
                if (_input.Length() != 0)
                {
                    _input.String();
                }
                // a description
                _input.String();
                break;
            case RdbCode.ModuleState:
                report.LeaveOut(
                    "Toystore has no modules, and these modules store data outside their keys.",
                    Encoding.ASCII.GetBytes(RdbForeign.SkipModule(_input))
                );
                break;
            case RdbCode.Auxiliary:
                CheckAuxiliary();
                break;
            case RdbCode.Frequency:
                _input.Byte();
                break;
            case RdbCode.IdleTime:
                _input.Length();
                break;
            case RdbCode.DatabaseSizes:
                _ = (_input.Length(), _input.Length());
                break;
            case RdbCode.SlotSizes:
                _ = (_input.Length(), _input.Length(), _input.Length());
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(code));
        }
    }

    // Before 7.0 the field is aof-preamble, and the commands follow in the same file, where CheckEnd finds them.
    private void CheckAuxiliary()
    {
        var offset = _input.Offset - 1;
        var name = _input.String();
        var value = _input.String();
        if (name.AsSpan().SequenceEqual("aof-base"u8) && value is not [(byte)'0'] && !IsCompleteBase)
        {
            throw RdbInput.Damage(
                offset,
                $"This is the base of append-only files (AOF), and lacks all writes and deletes since it was written. {AppendOnlyFiles.Remedy}"
            );
        }
    }

    // The code of a library begins with a line like "#!lua name=carts".
    private static ReadOnlyMemory<byte> LibraryOf(byte[] code)
    {
        var name = code.AsMemory(code.AsSpan().IndexOf("name="u8) is >= 0 and var at ? at + "name=".Length : 0);
        return name.Span.IndexOfAny(" \r\n"u8) is >= 0 and var end ? name[..end] : name;
    }

    private void CheckEnd(int version)
    {
        var offset = _input.Offset;
        var computed = _input.Checksum;
        var stored = version < FirstWithChecksum ? 0 : (ulong)_input.Integer(sizeof(ulong));
        if (stored == 0)
        {
            report.Remark("The file was written without a checksum, so damage within a name or a value cannot be found.");
        }
        else if (stored != computed)
        {
            throw RdbInput.Damage(offset, "The checksum does not match the bytes before it: the file is damaged. Use another copy.");
        }

        // `redis-cli --rdb -` cannot remove the random hexadecimal digits with which a server marks the end of a transfer.
        var end = _input.Offset;
        var left = _input.Left;
        var rest = _input.Bytes((int)Math.Min(left, ReplicationMarkBytes));
        if (left > 0 && !(left == ReplicationMarkBytes && Array.TrueForAll(rest, static digit => char.IsAsciiHexDigitLower((char)digit))))
        {
            var cause = AppendOnlyFiles.HasCommands(rest)
                ? $"They are the commands of an append-only file (AOF). {AppendOnlyFiles.Remedy}"
                : "Use another copy.";
            throw RdbInput.Damage(end, $"The RDB file ends here, but is followed by {left} {Figures.Plural(left, "byte")}. {cause}");
        }
    }
}
