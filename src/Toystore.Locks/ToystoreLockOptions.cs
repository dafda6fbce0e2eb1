namespace Toystore.Locks;

/// <summary>Options of locks.</summary>
public sealed class ToystoreLockOptions
{
    /// <summary>
    /// The time for which a lock outlasts a holder that has died. A holder renews it every third of this time. 1 s to 1 day; 30 s by
    /// default.
    /// </summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The prefix of the keys that locks use; <c>lock:</c> by default. Programs that share a lock need the same prefix.</summary>
    public string Prefix { get; set; } = FencingCounter.DefaultPrefix;
}
