using Toystore.Core;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class KeyFolderTests
{
    [Fact]
    public void Keys_are_grouped_into_folders_at_separators_and_a_key_named_like_a_folder_shares_its_line() =>
        Assert.Equal(
            ["img/ 2", "user: 4", "a:b", "config"],
            Lines("", "user:1", "user:1:cart", "user:2", "user:", "config", "img/1.png", "img/2024/2.png", "a:b")
        );

    [Fact]
    public void A_folder_shows_what_is_in_it_and_itself_if_it_is_a_key() =>
        Assert.Equal(
            ["user:1: 2 user:1", "user:2: 1 user:2", "user:", "user:3:cart"],
            Lines("user:", "user:1:cart", "user:1:seen", "user:1", "user:2", "user:2:cart", "user:", "user:3:cart")
        );

    [Fact]
    public void What_was_typed_may_end_within_a_name() =>
        Assert.Equal(["user:10: 2", "user:1"], Lines("user:1", "user:10:a", "user:10:b", "user:1"));

    [Fact]
    public void A_list_has_no_folders() =>
        Assert.Equal(["a", "a:b", "a:b:c"], Lines(new KeyFolder(default, isFlat: true), "a:b:c", "a:b", "a"));

    [Fact]
    public void Keys_are_bytes()
    {
        var folder = new KeyFolder(default);
        folder.Add(Key.From(new byte[] { 0xff, (byte)':', 0xe2 }));
        folder.Add(Key.From(new byte[] { 0xff, (byte)':', 0 }));
        Assert.Equal(@"\xff:", KeyName.Of(Assert.Single(folder.Lines()).Folder!.Value));
    }

    [Fact]
    public void Names_beyond_the_limit_of_a_folder_are_counted_but_not_listed()
    {
        var folder = new KeyFolder(default);
        for (var i = 0; i < KeyFolder.NamesMax + 3; i++)
        {
            folder.Add($"{i}");
        }

        folder.Add("0");
        Assert.Equal((KeyFolder.NamesMax, 3), (folder.Lines().Count, folder.LeftOut));
    }

    [Theory]
    [InlineData("", "keys?view=list&key=k", new string[0])]
    [InlineData("img/2024/", "keys?in=img%2F2024%2F&view=list&key=k", new[] { "img/", "img/2024/" })]
    [InlineData("user:1", "keys?in=user%3A1&view=list&key=k", new[] { "user:", "user:1" })]
    public void Breadcrumbs_follow_from_the_address(string beginning, string address, string[] way)
    {
        var place = new KeyPlace(beginning, "list", "k");
        Assert.Equal(address, place.Address);
        Assert.Equal(way, place.Way().Select(each => each.Place.Beginning));
        Assert.Equal(beginning, string.Concat(place.Way().Select(each => each.Name)));
    }

    private static IEnumerable<string> Lines(string prefix, params string[] keys) =>
        Lines(new KeyFolder(System.Text.Encoding.UTF8.GetBytes(prefix)), keys);

    private static IEnumerable<string> Lines(KeyFolder folder, params string[] keys)
    {
        foreach (var key in keys)
        {
            folder.Add(key);
        }

        return folder
            .Lines()
            .Select(line =>
                string.Join(
                    ' ',
                    new[] { line.Folder is { } name ? $"{name} {line.Keys}" : null, line.Key?.ToString() }.Where(part => part is not null)
                )
            );
    }
}
