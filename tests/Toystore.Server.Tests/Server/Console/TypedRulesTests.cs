using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The patterns and rules that people type on the page of users.</summary>
public sealed class TypedRulesTests
{
    [Theory]
    [InlineData("", "+@read", "~* &*")]
    [InlineData(" , ", "+@read &news", "~*")]
    [InlineData("", "+@read ~shop:*", "")]
    [InlineData("x:*, y:*,z:*", "+@read", "~x:* ~y:* ~z:*")]
    [InlineData(@"a[,]b c\,d", "+@read", @"~a[,]b ~c\,d")]
    public void Typed_keys_become_rules_that_fit_the_role(string typed, string role, string rules) =>
        Assert.Equal(rules, string.Join(' ', TypedRules.OfKeys(typed, new UserStatus("role", [], [], role.Split(' ')))));

    [Theory]
    [InlineData("~x:*, ~y:*,+get", "", "~x:* ~y:* +get")]
    [InlineData("~a,b", "", "~a,b")]
    [InlineData("~a, +get", "~a,", "~a, +get")]
    public void A_comma_separates_edited_rules_unless_it_is_part_of_one(string typed, string before, string rules) =>
        Assert.Equal(rules, string.Join(' ', TypedRules.OfEdit(typed, before)));
}
