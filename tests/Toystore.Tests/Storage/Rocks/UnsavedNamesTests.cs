using Toystore.Core;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class UnsavedNamesTests
{
    [Fact]
    public void Unsaved_names_are_due_at_512_KiB_reach_their_limit_at_4_MiB_and_are_taken_in_order()
    {
        var names = new UnsavedNames();
        var keys = Enumerable.Range(0, 4096).Select(number => (Key)$"{number * 7 % 4096}".PadRight(1023)).ToList(); // 1 KiB as a name
        for (var count = 1; count <= keys.Count; count++)
        {
            names.Add([keys[count - 1]]);
            Assert.Equal((count >= 512, count >= 4096), (names.AreDue, names.AreTooMany));
        }

        var taken = new List<Key>();
        names.Take(name => taken.Add(Key.From(name[1..].ToArray())));
        Assert.Equal(keys.Order(), taken);
        Assert.Equal((false, false), (names.AreDue, names.AreTooMany));
        names.Take(_ => Assert.Fail("A name was taken twice."));
        names.Take(_ => Assert.Fail("A name was taken twice."));
    }
}
