using Toystore.Core;
using Toystore.Core.Bytes;

namespace Toystore.Node.Insight;

/// <summary>
/// Estimates the most frequent keys and commands of the current minute and the one before. Safe to use from any thread.
/// </summary>
/// <remarks>
/// Requests are numbered, and one is sampled if the hash of its number ends in enough zeros. Taking every n-th request instead would
/// always hit the same step of a client's loop. Each minute starts by sampling everything, and halves the rate after every 512 samples,
/// down to one in 256. A sample counts for as many requests as it stands for, so a quiet node is exact and a busy one is cheap.
/// </remarks>
internal sealed class RequestSampler(TimeProvider time)
{
    private const int SamplesPerRate = 512;
    private const int WeightMax = 256;

    private readonly long _minute = 60 * time.TimestampFrequency;
    private readonly Lock _lock = new(); // guards the windows, and changes of _weight
    private volatile Window _current = new(time.GetTimestamp());
    private Window? _previous;
    private volatile int _weight = 1; // a power of two
    private ulong _requests;

    /// <summary>Decides which of the next requests are sampled. Allocates nothing. <paramref name="now"/>: a recent timestamp.</summary>
    public Selection Select(int requests, long now) =>
        new(Interlocked.Add(ref _requests, (ulong)requests), now - _current.Began < _minute ? _weight : 1);

    /// <summary>Counts a request that was selected.</summary>
    public void Add(RequestSummary request, Selection selection)
    {
        lock (_lock)
        {
            Advance();
            _current.Commands[request.Command] = _current.Commands.GetValueOrDefault(request.Command) + selection.Weight;
            foreach (var key in request.Keys)
            {
                _current.Keys.Add(key, request.Command, selection.Weight);
            }

            _current.Samples++;
            if (_current.Samples % SamplesPerRate == 0)
            {
                _weight = Math.Min(2 * _weight, WeightMax);
            }
        }
    }

    /// <summary>Returns the estimates. A key or a command may be listed once for each minute.</summary>
    public Estimates Read()
    {
        lock (_lock)
        {
            Advance();
            Window[] windows = _previous is null ? [_current] : [_previous, _current];
            return new Estimates(
                Math.Max(1, time.GetElapsedTime(windows[0].Began).TotalSeconds),
                [.. windows.SelectMany(static window => window.Keys.Read())],
                [.. windows.SelectMany(static window => window.Commands).Select(static each => (each.Key, each.Value))]
            );
        }
    }

    private void Advance()
    {
        var now = time.GetTimestamp();
        if (now - _current.Began >= _minute)
        {
            _previous = now - _current.Began < 2 * _minute ? _current : new Window(now - _minute);
            _current = new Window(_previous.Began + _minute);
            _weight = 1;
        }
    }

    /// <summary>The sampled requests among several. <paramref name="Weight"/>: the number of requests that each stands for.</summary>
    public readonly record struct Selection(ulong LastNumber, int Weight)
    {
        /// <summary>True if the request at an index is sampled.</summary>
        public bool Has(int index) => (SplitMix.Mix((LastNumber - (ulong)index) * 0x9e3779b97f4a7c15) & (ulong)(Weight - 1)) == 0;
    }

    /// <summary>The estimated requests during the last <paramref name="Seconds"/>.</summary>
    public sealed record Estimates(
        double Seconds,
        IReadOnlyList<(Key Key, string Command, long Requests)> Keys,
        IReadOnlyList<(string Command, long Requests)> Commands
    );

    private sealed class Window(long began)
    {
        public long Began => began;

        public FrequentKeys Keys { get; } = new();

        public Dictionary<string, long> Commands { get; } = []; // bounded, since only known commands are sampled

        public long Samples { get; set; }
    }
}
