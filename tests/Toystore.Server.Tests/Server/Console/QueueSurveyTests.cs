using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class QueueSurveyTests
{
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_survey_says_when_it_has_not_read_the_queues_yet_or_cannot_read_them()
    {
        var store = new Failing(new InMemoryToystore());
        await store.GetWorkQueue<string>("mail").EnqueueAsync("ann", cancellationToken: Cancel);
        var survey = new QueueSurvey(store, new KeyCountCache(store, _time), _time);
        Assert.Equal(Weight.Busy, survey.Gap?.Weight);

        Assert.Equal("mail", Assert.Single(await survey.ReadAsync(Cancel)).Address.Name);
        Assert.Null(survey.Gap);

        store.IsDown = true;
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Single(await survey.ReadAsync(Cancel));
        Assert.Equal(Weight.Warning, survey.Gap?.Weight);

        store.IsDown = false;
        _time.Advance(TimeSpan.FromSeconds(5));
        await survey.ReadAsync(Cancel);
        Assert.Null(survey.Gap);
    }

    private sealed class Failing(IToystore inner) : DelegatingToystore(inner)
    {
        public bool IsDown { get; set; }

        public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            IsDown ? throw new ToystoreException("No majority.") : base.RunAsync(request, cancellationToken);
    }
}
