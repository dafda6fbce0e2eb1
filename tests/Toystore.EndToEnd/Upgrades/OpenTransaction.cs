using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;
using Toystore.Node.Logs;
using Toystore.Node.Running;
using Toystore.Storage;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>How far a transaction had got when its cluster was killed. Each of its slots has three owners.</summary>
public enum Interruption
{
    /// <summary>In one slot: one owner has voted, and none has stored it.</summary>
    OneVote,

    /// <summary>In one slot: two owners have voted, so it is chosen, and none has stored it.</summary>
    TwoVotes,

    /// <summary>In one slot: only one owner has stored it.</summary>
    OneCopy,

    /// <summary>Across slots: one owner has voted in the payer's slot and in the payee's, and none has stored it.</summary>
    OneVoteAcross,

    /// <summary>Across slots: two owners have voted in the payer's slot and in the payee's, and none has stored it.</summary>
    TwoVotesAcross,

    /// <summary>Across slots: only one of those two slots has a vote. Applying every open vote would apply half of it.</summary>
    HalfVoted,

    /// <summary>Across slots: only one of those two slots has a copy. Discarding the open votes would leave half of it.</summary>
    HalfStored,

    /// <summary>It was acknowledged, and only the log has it. The copies have an earlier transfer.</summary>
    OnlyInLog,
}

/// <summary>A transfer that was not acknowledged, as the directories of a killed cluster have it.</summary>
/// <param name="Steps">The sequence whose next step it is.</param>
/// <param name="Payer">The nodes that have the payer's new balance.</param>
/// <param name="Payee">The nodes that have the payee's new balance.</param>
internal sealed record OpenTransaction(StepSequence Steps, OpenTransaction.Holders Payer, OpenTransaction.Holders Payee)
{
    /// <summary>How far it had got; null for a stage that has no name.</summary>
    public Interruption? Interruption =>
        (Slot.Of(Steps.Payer) == Slot.Of(Steps.Payee), Payer, Payee) switch
        {
            (true, (1, 0), _) => Upgrades.Interruption.OneVote,
            (true, (2, 0), _) => Upgrades.Interruption.TwoVotes,
            (true, (_, 1), _) => Upgrades.Interruption.OneCopy,
            (false, (1, 0), (1, 0)) => Upgrades.Interruption.OneVoteAcross,
            (false, (2, 0), (2, 0)) => Upgrades.Interruption.TwoVotesAcross,
            (false, (> 0, 0), (0, 0)) or (false, (0, 0), (> 0, 0)) => Upgrades.Interruption.HalfVoted,
            (false, (_, > 0), (_, 0)) or (false, (_, 0), (_, > 0)) => Upgrades.Interruption.HalfStored,
            _ => null,
        };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Returns the stages of the open transfers. Reads copies of the directories, since opening a store changes it.</summary>
    public static async Task<List<Interruption>> FindAsync(RealCluster cluster, IReadOnlyList<StepSequence> sequences)
    {
        var voted = new List<(Key Key, string Value)>();
        var stored = new List<(Key Key, string Value)>();
        foreach (var node in cluster.Nodes)
        {
            var copy = $"{cluster.Folder}.{node.Id}";
            Copy(node.DataDirectory, copy);
            await using (var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = copy }, TimeProvider.System))
            {
                voted.AddRange(await VotedValuesAsync(store));
                stored.AddRange(await StoredValuesAsync(store));
            }

            Directory.Delete(copy, recursive: true);
        }

        var open = (
            from steps in sequences
            let next = steps.Acknowledged + 1
            let each = new OpenTransaction(steps, HoldersOf(steps.Payer, -next), HoldersOf(steps.Payee, next))
            where each.Payer.Votes + each.Payee.Votes > 0
            select each
        ).ToList();
        foreach (var each in open)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{each.Steps.Name}: {each.Interruption} {each.Payer} {each.Payee}");
        }

        return
        [
            .. open.Select(static each => each.Interruption).OfType<Interruption>(),
            .. sequences.Where(IsOnlyInLog).Select(static _ => Upgrades.Interruption.OnlyInLog),
        ];

        bool IsOnlyInLog(StepSequence steps)
        {
            var balances = stored.FindAll(each => each.Key == steps.Payee).ConvertAll(static each => int.Parse(each.Value, provider: null));
            return voted.Count == 0 && balances.Count > 0 && balances.Max() < steps.Acknowledged;
        }

        Holders HoldersOf(Key key, int balance) =>
            new(voted.Count(each => each == (key, $"{balance}")), stored.Count(each => each == (key, $"{balance}")));
    }

    /// <summary>Returns the number of promises and votes in the directories of a stopped cluster.</summary>
    public static async Task<int> CountVotesAsync(RealCluster cluster)
    {
        var count = 0;
        foreach (var node in cluster.Nodes)
        {
            await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = node.DataDirectory }, TimeProvider.System);
            count += (await RecordsAsync(store, StoreArea.Votes)).Count(static record => !LogStore.IsSegment(record));
        }

        return count;
    }

    // An older vote of a slot may still be on the disk, but only the latest one counts.
    private static async Task<IEnumerable<(Key, string)>> VotedValuesAsync(RocksDbStore store)
    {
        var votes = new List<(Slot Slot, SlotVote Vote)>();
        foreach (var record in (await RecordsAsync(store, StoreArea.Votes)).Where(static record => !LogStore.IsSegment(record)))
        {
            var content = VoteRecords.Read(record);
            Assert.NotNull(content);
            if (content is VoteRecords.Content.Promise promise)
            {
                votes.Add((record.Key.Slot, new SlotVote(promise.Dropped, 0, null)));
            }
            else if (content is VoteRecords.Content.Votes cast)
            {
                votes.AddRange(cast.Each.Select(static each => (each.Slot, each.Vote)));
            }
        }

        var values = new List<(Key, string)>();
        foreach (var ofSlot in votes.GroupBy(static each => each.Slot, static each => each.Vote))
        {
            foreach (var record in ofSlot.Aggregate(SlotVote.Later).Records)
            {
                Assert.True(ContainerCodec.TryRead(record.Container, out var container, out _));
                values.Add((record.Key, TextOf(container)));
            }
        }

        return values;
    }

    private static async Task<IEnumerable<(Key, string)>> StoredValuesAsync(RocksDbStore store)
    {
        var values = new List<(Key, string)>();
        foreach (var record in await RecordsAsync(store, StoreArea.Data))
        {
            Assert.True(RecordFormat.TryDecode(record.Key, record.Bytes, out var container, out _));
            values.Add((record.Key.Key, TextOf(container)));
        }

        return values;
    }

    private static async Task<IReadOnlyList<StoreRecord>> RecordsAsync(RocksDbStore store, StoreArea area)
    {
        var page = await store.ScanAsync(area, default, default, new Slot(Slot.Count - 1), 1 << 16, 64 << 20, Cancel);
        Assert.True(page.Complete);
        return page.Records;
    }

    private static string TextOf(Container container) => container.LastWrite is { } last ? Encoding.Latin1.GetString(last.Value.Span) : "";

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>The numbers of nodes that have a value in an open vote, and in their copy of the key.</summary>
    internal readonly record struct Holders(int Votes, int Copies);
}
