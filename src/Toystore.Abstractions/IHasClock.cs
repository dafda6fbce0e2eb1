namespace Toystore;

/// <summary>A store in this process that judges expiry by a clock of its own, which a test may have replaced.</summary>
internal interface IHasClock
{
    /// <summary>The clock from which a time to live is counted.</summary>
    TimeProvider Clock { get; }

    /// <summary>Returns the clock of a store; the system's if it has none.</summary>
    static TimeProvider Of(IToystore store) => (store as IHasClock)?.Clock ?? TimeProvider.System;
}
