using System.Buffers;
using Toystore.Core.Access;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>
/// Encodes and decodes the topology: in version 2 for a cluster at level 1, so that older releases can still read it; in version 3, which
/// has the level, for any other; in version 4 if it has users. The encoding is canonical: a document has exactly one, and what was decoded
/// encodes to the same bytes again. Nearly all of it is owners: some 50 KB for N = 3 and up to 256 members, 100 KB for more
/// (docs/protocols/topology.md has the format, and the sizes while slots move).
/// </summary>
internal static class TopologyCodec
{
    /// <summary>The longest encoding that is accepted, in bytes: more than documents need.</summary>
    public const int BytesMax = 8 << 20;

    private const int BytesUsual = 128 << 10;
    private const byte WithoutLevel = 2;
    private const byte WithLevel = 3;
    private const byte WithAccess = 4;
    private const byte Named = 128;
    private const byte WithCaches = 128;
    private const byte WithRegions = 64;
    private const byte WithLog = 32;
    private const byte WithSetLogs = 16;
    private const int RedisModeUnit = 16;

    /// <summary>Returns the canonical encoding.</summary>
    public static byte[] Encode(Topology topology)
    {
        var buffer = new ArrayBufferWriter<byte>(BytesUsual);
        var writer = new ByteWriter(buffer);
        WriteLevel(writer, topology.Level, hasAccess: topology.Access.Key is not null);
        if (topology.Level.Number >= ClusterLevel.OfOneOrder)
        {
            WriteSettings(writer, topology.Settings, topology.Regions);
        }

        Span<byte> cluster = stackalloc byte[16];
        _ = topology.ClusterId.Value.TryWriteBytes(cluster, bigEndian: true, out _);
        writer.Bytes(cluster);
        writer.U64(topology.Epoch.Lineage);
        writer.U64(topology.Epoch.Number);
        writer.U8((byte)topology.Quorums.Copies);
        writer.U8((byte)topology.Quorums.Reads);
        writer.U8((byte)topology.Quorums.Writes);
        WriteMembers(writer, topology);
        WriteFormer(writer, topology);
        WriteRules(writer, topology.Policies.Rules);
        WritePlacements(writer, topology.Placements, hasRegions: !topology.Regions.IsEmpty);
        writer.Bytes(topology.Access.Encode());
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Decodes what <see cref="Encode"/> returns. False, at little cost, for anything else: too long, another version, cut short, not
    /// canonical, or not a valid document.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out Topology? topology)
    {
        topology = null;
        if (bytes.Length > BytesMax)
        {
            return false;
        }

        var reader = new ByteReader(bytes);
        var level = ReadLevel(ref reader);
        var (settings, regions) = level.Number >= ClusterLevel.OfOneOrder ? ReadSettings(ref reader) : (default, RegionLayout.None);
        var hasRegions = !regions.IsEmpty;
        var cluster = reader.Take(16);
        var epoch = new Epoch(reader.U64(), reader.U64());
        var quorums = new Quorums(reader.U8(), reader.U8(), reader.U8());
        var (members, since) = ReadMembers(ref reader, hasRegions);
        var (former, named) = ReadFormer(ref reader, hasRegions);
        var rules = ReadRules(ref reader);
        var placements = reader.HasFailed
            ? null
            : ReadPlacements(ref reader, [.. members.Select(member => member.Id).Concat(named).Order()], epoch.Number, hasRegions);
        var access = bytes is [WithAccess, ..] && placements is not null ? AccessSection.Decode(ref reader) : AccessSection.Empty;
        if (placements is null || !reader.IsWhole)
        {
            return false;
        }

        var read = Topology.FromParts(
            new ClusterId(new Guid(cluster, bigEndian: true)),
            level,
            epoch,
            quorums,
            members,
            since,
            former,
            rules,
            placements,
            access,
            settings,
            regions
        );

        // Bytes that are a second way to write the same document are found here, once and for all.
        topology = read is not null && Encode(read).AsSpan().SequenceEqual(bytes) ? read : null;
        return topology is not null;
    }

    private static void WriteSettings(ByteWriter writer, ClusterSettings settings, RegionLayout regions)
    {
        writer.U8((byte)((int)settings.Order + (settings.RedisMode * RedisModeUnit)));
        var sections = (settings.Caches.IsEmpty ? 0 : WithCaches) | (regions.IsNone ? 0 : WithRegions);
        sections |= settings.SetLogs.IsEmpty ? 0 : WithSetLogs;
        writer.U8((byte)((int)settings.WithoutMajority | sections | (settings.Electorate is null ? 0 : WithLog)));
        if (settings.Electorate is { } electorate)
        {
            writer.Electorate(electorate);
        }

        if (!settings.SetLogs.IsEmpty)
        {
            writer.Count(settings.SetLogs.Length);
            foreach (var log in settings.SetLogs)
            {
                log.Write(writer);
            }
        }

        if (!settings.Caches.IsEmpty)
        {
            settings.Caches.Write(writer);
        }

        if (!regions.IsNone)
        {
            regions.Write(writer);
        }
    }

    private static (ClusterSettings Settings, RegionLayout Regions) ReadSettings(ref ByteReader reader)
    {
        var (redisMode, order) = Math.DivRem((int)reader.U8(), RedisModeUnit);
        var bits = reader.U8();
        var settings = new ClusterSettings(
            (CommandOrder)order,
            (WithoutMajority)(bits & ~(WithCaches | WithRegions | WithLog | WithSetLogs))
        )
        {
            RedisMode = redisMode,
            Electorate = (bits & WithLog) == 0 ? null : reader.Electorate(),
            SetLogs = (bits & WithSetLogs) == 0 ? [] : [.. reader.Items(reader.Count(bytesEach: 20), SetLog.Read)],
            Caches = (bits & WithCaches) == 0 ? CacheMarks.None : CacheMarks.Read(ref reader),
        };
        reader.Require(!reader.HasFailed && settings.SetLogs.DistinctBy(static log => log.Id).Count() == settings.SetLogs.Length);
        return (settings, (bits & WithRegions) == 0 ? RegionLayout.None : RegionLayout.Read(ref reader));
    }

    private static void WriteLevel(ByteWriter writer, ClusterLevel level, bool hasAccess)
    {
        if (level == ClusterLevel.Unraised)
        {
            writer.U8(WithoutLevel);
            return;
        }

        writer.U8(hasAccess ? WithAccess : WithLevel);
        writer.U8((byte)level.Number);
        writer.Number(level.Since);
    }

    private static ClusterLevel ReadLevel(ref ByteReader reader)
    {
        var version = reader.U8();
        reader.Require(version is WithoutLevel or WithLevel or WithAccess);
        return version != WithoutLevel ? new ClusterLevel(reader.U8(), reader.Number()) : ClusterLevel.Unraised;
    }

    private static void WriteMembers(ByteWriter writer, Topology topology)
    {
        writer.U16(topology.Members.Length);
        for (var i = 0; i < topology.Members.Length; i++)
        {
            var member = topology.Members[i];
            writer.U64(member.Id.Value);
            writer.U16(member.Weight);
            writer.U8((byte)member.Phase);
            writer.Number(topology.MembersSince[i]);
            writer.Ascii(member.Zone);
            writer.Endpoint(member.PeerEndpoint);
            writer.Endpoint(member.HttpEndpoint);
            writer.Endpoint(member.RedisEndpoint);
            WriteRegion(writer, member.Region);
        }
    }

    // Every member and former member has a region, or none has.
    private static void WriteRegion(ByteWriter writer, string? region)
    {
        if (region is not null)
        {
            writer.Ascii(region);
        }
    }

    private static (Member[] Members, ulong[] Since) ReadMembers(ref ByteReader reader, bool hasRegions)
    {
        var count = reader.U16();
        reader.Require(count <= Topology.MembersMax);
        var members = new List<Member>();
        var since = new List<ulong>();
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            var id = new NodeId(reader.U64());
            var weight = reader.U16();
            var phase = (MemberPhase)reader.U8();
            since.Add(reader.Number());
            var zone = reader.Ascii();
            var peer = reader.Endpoint();
            reader.Require(peer is not null);
            members.Add(
                new Member(id, peer.GetValueOrDefault())
                {
                    Zone = zone,
                    Weight = weight,
                    Phase = phase,
                    HttpEndpoint = reader.Endpoint(),
                    RedisEndpoint = reader.Endpoint(),
                    Region = hasRegions ? reader.Ascii() : null,
                }
            );
        }

        return ([.. members], [.. since]);
    }

