using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Cli.Moving.Rdb;

/// <summary>
/// Reads the keys of one database of an RDB file, versions 1 to 12, with one string and one page in memory at a time. All else that the
/// file holds is read too, and counted in the report.
/// <code>"REDIS", four digits of the version | records, each after its RdbCode | 0xFF | from version 5 on, u64 checksum</code>
/// </summary>
internal sealed class RdbReader(Stream file, int database, MoveReport report)
{
    private const int VersionMax = 12;
    private const int FirstWithChecksum = 5;
    private const string ModuleLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const string Live = "Import from the running server instead: toystore import redis://HOST:PORT.";

    private readonly RdbInput _input = new(file);

    /// <summary>Returns the parts of all keys. The checksum is compared after the last one.</summary>
    /// <exception cref="InvalidDataException">The file is damaged or cut short; the message has the offset.</exception>
    public IEnumerable<KeyPart> Read()
    {
        var version = Version();
        var (present, expiresAt) = (0L, default(DateTimeOffset?));
        while ((RdbCode)_input.Byte() is not RdbCode.End and var code)
        {
            switch (code)
            {
                case var _ when !Enum.IsDefined(code):
                    throw RdbInput.Damage(_input.Offset - 1, $"No record begins with {(byte)code}: the file is damaged.");
                case RdbCode.OpaqueModule:
                    throw RdbInput.Damage(_input.Offset - 1, $"Only the module that wrote this key can tell where it ends. {Live}");
                case RdbCode.Database:
                    present = long.CreateSaturating(_input.Length());
                    break;
                case RdbCode.ExpirySeconds or RdbCode.ExpiryMilliseconds:
                    expiresAt = new UnixTime(
                        code == RdbCode.ExpirySeconds ? 1000 * _input.Integer(4) : _input.Integer(8)
                    ).ToDateTimeOffset();
                    break;
                case >= RdbCode.SlotSizes:
                    PassOver(code);
                    break;
                default:
                    var (name, isWanted) = (_input.String(), present == database);
                    if (!isWanted)
                    {
                        report.LeaveOut(MoveReport.OtherDatabase(present), name);
                    }

                    foreach (var part in Parts(code, name, expiresAt, isWanted).Where(_ => isWanted))
                    {
                        yield return part;
                    }

                    expiresAt = null;
                    break;
            }
        }

        CheckEnd(version);
    }

    private int Version()
    {
        var header = _input.Bytes(9);
        if (header.AsSpan().StartsWith("VALKEY"u8))
        {
            throw RdbInput.Damage(0, $"This is Valkey's own form of an RDB file, which Toystore does not read. {Live}");
        }

        if (
            !header.AsSpan().StartsWith("REDIS"u8)
            || !int.TryParse(header.AsSpan(5), NumberStyles.None, CultureInfo.InvariantCulture, out var version)
        )
        {
            throw RdbInput.Damage(0, "An RDB file begins with REDIS and four digits. If this one is compressed, unpack it.");
        }

        return version is >= 1 and <= VersionMax
            ? version
            : throw RdbInput.Damage(5, $"The file has version {version}, and Toystore reads 1 to {VersionMax}. {Live}");
    }

    private IEnumerable<KeyPart> Parts(RdbCode code, byte[] name, DateTimeOffset? expiresAt, bool isWanted)
    {
        if (code == RdbCode.String)
        {
            yield return _input.StringUnlessHuge() is { } bytes
                ? new KeyPart.Values(name, [new Value(bytes, null, expiresAt)])
                : new KeyPart.Broken(name, $"The value has more than {RdbInput.StringBytesMax >> 20} MiB.");
            yield break;
        }

        if (code == RdbCode.Module)
        {
            yield return new KeyPart.Broken(name, MoveReport.ModuleType(PassOverModule()));
            yield break;
        }

        var collection = new RdbCollection(_input, code);
        var pager = new Pager(name, collection.Type, expiresAt);
        foreach (var page in pager.Add(collection.Elements()))
        {
            yield return page;
        }

        if (collection.HasExpiringFields && isWanted)
        {
            report.LeaveOut(MoveReport.FieldsExpire, name);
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
                _ = _input.Length() == 0 ? null : _input.String(); // a description
                _input.String();
                break;
            case RdbCode.ModuleState:
                report.LeaveOut(
                    "Toystore has no modules, and these keep data beside their keys.",
                    Encoding.ASCII.GetBytes(PassOverModule())
                );
                break;
            case RdbCode.Auxiliary:
                _ = (_input.String(), _input.String());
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

    // A module's id is nine letters of its type and ten bits of a version. Each of its values follows a number that tells its form.
    private string PassOverModule()
    {
        var id = _input.Length();
        while (_input.Length() is not 0 and var form)
        {
            _ = form switch
            {
                1 or 2 => (long)_input.Length(),
                3 => _input.Integer(sizeof(float)),
                4 => _input.Integer(sizeof(double)),
                5 => _input.StringUnlessHuge()?.Length ?? 0,
                _ => throw RdbInput.Damage(_input.Offset - 1, "The data of a module are damaged."),
            };
        }

        return string.Concat(Enumerable.Range(0, 9).Select(index => ModuleLetters[(int)((id >> (58 - (6 * index))) & 63)]));
    }

    // The code of a library begins with a line like "#!lua name=carts".
    private static ReadOnlyMemory<byte> LibraryOf(byte[] code)
    {
        var name = code.AsMemory(code.AsSpan().IndexOf("name="u8) is >= 0 and var at ? at + "name=".Length : 0);
        return name.Span.IndexOfAny(" \r\n"u8) is >= 0 and var end ? name[..end] : name;
    }

    private void CheckEnd(int version)
    {
        var (offset, computed) = (_input.Offset, _input.Checksum);
        var stored = version < FirstWithChecksum ? 0 : (ulong)_input.Integer(sizeof(ulong));
        if (stored == 0)
        {
            report.Remark("The file was written without a checksum, so damage within a name or a value cannot be found.");
        }
        else if (stored != computed)
        {
            throw RdbInput.Damage(
                offset,
                "The checksum here is not that of the bytes before it: one of them is damaged. Use another copy."
            );
        }

        if (_input.Left > 0)
        {
            throw RdbInput.Damage(
                _input.Offset,
                $"The RDB file ends here, and {_input.Left} bytes follow. If it is an append-only file, have redis-server load it and SAVE."
            );
        }
    }
}
