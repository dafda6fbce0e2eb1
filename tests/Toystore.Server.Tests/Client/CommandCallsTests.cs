using Toystore.Client;
using Toystore.Commands;

namespace Toystore.Tests.Client;

/// <summary>The client's lists of commands agree with the command table.</summary>
public sealed class CommandCallsTests
{
    [Fact]
    public void The_client_knows_which_commands_only_read_and_which_block() =>
        Assert.All(StoreCommands.All.Where(static command => command.Users is CommandUsers.All or CommandUsers.Clients), static command =>
        {
            var request = new CommandRequest([ToystoreCommand.Of(command.Name)]);
            Assert.Equal(
                (command.Name, !command.IsWrite, command.WaitsFor is not null),
                (command.Name, CommandCalls.OnlyReads(request), CommandCalls.MayBlock(request))
            );
        });
}
