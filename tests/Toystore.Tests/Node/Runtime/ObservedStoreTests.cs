using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Runtime;

public sealed class ObservedStoreTests : IDisposable
{
    private readonly Meter _meter = new("test");
    private readonly MeterListener _listener = new();
    private readonly List<string> _heard = [];
    private readonly ScriptedToystore _store = new();

    public void Dispose()
    {
        _listener.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task Each_request_is_measured_by_operation_and_by_what_kept_it_from_being_done()
    {
        var observed = Observe();
        Listen(
            (_, value, tags, _) =>
                _heard.Add(
                    string.Join(' ', tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}").Append(value >= 0 ? "" : "negative")).TrimEnd()
                )
        );
        _store.NextRead = new ReadOutcome.NotFound(null);
        await observed.GetAsync("k", cancellationToken: TestContext.Current.CancellationToken);
        _store.NextRead = new ReadOutcome.Unavailable(2, 1, "");
        await observed.GetAsync("k", cancellationToken: TestContext.Current.CancellationToken);
        _store.NextWrite = new WriteOutcome.NotDone(NotDoneReason.DiskFull, "");
        await observed.PutAsync("k", default, cancellationToken: TestContext.Current.CancellationToken);
        _store.NextWrite = new WriteOutcome.Unknown(2, 1, "");
        await observed.DeleteAsync("k", cancellationToken: TestContext.Current.CancellationToken);
        _store.NextList = new ListOutcome.Page([], null);
        await observed.ListAsync(cancellationToken: TestContext.Current.CancellationToken);
        _store.Fault = new OperationCanceledException();
        await Assert.ThrowsAsync<OperationCanceledException>(async () =>
            await observed.GetAsync("k", cancellationToken: TestContext.Current.CancellationToken)
        );
        Assert.Equal(
            [
                "db.operation.name=get",
                "db.operation.name=get error.type=unavailable",
                "db.operation.name=put error.type=disk_full",
                "db.operation.name=delete error.type=unknown",
                "db.operation.name=list",
                "db.operation.name=get error.type=cancelled",
            ],
            _heard
        );
    }

    [Fact]
    public void Measuring_a_request_allocates_nothing()
    {
        var observed = new ObservedStore(
            new Instant(),
            new RequestMetrics(_meter, () => 0, 1, new NodeCounters()),
            new NodeId(1),
            TimeProvider.System
        );
        var measured = 0;
        Listen((_, _, _, _) => measured++);
        Key key = "k";
        Allocations.None(() =>
        {
            var read = observed.GetAsync(key, cancellationToken: CancellationToken.None);
            Assert.True(read.IsCompletedSuccessfully && read.Result is ReadOutcome.NotFound);
        });
        Assert.NotEqual(0, measured);
    }

    private ObservedStore Observe() =>
        new(_store, new RequestMetrics(_meter, () => 0, 1, new NodeCounters()), new NodeId(1), TimeProvider.System);

    private void Listen(MeasurementCallback<double> hear)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == _meter && !instrument.IsObservable)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback(hear);
        _listener.Start();
    }

    // Answers at once, always the same.
    private sealed class Instant : IToystore
    {
        private static readonly ReadOutcome Nothing = new ReadOutcome.NotFound(null);

        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            new(Nothing);

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
