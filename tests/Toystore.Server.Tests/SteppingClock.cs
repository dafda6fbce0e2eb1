namespace Toystore.Tests;

/// <summary>A fake clock whose date can be wrong, while intervals and timers stay right.</summary>
internal sealed class SteppingClock : FakeTimeProvider
{
    public TimeSpan Ahead { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;

    public override long GetTimestamp() => base.GetUtcNow().Ticks;
}
