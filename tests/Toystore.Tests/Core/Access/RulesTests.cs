using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Access;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Core.Access;

/// <summary>Rules, roles, and their form in the topology. An end-to-end test compares the rules that Redis has with a real one.</summary>
public sealed class RulesTests
{
    private static readonly AccessSection Keyed = AccessSection.Empty.With(new SessionKey(new byte[32], 2, IsPrivate: false));

    [Theory]
    [InlineData("", "off resetchannels -@all")]
    [InlineData("ON offline ~a* %R~b %W~b %r~c &news +@READ -get", "on offline ~a* ~b %R~c resetchannels &news -@all +@read -get")]
    [InlineData("+get -get +set +get", "off resetchannels -@all +set +get")]
    [InlineData("+get ~a allcommands allkeys allchannels nopass", "off nopass ~* &* +@all")]
    [InlineData("+%reader +%writer -%reader", "off resetchannels -@all +%writer")]
    [InlineData("+%reader -get +@all", "off resetchannels +@all +%reader")]
    [InlineData("+%reader -@all", "off resetchannels -@all")]
    [InlineData("(~a +get) ( ~a +get ) (+set)", "off resetchannels -@all (~a resetchannels -@all +get) (resetchannels -@all +set)")]
    [InlineData("alldbs +get (DB=0,3 +set)", "off resetchannels -@all +get (resetchannels db=0,3 -@all +set)")]
    [InlineData("db=1 db=10,02,2,99 (resetdbs)", "off resetchannels db=2,10 -@all (resetchannels resetdbs -@all)")]
    [InlineData("db=1 alldbs", "off resetchannels -@all")]
    [InlineData("+@all -HEXPIRE -@array -client|capa +json.get", "off resetchannels +@all -hexpire -@array -client|capa +json.get")]
    [InlineData("on nopass ~a (+get) reset", "off resetchannels -@all")]
    public void Rules_are_shown_in_a_form_that_makes_the_same_user(string rules, string shown)
    {
        Assert.Equal($"user u {shown}", With(rules).Find("u")!.ToLine());
        Assert.Equal($"user u {shown}", With(shown).Find("u")!.ToLine());
    }