    private static void WriteFormer(ByteWriter writer, Topology topology)
    {
        writer.Number((ulong)topology.Former.Length);
        var last = 0UL;
        foreach (var former in topology.Former)
        {
            var (id, gone, exit) = former;
            var isNamed = topology.Owners.Nodes.BinarySearch(id) >= 0;
            writer.Number(gone - last);
            writer.U64(id.Value);
            writer.U8((byte)((byte)exit | (isNamed ? Named : 0)));
            WriteRegion(writer, former.Region);
            last = gone;
        }
    }

    private static (FormerMember[] Former, List<NodeId> Named) ReadFormer(ref ByteReader reader, bool hasRegions)
    {
        var former = new List<FormerMember>();
        var named = new List<NodeId>();
        var gone = 0UL;
        for (var left = reader.Number(Topology.FormerMax + Topology.MembersMax + 1); left > 0 && !reader.HasFailed; left--)
        {
            gone += reader.Number();
            var id = new NodeId(reader.U64());
            var exit = reader.U8();
            former.Add(new FormerMember(id, gone, (MemberExit)(exit & ~Named)) { Region = hasRegions ? reader.Ascii() : null });
            if ((exit & Named) != 0)
            {
                named.Add(id);
            }
        }

        return ([.. former], named);
    }

