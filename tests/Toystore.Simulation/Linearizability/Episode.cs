namespace Toystore.Simulation.Linearizability;

/// <summary>
/// A short history on keys of its own, which all clients share until it is full. The search is exponential in the writes that are under way
/// or unknown, so an episode limits them. Clients on several threads need a lock around it and its calls.
/// </summary>
internal sealed class Episode(RequestMix mix, string name, Random random)
{
    private const int CallsMax = 60;
    private const int OpenWritesMax = 7;
    private const int UnknownWritesMax = 5;

    private readonly RequestGenerator _generator = new(mix, name, random);
    private readonly List<Call> _calls = [];

    public RequestMix Mix => mix;

    public IReadOnlyList<string> Keys => _generator.Keys;

    public IReadOnlyList<Call> Calls => _calls;

    /// <summary>True if clients should go on to a new episode.</summary>
    public bool IsFull =>
        _calls.Count(static call => call.Outcome != CallOutcome.Refused) >= CallsMax
        || OpenWrites.Count(static call => call.Answered is not null) >= UnknownWritesMax;

    private IEnumerable<Call> OpenWrites => _calls.Where(static call => call is { Outcome: CallOutcome.Unknown, Request.Writes: true });

    /// <summary>Draws and records the calls that a connection sends together now. There may be none.</summary>
    public List<Call> BeginPipeline(string connection, TimeSpan now) => BeginPipeline(connection, _generator.NextPipeline(), now);

    /// <summary>Records requests that a connection sends together now. Writes are left out while too many are open.</summary>
    public List<Call> BeginPipeline(string connection, IEnumerable<Request> requests, TimeSpan now)
    {
        var pipeline = new List<Call>();
        foreach (var request in requests)
        {
            var isWriteOrWatch = request.Writes || request.Commands[0].Name == "WATCH"; // no WATCH is sent without its transaction
            if (!isWriteOrWatch || OpenWrites.Count() < OpenWritesMax)
            {
                pipeline.Add(Begin(connection, request, now));
            }
        }

        return pipeline;
    }

    /// <summary>Draws and records a basic command, such as <c>GET</c> or <c>SET</c>. Pipelines leave room for one such write.</summary>
    public Call BeginBasic(string connection, TimeSpan now) =>
        Begin(connection, _generator.NextBasic(mayWrite: OpenWrites.Count() <= OpenWritesMax), now);

    /// <summary>Records a call that is sent now.</summary>
    public Call Begin(string connection, Request request, TimeSpan now)
    {
        _calls.Add(new Call(connection, request, now));
        return _calls[^1];
    }

    /// <inheritdoc cref="RequestGenerator.Audit"/>
    public IEnumerable<Request> Audit() => _generator.Audit();
}