    [Theory]
    [InlineData("+%nobody", "u cannot have the role 'nobody': choose from reader, writer, operator, admin.")]
    [InlineData("-%nobody", "There is no role 'nobody' to remove: choose from reader, writer, operator, admin.")]
    [InlineData("(+get -%nobody)", "There is no role 'nobody'")]
    [InlineData("$pbkdf2-sha256$999999999$00$00", "The password hash must be")]
    [InlineData(">plain", "Syntax error")]
    [InlineData("db=1,", "Syntax error")]
    [InlineData("db=-1", "Syntax error")]
    [InlineData("db=", "Syntax error")]
    [InlineData("-flushal", "Unknown command")]
    [InlineData("+", "Unknown command")]
    [InlineData("+@", "Unknown command")]
    [InlineData("+%", "Unknown command")]
    public void A_rule_that_is_invalid_is_named_with_the_reason(string rules, string problem) =>
        Assert.Contains(problem, Assert.Throws<RuleException>(() => With(rules)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("~* +hgetex +@json +client|capa", "hget a", false)]
    [InlineData("~* +hgetex +@json +client|capa", "client|kill a", false)]
    [InlineData("~* +@all -hgetex -@array", "hget a", true)]
    [InlineData("+%reader ~a*", "get a", true)]
    [InlineData("+%reader ~a*", "get b", false)]
    [InlineData("+%reader ~a*", "set a", false)]
    [InlineData("+%reader ~*", "client|kill a", false)]
    [InlineData("+%reader ~*", "eval a", false)]
    [InlineData("+%writer ~a*", "set a", true)]
    [InlineData("+%writer ~a* -set", "set a", false)]
    [InlineData("+%writer ~*", "flushall a", false)]
    [InlineData("+client|kill ~a +%reader", "client|kill a", true)]
    [InlineData("+%operator", "toy|cluster a", true)]
    [InlineData("+%operator", "acl|setuser a", false)]
    [InlineData("+%operator", "acl|list a", false)]
    [InlineData("+%operator", "toy|secrets a", false)]
    [InlineData("+%support", "get tickets/1", true)]
    [InlineData("+%support", "del notes/1", true)]
    [InlineData("+%support", "del tickets/1", false)]
    [InlineData("+%support +%writer ~shop:*", "del tickets/1", false)]
    [InlineData("+%support +%writer ~shop:*", "get tickets/1", true)]
    [InlineData("+%support +%writer ~shop:*", "del shop:1", true)]
    [InlineData("+%support +del", "del tickets/1", false)]
    [InlineData("+%support ~shop:*", "get shop:1", true)]
    [InlineData("+%support ~shop:*", "del shop:1", false)]
    [InlineData("+%support -get", "get tickets/1", false)]
    [InlineData("+%support -get", "strlen tickets/1", true)]
    [InlineData("+%support -get +%reader", "get tickets/1", false)]
    [InlineData("+%support -del", "del notes/1", false)]
    [InlineData("+%support +@all", "get tickets/1", true)]
    [InlineData("+%support +@all", "del tickets/1", false)]
    [InlineData("+%admin -flushall", "flushall a", false)]
    [InlineData("+%admin -flushall", "del a", true)]
    [InlineData("+%admin -@write +set", "set a", true)]
    [InlineData("+%admin +@all", "set a", true)]
    [InlineData("+%deputy", "get a", true)]
    [InlineData("+%deputy -get", "get a", false)]
    [InlineData("+%deputy +del", "del a", false)]
    public void A_role_gives_its_commands_keys_and_selectors(string rules, string request, bool isAllowed)
    {
        var section = Keyed.Set("support", isRole: true, ["+%reader", "~tickets/*", "(+del ~notes/*)"], 1);
        section = section.Set("deputy", isRole: true, ["+%operator", "-del"], 1).Set("u", isRole: false, rules.Split(' '), 1);
        var right = Rights.Of(request.Split(' ')[0]);
        Assert.Equal(
            isAllowed,
            section.PermitOf(section.Find("u")!).May(right, Encoding.UTF8.GetBytes(request.Split(' ')[1]), right.First)
        );
    }

    [Theory]
    [InlineData("~* +@all db=1,2", "db=1,2")]
    [InlineData("~* +@all resetdbs", "resetdbs")]
    [InlineData("~* +@all db=1 (~* +get db=3)", "db=1,3")]
    [InlineData("~* +get", "alldbs")]
    [InlineData("~* +@all -select", "alldbs")]
    [InlineData("+%guest ~*", "db=6")]
    [InlineData("+%admin db=2", "db=2")]
    [InlineData("+%tenant ~*", "db=1,2")]
    [InlineData("+%tenant ~* db=2,3", "db=2")]
    [InlineData("+%owner", "db=5")]
    [InlineData("+%owner db=0", "resetdbs")]
    [InlineData("+%owner +%tenant ~*", "db=1,2,5")]
    public void The_databases_of_a_user_and_of_its_role_both_limit_what_it_reads_and_lists(string rules, string databases)
    {
        var section = Keyed.Set("tenant", isRole: true, ["+%writer", "db=1,2"], 1).Set("owner", isRole: true, ["+%admin", "db=5"], 1);
        section = section.Set("guest", isRole: true, ["(db=6 ~* +%writer)"], 1).Set("u", isRole: false, rules.Split(' '), 1);
        var permit = section.PermitOf(section.Find("u")!);
        Assert.Equal(databases, DatabaseSet.All.Where(database => permit.May(Rights.Of("get"), KeyIn(database), KeyUse.Read)).Rule);
        Assert.Equal(databases, DatabaseSet.All.Where(database => permit.Shows(KeyIn(database))).Rule);
        Assert.Equal(databases, permit.ShownWhole.Rule);
        Assert.False(permit.IsUnrestricted);

        static byte[] KeyIn(int database) => [.. Databases.PrefixOf(database).Span, .. "k"u8];
    }

    [Fact]
    public void A_role_lends_its_channels_to_no_other_command_and_shows_no_keys_that_it_cannot_read()
    {
        var section = Keyed.Set("feed", isRole: true, ["+subscribe", "+set", "&news", "~log/*"], 1);
        section = section.Set("u", isRole: false, ["+%feed", "+%writer", "~shop:*"], 1);
        var permit = section.PermitOf(section.Find("u")!);
        Assert.True(permit.MayUseChannel(Rights.Of("subscribe"), [.. "news"u8]));
        Assert.False(permit.MayUseChannel(Rights.Of("publish"), [.. "news"u8]));
        Assert.Equal((true, false), (permit.Shows("shop:1"u8), permit.Shows("log/1"u8)));
    }

    [Theory]
    [InlineData("!")]
    [InlineData("")]
    public void The_error_about_a_password_does_not_show_its_hash(string sign)
    {
        var full = string.Join(' ', Enumerable.Range(0, 8).Select(static digit => $"#{new string((char)('0' + digit), 64)}"));
        var hash = SecretHashes.Derive($"$pbkdf2-sha256$1${new string('0', 32)}$", "typed"u8);
        Assert.DoesNotContain(
            hash[^64..],
            Assert.Throws<RuleException>(() => With($"{full} {sign}{hash}")).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(false, 500)]
    [InlineData(true, 350)]
    public void As_many_users_fit_as_the_manual_says(bool hasPassword, int count)
    {
        var hash = hasPassword ? $"{SecretHashes.RecipeFor(Clusters.Id, "u")}{new string('a', 64)}" : $"#{new string('a', 64)}";
        var each = Keyed.Set("shop-123", false, ["on", hash, "+%writer", "~shop-123:*"], 1).Encode().Length - Keyed.Encode().Length;
        Assert.InRange(AccessSection.BytesMax / each, count, count + 20);
    }

    [Fact]
    public void A_user_with_the_name_of_a_built_in_role_has_only_its_own_rights()
    {
        var section = With("+%admin").Set("admin", isRole: false, ["+get"], 1);
        Assert.False(section.PermitOf(section.Find("admin")!).IsUnrestricted);
        Assert.True(section.PermitOf(section.Find("u")!).IsUnrestricted);
    }

    [Fact]
    public void A_role_stays_while_a_user_has_it_and_cannot_log_in()
    {
        var section = Keyed.Set("r", isRole: true, ["+get"], 1);
        Assert.False(section.IsEnforced);
        Assert.Throws<RuleException>(() => section.Set("r", isRole: true, ["on"], 1));
        Assert.Throws<RuleException>(() => section.Set("r", isRole: false, ["on"], 1));
        Assert.Throws<RuleException>(() => section.Set("s", isRole: true, ["+%r"], 1));
        Assert.Throws<RuleException>(() => section.Set("admin", isRole: true, ["+get"], 1));
        Assert.Throws<RuleException>(() => section.Set("token", isRole: false, [], 1));
        Assert.Throws<RuleException>(() => section.Set("u", isRole: false, ["+%r"], 1).Remove("r", isRole: true));
    }

    [Fact]
    public void The_certificate_of_a_removed_user_does_not_pass_for_that_of_an_unknown_one()
    {
        var section = With("on").Set(User.Certificate, isRole: false, ["on", "+%admin"], 1).Remove("u", isRole: false);
        Assert.Null(section.FindCertified("u"));
        Assert.Equal(User.Certificate, section.FindCertified("other")?.Name);
        Assert.True(section.Remove(User.Certificate, isRole: false).IsEnforced);
    }

    [Fact]
    public void Users_travel_with_every_document_and_only_from_their_level_on()
    {
        var section = With($"on #{new string('a', 64)} ~é* +select|0 (+get ~a))")
            .Set(User.Certificate, false, [], 1)
            .Set("gone", false, [], 1);
        section = section.Remove("gone", isRole: false);
        var founded = Topology.Found(Clusters.Id, [new Member(new NodeId(1), new Endpoint("a", 1))], Quorums.Default, []);
        Assert.Throws<InvariantException>(() => founded.FoundedAt(ClusterLevel.OfCollections).With(section));
        var topology = founded.FoundedAt(ClusterLevel.OfAccess).With(section).Next().Forced(7).WithSettingsOf(founded);
        var joined = Assert.IsType<ChangeOutcome.Made>(
            topology.Change([new TopologyChange.Join(new Member(new NodeId(2), new Endpoint("b", 1)))])
        );
        var bytes = TopologyCodec.Encode(joined.Next);
        Assert.True(TopologyCodec.TryDecode(bytes, out var read));
        Assert.Equal(section.Find("u")!.ToLine(), read!.Access.Find("u")!.ToLine());
        Assert.Null(read.Access.FindCertified("gone"));
        for (var cut = 1; cut <= section.Encode().Length; cut += 7)
        {
            Assert.False(TopologyCodec.TryDecode(bytes.AsSpan(..^cut), out _));
        }
    }

    [Theory]
    [InlineData("db=0")]
    [InlineData("(resetdbs +get)")]
    public void A_rule_about_databases_is_stored_in_the_topology(string rule)
    {
        var founded = Topology.Found(Clusters.Id, [new Member(new NodeId(1), new Endpoint("a", 1))], Quorums.Default, []);
        var order = new ReadyOrder([new UserChange("u", [rule])], 1) { Force = true };
        var raised = founded.FoundedAt(ClusterLevel.Newest);
        Assert.True(TopologyCodec.TryDecode(TopologyCodec.Encode(raised.With(UserChanges.Apply(raised, Keyed, order))), out var read));
        Assert.Equal(With(rule).Find("u")!.ToLine(), read!.Access.Find("u")!.ToLine());
    }

    [Theory]
    [InlineData(false, "-@all -config")]
    [InlineData(true, "-@all +config|get -config")]
    public void A_rule_about_a_command_replaces_those_about_its_subcommands_unless_they_are_stored(bool isStored, string shown) =>
        Assert.Equal(shown.Split(' '), new User("u", 1).With(["+config|get", "-config"], isStored).Selectors[0].Commands);

    [Fact]
    public void A_stored_rule_about_a_right_of_a_later_release_allows_nothing()
    {
        var permit = Permit.Of(new User("u", 1).With(["+toy|later", "+@later", "+later", "+get"], isStored: true), static _ => null);
        Assert.Equal(["get"], Rights.All.Where(right => !right.IsFree && permit.May(right)).Select(static right => right.Name));
    }

    [Fact]
    public void A_check_allocates_nothing()
    {
        var section = With("+%writer ~shop:*");
        var permit = section.PermitOf(section.Find("u")!);
        var set = Rights.Of("set");
        var request = Words.Of("set", "shop:1", "v");
        Assert.False(permit.Judge(set, request, KeyPlaces.Of(1, 1, 1, 3)).IsThere);
        Allocations.None(() => permit.Judge(set, request, KeyPlaces.Of(1, 1, 1, 3)));
        Allocations.None(() => permit.May(set, "shop:1"u8, KeyUse.Write));
    }

    private static AccessSection With(string rules) => Keyed.Set("u", isRole: false, rules.Split(' '), 1);
}
