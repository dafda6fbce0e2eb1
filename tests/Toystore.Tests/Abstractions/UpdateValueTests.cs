using System.Globalization;
using System.Text;

namespace Toystore.Tests.Abstractions;

/// <summary>What an update makes of a value.</summary>
public sealed class UpdateValueTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_000_000);

    [Theory]
    [InlineData(null, 5, "5")]
    [InlineData("10", -11, "-1")]
    [InlineData("9223372036854775806", 1, "9223372036854775807")]
    [InlineData("9223372036854775807", 1, null)]
    [InlineData("-9223372036854775808", -1, null)]
    [InlineData("-9223372036854775808", long.MaxValue, "-1")]
    [InlineData("007", 1, null)]
    [InlineData("+1", 1, null)]
    [InlineData(" 1", 1, null)]
    [InlineData("", 1, null)]
    public void Whole_numbers_are_added(string? before, long amount, string? after) => Check(new Update.Add(amount), before, after);

    [Theory]
    [InlineData(null, "0.5", "0.5")]
    [InlineData("10.50", "0.1", "10.6")]
    [InlineData("3.0e3", "200", "3200")]
    [InlineData("1", "-1", "0")]
    [InlineData("x", "1", null)]
    [InlineData("79228162514264337593543950335", "1", null)]
    public void Fractions_are_added(string? before, string amount, string? after) =>
        Check(new Update.AddFraction(decimal.Parse(amount, CultureInfo.InvariantCulture)), before, after);

    [Theory]
    [InlineData(null, 0, "ab", "ab")]
    [InlineData("xyz", 1, "ab", "xab")]
    [InlineData("xyz", 2, "ab", "xyab")]
    [InlineData("x", 3, "ab", "x\0\0ab")]
    public void Bytes_are_written_over_others(string? before, int offset, string bytes, string after) =>
        Check(new Update.Overwrite(offset, Encoding.UTF8.GetBytes(bytes)), before, after);

    [Fact]
    public void An_update_keeps_the_expiry_unless_it_sets_one()
    {
        var value = ValueOf("1") with { ExpiresAt = Now.AddHours(1), ContentType = "text/plain" };
        Assert.Equal(
            (value.ExpiresAt, value.ContentType),
            Made(new Update.Add(1), value) is { } sum ? (sum.ExpiresAt, sum.ContentType) : default
        );
        Assert.Equal(value.ExpiresAt, Made(new Update.Swap(ValueOf("2")) { KeepsExpiry = true }, value)!.Value.ExpiresAt);
        Assert.Null(Made(new Update.Swap(ValueOf("2")), value)!.Value.ExpiresAt);
        Assert.Null(Made(new Update.Expire(null), value)!.Value.ExpiresAt);
        Assert.Null(Made(new Update.Expire(Now), value));
    }

    [Theory]
    [InlineData(ExpireRule.Always, true, true, true)]
    [InlineData(ExpireRule.IfNever, true, false, false)]
    [InlineData(ExpireRule.IfEver, false, true, true)]
    [InlineData(ExpireRule.IfLater, false, true, false)]
    [InlineData(ExpireRule.IfSooner, true, false, true)]
    [InlineData(ExpireRule.IfEverAndSooner, false, false, true)]
    public void The_expiry_rule_decides_which_values_change(ExpireRule rule, bool never, bool earlier, bool later)
    {
        var expire = new Update.Expire(Now.AddHours(2)) { Rule = rule };
        DateTimeOffset?[] moments = [null, Now.AddHours(1), Now.AddHours(3)];
        Assert.Equal(
            [never, earlier, later],
            moments.Select(moment => expire.ApplyTo(ValueOf("v") with { ExpiresAt = moment }, Now).Result!.IsChanged)
        );
    }

    private static void Check(Update update, string? before, string? after)
    {
        var (value, result, _) = update.ApplyTo(before is null ? null : ValueOf(before), Now);
        Assert.Equal(after, result is null ? null : Encoding.UTF8.GetString(value!.Value.Bytes.Span));
    }

    private static Value? Made(Update update, Value value) => update.ApplyTo(value, Now).Value;

    private static Value ValueOf(string text) => new(Encoding.UTF8.GetBytes(text));
}
