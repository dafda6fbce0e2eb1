using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class ShardTroubleTests
{
    // A log record that was written and could not be synced comes up when the store is opened again: that is for the next process to do,
    // not for one that has read that it is not there.
    [Theory]
    [InlineData("IO error: While open a file for appending: /data/000012.log: Read-only file system", "/data", StoreWrite.ReadOnly)]
    [InlineData("IO error: While fdatasync: /data/000012.log: Read-only file system", "/data", StoreWrite.Failed)]
    [InlineData(
        "IO error: While open a file for appending: /sync/No space left/000012.log: Read-only file system",
        "/sync/No space left",
        StoreWrite.ReadOnly
    )]
    internal void A_disk_that_became_read_only_in_the_middle_of_a_write_has_failed_whatever_its_directory_is_called(
        string message,
        string directory,
        StoreWrite outcome
    ) => Assert.Equal(outcome, ShardTrouble.From(NativeError.Of(message, directory), directory).Outcome);

    [Theory]
    [InlineData("IO error: No space left on device: While appending to file: /data/000012.log: No space left on device", true)]
    [InlineData("IO error: No space left on device: While fdatasync: /data/000012.log: No space left on device", false)]
    public void A_write_that_found_no_room_has_written_nothing_unless_it_was_the_sync_that_failed(string message, bool wroteNothing) =>
        Assert.Equal(
            (NativeErrorKind.NoSpace, wroteNothing),
            (NativeError.Of(message, "/data").Kind, NativeError.Of(message, "/data").WroteNothing)
        );
}
