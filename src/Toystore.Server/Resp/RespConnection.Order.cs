using Toystore.Node.Routing;

namespace Toystore.Server.Resp;

/// <content>Describes the connection's requests to <see cref="ConnectionRuns"/>, which says when one has to wait.</content>
internal sealed partial class RespConnection
{
    private readonly ConnectionRuns _runs = new(session);

    private RunRequest InRun(Command command, RespRequest request) =>
        command.InRun(request) with
        {
            NeedsOwnRound = NeedsOwnRound(command),
        };

    private bool MustWait(Command command, RespRequest request, Transaction? transaction)
    {
        if (transaction is not null)
        {
            return transaction.InRun().Any(part => _runs.MustWait(part with { NeedsOwnRound = HasNoLoop }));
        }

        return (command.FollowsWrites && _runs.HoldsBackMessages) || (command.UsesKeys && _runs.MustWait(InRun(command, request)));
    }

    // A large value is cheaper on the plain path, and a read there need not keep it in memory until its reply is next.
    private bool ShouldFollowJobs(in RunRequest plain, RespRequest request) =>
        !_isLong && ValueRoom.IsSmall(request.Length) && _runs.ShouldFollowJobs(plain);

    private void AddToRun(Command command, RespRequest request, Transaction? transaction, bool isPostponed)
    {
        if (command.UsesKeys)
        {
            _runs.Add(InRun(command, request), isPostponed);
            return;
        }

        _runs.AddKeyless(command.Writes, isPostponed);
        foreach (var part in transaction?.InRun() ?? [])
        {
            _runs.Add(part);
        }
    }
}
