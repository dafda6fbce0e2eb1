using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Toystore.Cli;
using Toystore.Tests.Cli;

namespace Toystore.Tests.Tidy;

/// <summary>The manual, held to the command line.</summary>
public sealed partial class ManualTests
{
    [Fact]
    public void Every_command_in_a_shell_block_is_understood()
    {
        using var terminal = new TestTerminal();
        var root = ToystoreCommandLine.Build(terminal.Open(), null);
        var commands = (
            from page in Sources.Files(["docs", "src"], ".md")
            from Match block in ShellBlock().Matches(Sources.Text(page))
            from Match command in Command().Matches(block.Groups[1].Value.Replace("\\\n", " ", StringComparison.Ordinal))
            select (Page: page, Line: command.Groups[1].Value.Replace('\'', '"'))
        ).ToList();
        Assert.InRange(commands.Count, 40, 1000);
        Assert.Empty(
            from command in commands
            from error in CommandLineParser.Parse(root, command.Line).Errors
            select $"{command}: {error.Message}"
        );
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"(?<=(?:^ *|[(|] ?|out/|\.\.\. ))toystore ([^\n#|&)]+)", RegexOptions.Multiline)]
    private static partial Regex Command();
}