    private static void WriteRules(ByteWriter writer, ReadOnlySpan<PolicyRule> rules)
    {
        writer.U16(rules.Length);
        foreach (var rule in rules)
        {
            writer.U16(rule.Prefix.Length);
            writer.Bytes(rule.Prefix.Span);
            writer.U8((byte)rule.Policy);
        }
    }

    private static PolicyRule[] ReadRules(ref ByteReader reader)
    {
        var count = reader.U16();
        reader.Require(count <= ConflictPolicies.RulesMax + 1);
        var rules = new List<PolicyRule>();
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            var length = reader.U16();
            reader.Require(length <= Key.BytesMax);
            rules.Add(new PolicyRule(reader.Take(length).ToArray(), (ConflictPolicy)reader.U8()));
        }

        return [.. rules];
    }

    private static void WritePlacements(ByteWriter writer, Placements placements, bool hasRegions)
    {
        WriteTable(writer, placements.Owners, hasRegions);
        WriteTable(writer, placements.Gaining, hasRegions);
        var stages = new List<uint>();
        foreach (var stage in placements.Stages)
        {
            if (stage != MoveStage.Settled)
            {
                stages.Add((uint)stage);
            }
        }

        writer.Runs(stages.ToArray());
        WriteTable(writer, placements.Goal, hasRegions);
        var since = placements.Tenures.Since.ToArray();
        var begun = placements.Tenures.AllBegun.ToArray();
        var numbers = Different(since, begun);
        var places = new Dictionary<ulong, uint>(numbers.Length);
        writer.Number((ulong)numbers.Length);
        for (var i = 0; i < numbers.Length; i++)
        {
            places.Add(numbers[i], (uint)i);
            writer.Number(numbers[i] - (i == 0 ? 0 : numbers[i - 1]));
        }

        writer.Runs(PlacesOf(since, places));
        writer.Runs(PlacesOf(begun, places));
    }

    private static void WriteTable(ByteWriter writer, OwnerTable table, bool hasRegions)
    {
        writer.Table(table);
        if (hasRegions)
        {
            writer.NonVoters(table);
        }
    }

    private static OwnerTable? ReadTable(ref ByteReader reader, NodeId[] nodes, bool hasRegions, bool isSparse)
    {
        var table = reader.Table(nodes, isSparse);
        return hasRegions && table is not null ? reader.NonVoters(table) : table;
    }

    // Most numbers are the same as the one before. Skipping these pays: every document that is read is also encoded, and looking up each of
    // some 65,000 numbers takes longer than all the rest.
    private static ulong[] Different(params ReadOnlySpan<ulong[]> lists)
    {
        var different = new HashSet<ulong>();
        foreach (var list in lists)
        {
            for (var i = 0; i < list.Length; i++)
            {
                if (i == 0 || list[i] != list[i - 1])
                {
                    different.Add(list[i]);
                }
            }
        }

        return [.. different.Order()];
    }

    private static uint[] PlacesOf(ulong[] numbers, Dictionary<ulong, uint> places)
    {
        var found = new uint[numbers.Length];
        for (var i = 0; i < found.Length; i++)
        {
            found[i] = i > 0 && numbers[i] == numbers[i - 1] ? found[i - 1] : places[numbers[i]];
        }

        return found;
    }

    private static Placements? ReadPlacements(ref ByteReader reader, NodeId[] nodes, ulong newest, bool hasRegions)
    {
        if (
            ReadTable(ref reader, nodes, hasRegions, isSparse: false) is not { } owners
            || ReadTable(ref reader, nodes, hasRegions, isSparse: true) is not { } gaining
        )
        {
            return null;
        }

        var stages = new MoveStage[Slot.Count];
        var moving = Enumerable.Range(0, Slot.Count).Where(slot => !gaining.Owners(slot).IsEmpty).ToArray();
        var read = new int[moving.Length];
        reader.Runs(read, (int)MoveStage.ReadNew);
        for (var i = 0; i < read.Length; i++)
        {
            stages[moving[i]] = (MoveStage)read[i];
        }

        var since = new int[Slot.Count];
        var begun = new int[Tenures.CountHolders(owners, gaining).Sum()];
        var goal = ReadTable(ref reader, nodes, hasRegions, isSparse: true);
        var numbers = new ulong[reader.Number(since.Length + begun.Length + 1)];
        reader.Require(numbers.Length > 0);
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = reader.Number() + (i == 0 ? 0 : numbers[i - 1]);
        }

        reader.Runs(since, numbers.Length - 1);
        reader.Runs(begun, numbers.Length - 1);
        return reader.HasFailed
            ? null
            : Placements.TryCreate(
                owners,
                gaining,
                stages,
                goal!,
                Array.ConvertAll(since, place => numbers[place]),
                Array.ConvertAll(begun, place => numbers[place]),
                newest
            );
    }
}
