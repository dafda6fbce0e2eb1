using Toystore.Cli;
using Toystore.Cli.Serve;

var terminal = Terminal.OfProcess();
return await ToystoreCommandLine.RunAsync(args, terminal, (settings, cancellationToken) =>
{
    Console.SetOut(terminal.Output); // for the log, which quotes clients
    return NodeHost.RunAsync(settings, terminal.Error, cancellationToken);
});
