using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

[Integration]
public sealed class ShardLogTests : IDisposable
{
    private static readonly byte[] Batch = [0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 1, (byte)'k']; // deletes k

    private readonly TemporaryDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void A_file_that_was_cut_short_anywhere_is_damaged_if_another_one_follows_it()
    {
        var directory = Directory.CreateDirectory(_temporary["shard"]).FullName;
        File.WriteAllBytes(Path.Combine(directory, "000004.log"), []);
        using var log = new ShardLog(directory, lastChange: 0);
        Assert.All([log.Append(Batch), log.Append(Batch), log.Sync()], error => Assert.Equal(default, error));
        log.SwitchTo(log.CreateNext());
        var first = log.Full!;
        Assert.Equal(default, log.Append(Batch));
        Assert.Null(LogCheck.FindInLogs(directory));

        var whole = File.ReadAllBytes(first);
        for (var cut = 1; cut < whole.Length; cut++)
        {
            File.WriteAllBytes(first, whole[..cut]);
            Assert.Equal(first, LogCheck.FindInLogs(directory)?.File);
        }
    }
}
