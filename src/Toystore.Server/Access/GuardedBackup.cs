using Toystore.Core.Access;
using Toystore.Node;

namespace Toystore.Server.Access;

/// <summary>
/// Checks a caller's rights for backups and restores. Both touch every key, so they also need access to all keys. Every call is checked,
/// and throws <see cref="NotAllowedException"/> if refused.
/// </summary>
internal sealed class GuardedBackup(BackupParts backup, Caller caller) : IClusterBackup
{
    /// <summary>The right to make backups, and to see those of the nodes.</summary>
    public static readonly Right BackUp = Rights.Of("toy|backup");

    private static readonly Right Restore = Rights.Of("toy|restore");

    /// <inheritdoc/>
    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken)
    {
        caller.Require(caller.Permit?.May(Restore) == true ? Restore : BackUp);
        return backup.BackupStateAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken)
    {
        await RequireAsync(BackUp, KeyUse.Read, "a backup to the node's place");
        return await backup.BeginBackupAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken)
    {
        await RequireAsync(BackUp, KeyUse.Read, "a backup");
        return await backup.SnapshotAsync(order, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken)
    {
        var isForRestore = query is { Detail: SlotDetail.Keys, Cut: null } && caller.Permit?.May(Restore) == true;
        if (isForRestore)
        {
            await RequireAsync(Restore, KeyUse.Both, "a restore");
        }
        else
        {
            await RequireAsync(BackUp, KeyUse.Read, "a backup");
        }

        return await backup.ReadSlotsAsync(query, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken)
    {
        await RequireAsync(BackUp, KeyUse.Read, "a backup");
        return await backup.ReadPartAsync(query, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken)
    {
        await RequireRestoreAsync();
        return await backup.RestoreAsync(batch, cancellationToken);
    }

    /// <summary>Makes sure that the caller may restore, before the node spends memory on its entries.</summary>
    public ValueTask RequireRestoreAsync() => RequireAsync(Restore, KeyUse.Both, "a restore");

    private async ValueTask RequireAsync(Right right, KeyUse use, string what)
    {
        caller.Require(right);
        if (caller.Permit?.MayAll(right, use) != true)
        {
            caller.Access.Refuse(caller.Entry(right.Name, "refused"), "key", "*");
            throw new NotAllowedException(
                $"{caller.Name} may not use all keys, as '{right}' does. It needs {(use == KeyUse.Read ? "%R~*" : "~*")} and alldbs."
            );
        }

        var activity = $"{caller.Name} {what}";
        if (backup.IsToBeAudited(activity))
        {
            backup.NoteAudited(
                await caller.KeepAsync(caller.Entry(right.Name, "allowed") with { Detail = what })
                    ? activity
                    : throw NotAllowedException.Unlogged()
            );
        }
    }
}
