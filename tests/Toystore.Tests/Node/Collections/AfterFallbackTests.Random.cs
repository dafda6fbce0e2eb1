using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <content>Random histories of one set. It always keeps a member, since its head must not be deleted (collections.md, limits).</content>
public sealed partial class AfterFallbackTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Reads_with_a_majority_never_go_back(int seed) => Unpacked.Run(Five, async cluster =>
        {
            var random = new Random(seed);
            var owners = cluster.OwnersOf("{t}");
            var history = new List<string>();
            List<string> added = [];
            HashSet<string> shown = ["kept"];
            HashSet<string> removable = [];
            HashSet<string> gone = [];
            var checkedReads = 0;
            await cluster.AskAsync(owners[0], "sadd {t} kept");
            await cluster.PassAsync(3000);
            for (var step = 0; step < 60; step++)
            {
                var group = Regroup(cluster, random, owners);
                history.Add($"group {string.Join(' ', group)}");
                switch (random.Next(8))
                {
                    case < 3:
                        added.Add($"m{step}");
                        await AskAsync(group[0], $"sadd {{t}} {added[^1]}");
                        break;
                    case < 6 when added.Count > 0:
                        var member = added[^random.Next(1, Math.Min(added.Count, 2) + 1)];
                        removable.Add(member);
                        await AskAsync(group[0], $"srem {{t}} {member}");
                        break;
                    case 6:
                        await AskAsync(group[0], $"sadd {{t}}evicts m{step}");
                        break;
                    default:
                        await cluster.PassAsync(random.Next(2500));
                        break;
                }

                var fallbacks = Fallbacks();
                if (await AskAsync(group[0], "smembers {t}") is ['[', .. var listed, ']'] && Fallbacks() == fallbacks)
                {
                    var members = listed.Split(' ');
                    gone.UnionWith(shown.Except(members));
                    shown.UnionWith(members);
                    Assert.True(gone.IsSubsetOf(removable), $"A member has vanished: {string.Join("; ", history)}");
                    Assert.False(gone.Overlaps(members), $"A member has returned: {string.Join("; ", history)}");
                    checkedReads++;
                }
            }

            Assert.InRange(checkedReads, 10, 60);

            long Fallbacks() => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

            async Task<string> AskAsync(int node, string request)
            {
                var reply = await cluster.AskAsync(node, request);
                history.Add($"{request} -> {reply}");
                return reply;
            }
        });

    // Connects an owner with one or two other nodes, and returns them in random order. Most links drop hints and anti-entropy.
    private static int[] Regroup(TestCluster cluster, Random random, int[] owners)
    {
        var owner = owners[random.Next(owners.Length)];
        int[] others = [.. Enumerable.Range(0, 5).Except([owner])];
        random.Shuffle(others);
        int[] group = [owner, .. others[..(random.Next(4) == 0 ? 2 : 1)]];
        random.Shuffle(group);
        cluster.Heal();
        cluster.Part(group);
        foreach (var link in from one in Enumerable.Range(0, 5) from other in Enumerable.Range(0, 5) select cluster.Link(one, other))
        {
            if (link.Believed is null && random.Next(4) > 0)
            {
                link.Rule = static request => request is PeerRequest.Rounds or PeerRequest.AskRoom ? Passage.Refuse : Passage.Deliver;
            }
        }

        return group;
    }
}
