using System.Diagnostics.CodeAnalysis;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>
/// The work and the memory that one run of a script may still use. Both are counted, not measured, so a script ends at the same place on
/// every machine and in every run of the simulator. Memory is never given back: garbage counts, too.
/// </summary>
/// <param name="steps">The work. A step is about one token of the source, run once.</param>
/// <param name="bytes">The memory.</param>
internal sealed class Budget(long steps, long bytes)
{
    /// <summary>The size of a small object, such as a string without its bytes.</summary>
    public const int ObjectBytes = 48;

    /// <summary>The cost of an exception, in steps.</summary>
    public const int ExceptionSteps = 5_000;

    private const double StepsPerSecond = 200_000_000;

    private readonly long _stepsMax = steps;
    private readonly long _bytesMax = bytes;
    private long _steps = steps;
    private long _bytes = bytes;

    /// <summary>
    /// True if a run that uses up its work is to be repeated with more, and so ends with <see cref="LongOperationException"/>.
    /// </summary>
    public bool IsBrief { get; init; }

    /// <summary>The work that is left.</summary>
    public long Steps => _steps;

    /// <summary>The work so far as processor time, for <c>os.clock</c>: an estimate that is the same on every machine.</summary>
    public double SecondsSpent => (_stepsMax - _steps) / StepsPerSecond;

    /// <summary>Counts work.</summary>
    /// <exception cref="CommandException">The work is used up. No script can catch this.</exception>
    public void Spend(long count)
    {
        _steps -= count;
        if (_steps < 0)
        {
            End();
        }
    }

    /// <summary>Counts the work of copying, comparing or hashing bytes.</summary>
    public void Scan(long count) => Spend(count >> 4);

    /// <summary>Counts memory before it is allocated, and the work of filling it.</summary>
    /// <exception cref="CommandException">The memory or the work is used up. No script can catch this.</exception>
    public void Allocate(long count)
    {
        _bytes -= count;
        if (_bytes < 0)
        {
            End();
        }

        Spend(count >> 3);
    }

    /// <summary>Lowers the work that is left to this many steps, if it is more.</summary>
    public void Limit(long count) => _steps = Math.Min(_steps, count);

    [DoesNotReturn]
    private void End()
    {
        if (_bytes < 0)
        {
            throw new CommandException(
                SizeErrors.Of($"The script has used more than {_bytesMax >> 20} MiB of memory. It was stopped, and has written nothing.")
            );
        }

        throw IsBrief
            ? new LongOperationException()
            : new CommandException($"ERR The script has run for more than {_stepsMax} steps. It was stopped, and has written nothing.");
    }
}
