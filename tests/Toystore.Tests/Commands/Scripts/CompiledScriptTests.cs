using System.Text;
using Toystore.Commands.Scripts;

namespace Toystore.Tests.Commands.Scripts;

public sealed class CompiledScriptTests
{
    [Fact]
    public void Scripts_that_run_only_once_do_not_pile_up_in_memory()
    {
        var first = Compile(0);

        for (var number = 1; number <= 2100; number++)
        {
            Compile(number);
        }

        Assert.NotSame(first, Compile(0));
    }

    private static Script Compile(int number) => Script.Of(Encoding.ASCII.GetBytes($"return 'once {number}'"));
}
